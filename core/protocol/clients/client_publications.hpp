// ClientPublications: the publications that a client has accepted, until a node has answered them. They wait
// in order and without a deadline, because nobody would learn of their expiry. Only a window of them is
// unanswered, so a node slows the client down by delaying its answers. Those that were in flight when a
// connection ended are not sent again, because the node may have published them: the next node reports them
// to the subscribers. The client's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>

#include "core/protocol/clients/client_calls.hpp"
#include "core/protocol/clients/client_session.hpp"

namespace processhub::protocol {

class ClientPublications {
 public:
  static constexpr std::size_t kMostBytes = 256 << 20;  ///< which the last publication may exceed

  /// A publication whose answer nobody waits for.
  static bool takes(const ClientRequest& request) {
    return request.kind == ClientRequest::Kind::admin && !request.answer &&
           request.content.message == "publish";
  }
  static std::size_t size_of(const Bytes& args) {
    constexpr std::size_t kOverhead = 512;
    return kOverhead + args.size();
  }

  /// `args`: PublishArgs, encoded.
  void add(Bytes args);
  /// Sends what the window allows, with the request numbers after `last_number`. False: it has sent nothing.
  bool send(Time now, std::uint64_t link, ClientSession& session, std::uint64_t& last_number);
  /// False: the request was not sent from here.
  bool on_reply(std::uint64_t number);
  /// The node has received all requests up to this number.
  void on_acknowledged(std::uint64_t link, std::uint64_t number) { acknowledged_[link] = number; }
  void on_link_end(std::uint64_t link);
  /// For a client that closes: it cannot wait for answers.
  void lift_window() { has_window_ = false; }

  /// Those that are not sent yet.
  std::size_t waiting() const { return waiting_.size(); }
  std::size_t bytes() const { return waiting_bytes_ + sent_bytes_; }

 private:
  struct Request {
    Bytes args{};
    bool is_loss = false;  ///< LostArgs instead of PublishArgs
  };
  struct Sent {
    Request request{};
    std::uint64_t link = 0;
    Time at{};
  };
  using SentByNumber = std::map<std::uint64_t, Sent>;
  using LostByKind = std::map<bool, LostArgs>;

  bool has_room() const;
  bool is_acknowledged(const SentByNumber::value_type& sent) const;
  SentByNumber::iterator forget(SentByNumber::iterator sent);
  static void add_loss(LostByKind& lost, const Request& request);
  void report(const LostByKind& lost);

  std::deque<Request> waiting_{};
  SentByNumber sent_{};
  std::map<std::uint64_t, std::uint64_t> acknowledged_{};  ///< by link
  std::size_t waiting_bytes_ = 0;
  std::size_t sent_bytes_ = 0;
  bool has_window_ = true;
};

}  // namespace processhub::protocol
