// ClientLinks: the sessions of this node with clients, such as hubctl. Each runs over the route that its
// hello came on, and is identified by its session id. A turn visits only the clients that it has touched, and
// those with a deadline. Loop thread.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "core/base/containers.hpp"
#include "core/protocol/links/handshake.hpp"
#include "core/protocol/wire/call_views.hpp"

namespace processhub::protocol {

class ClientLinks {
 public:
  ClientLinks(Context& context, LinkEvents& events, Handshake& handshake)
      : ctx_(context), events_(events), handshake_(handshake) {}

  template <class M>
  bool send(std::uint64_t client, const M& message, Lane lane = Lane::control, Sending how = {}) {
    auto* session = sending_to(client, message);
    return session != nullptr && session->send(lane, message, how);
  }
  /// Like send(), but a long body is moved out of the reply.
  bool give(std::uint64_t client, AdminReply reply) {
    auto* session = sending_to(client, reply);
    return session != nullptr && session->give(Lane::control, reply);
  }
  bool give(std::uint64_t client, CallReply& reply, Sending how) {
    auto* session = sending_to(client, reply);
    return session != nullptr && session->give(Lane::data, reply, how);
  }
  /// For sending: it is flushed in this turn. Null: the client has gone.
  LinkSession* session_of(std::uint64_t client) {
    const auto known = by_key_.find(client);
    if (known == by_key_.end()) return nullptr;
    touch(*known->second);
    return &known->second->session;
  }
  /// Of a client that has not gone.
  const LinkSession& session(std::uint64_t client) const { return by_key_.at(client)->session; }
  /// While one of its requests is handled: the following ones wait until resume(), and so do its calls.
  void pause(std::uint64_t client) { by_key_.at(client)->session.pause(); }
  /// Handles what has waited. The client may have gone.
  void resume(std::uint64_t client);
  bool contains(std::uint64_t client) const { return by_key_.contains(client); }
  /// Of a client that has not gone: who it is, and the same as the extension of its calls.
  const CallerPtr& caller_of(std::uint64_t client) const { return by_key_.at(client)->caller; }
  std::string_view extension_of(std::uint64_t client) const { return by_key_.at(client)->extension; }
  std::string name_of(std::uint64_t client) const { return by_key_.at(client)->who->str(); }
  bool asks_for_losses(std::uint64_t client) const { return by_key_.at(client)->asks_for_losses; }
  /// The rights for a request whose arguments its receiver has decoded. A refusal is logged.
  Result<void> authorize(std::uint64_t key, MessageVerb verb, std::string_view to, std::string_view message);
  Result<void> authorize_subscription(std::uint64_t key, std::span<const std::string> patterns);
  /// When its hello was answered; now, if it has gone.
  Time greeted(std::uint64_t client) const;

  /// This node is leaving: all clients, later ones too, are asked to use another node. A client for which
  /// `keeps` is true is considered again at the next call. Returns whether there is one.
  bool announce_leave(const std::function<bool(std::uint64_t client)>& keeps);
  /// This node has left, and refuses new clients.
  void close() { closed_ = true; }
  /// Every client knows that this node is leaving, and none that sent messages is still connected. A silent
  /// client is not waited for.
  bool all_gone();

  void on_hello(RouteId route, const PrincipalPtr& who, const Hello& hello);
  /// False: the session is not a client's.
  bool on_frame(const Principal& sender, const SessionHeader& header, std::string_view rest);
  /// Every session ends here.
  void on_goodbye(std::uint64_t key);
  /// A session ends with its connection.
  void on_route_closed(RouteId route);
  void tick();
  /// The clients that flush() will visit. Only their sessions can have gained room. Some may have gone.
  std::span<const std::uint64_t> touched();
  void flush() {
    if (!touched_.empty() || next_deadline() <= ctx_.now) flush_touched();
  }
  Time next_deadline() const {
    return is_flush_cut_short_ ? Time::zero() : due_.empty() ? kNever : due_.begin()->first;
  }

 private:
  struct Client {
    RouteId route = 0;
    LinkSession session;
    Time greeted{};
    Time last_heard{};
    bool calls = false;  ///< it sent messages for children or subscribers
    PrincipalPtr who{};
    bool asks_for_losses = false;
    CallerPtr caller = who->caller();
    Bytes extension = extension_bytes(caller.get(), nullptr);
    std::uint64_t refused = 0;  ///< messages
    Time due = kNever;          ///< its entry in `due_`
    bool is_touched = false;
  };

  void touch(Client& client) {
    if (!std::exchange(client.is_touched, true)) touched_.push_back(client.session.id());
  }
  void flush_touched();
  void reschedule(Client& client);
  template <class M>
  LinkSession* sending_to(std::uint64_t client, const M& message) {
    auto* session = session_of(client);
    if (session != nullptr && ctx_.tap != nullptr) ctx_.tap->note(tapped(Hop::sent, {}, message));
    return session;
  }
  template <class Take>
  void take_parts(Client& client, Take take);
  void on_part(std::uint64_t key, Client& client, const Part& part);
  bool make_room(const Hello& newcomer);
  void refuse_one_too_many(RouteId route, const Hello& hello);
  bool may_send(Client& client, const CallRequest& call);
  const Error& note_refused(Client& client, const Error& why);

  Context& ctx_;
  LinkEvents& events_;
  Handshake& handshake_;
  std::list<Client> clients_{};  ///< the one that has been silent longest comes first
  HashMap<std::uint64_t, std::list<Client>::iterator> by_key_{};
  std::set<std::pair<RouteId, std::uint64_t>> by_route_{};
  std::vector<std::uint64_t> touched_{};
  std::set<std::pair<Time, std::uint64_t>> due_{};
  std::uint64_t waited_for_ = 0;       ///< by all_gone()
  std::vector<std::uint64_t> kept_{};  ///< they have not been notified that this node is leaving
  bool is_flush_cut_short_ = false;
  bool leaving_ = false;
  bool closed_ = false;
};

}  // namespace processhub::protocol
