// Handshake: what the sessions with peers and with clients share before they exist. It writes this node's
// hellos and refusals, checks the hellos of others, and owns the nonces and the cluster-wide options. Loop
// thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/protocol/context.hpp"
#include "core/protocol/links/link_session.hpp"
#include "core/protocol/wire/frame.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

/// What the links report to the hub about peers and clients.
class LinkEvents {
 public:
  virtual ~LinkEvents() = default;
  struct Admission {
    bool accept = false;
    std::optional<Refusal> refusal{};  ///< sent to the peer when not accepted; none: send nothing (yet)
  };
  virtual Admission on_hello(const Hello& hello) = 0;
  virtual void on_own_endpoint(const std::string& endpoint) = 0;  ///< a seed turned out to be this node
  /// Nobody listens at a seed; or somebody does, and does not accept this node's key.
  virtual void on_seed_down(const std::string& seed, bool barred) = 0;
  virtual void on_session_up(NodeId peer) = 0;
  virtual void on_session_end(NodeId peer) = 0;
  virtual void on_peer_message(NodeId peer, Message message) = 0;
  // The data path takes what it can from the front of the parts of a frame, and returns the rest.
  virtual std::string_view on_peer_parts(NodeId peer, std::string_view parts) = 0;
  virtual std::string_view on_client_parts(std::uint64_t client, const Principal& who,
                                           std::string_view parts) = 0;
  virtual void on_heard(NodeId peer) = 0;          ///< directly
  virtual void on_heard_through(NodeId peer) = 0;  ///< by way of another node
  virtual void on_link_lost(NodeId peer, bool refused) = 0;
  virtual void on_stranger_gone(NodeId peer) = 0;  ///< sent a hello, and never completed the handshake
  /// `seed`: the configured address that refused; empty: a known peer did.
  virtual void on_refused(const Refusal& refusal, const std::string& seed) = 0;
  virtual void on_seed_answered(const std::string& seed, NodeId node) = 0;
  virtual void on_client_request(std::uint64_t client, const PrincipalPtr& who, AdminRequest request) = 0;
  virtual void on_client_call(std::uint64_t client, CallRequest&& request) = 0;
  virtual void on_client_gone(std::uint64_t client) = 0;
  virtual MemberRecord self_record() = 0;
  virtual std::uint64_t options_rank() = 0;
  /// A node has other cluster-wide options. True: they are alike now.
  virtual bool on_other_options(NodeId node, const std::string& options, std::uint64_t rank) = 0;
};

template <class M>
Bytes frame_of(FrameType type, const M& message) {
  Bytes frame;
  put_preamble(frame, type);
  Writer w(frame);
  put(w, message);
  return frame;
}

class Handshake {
 public:
  /// `options`: the cluster-wide options, as cluster_wide_options() writes them.
  Handshake(Context& context, LinkEvents& events, std::string options);

  const std::string& options() const { return options_; }
  void set_options(std::string options);
  bool has_same_options(const Hello& hello) const { return hello.options_digest == options_digest_; }
  /// Refuses a node with other options, and includes ours so that it can adopt them.
  void offer_options(std::optional<RouteId> route, const Hello& hello);

  std::uint64_t fresh_nonce() { return ++last_nonce_; }
  SessionLimits limits() const;
  Hello own_hello();
  /// False if the hello is for another hub, protocol version or incarnation. `route`: none if it was relayed.
  bool acceptable(const Hello& hello, std::optional<RouteId> route);
  void refuse(std::optional<RouteId> route, const Refusal& refusal);
  /// Counts a frame that is ignored, and logs a sample of them.
  void bad_frame(std::string_view why);

 private:
  Context& ctx_;
  LinkEvents& events_;
  std::uint64_t options_digest_;
  std::string options_;
  std::uint64_t last_nonce_;  ///< only grows, so that a late copy of an old hello is recognised
};

}  // namespace processhub::protocol
