// A client that is no node, without its sockets and threads: which nodes it talks to, which way a child's
// messages take, what is still to be answered. Sans-IO: frames and requests in, what to do through the port.
// Every request ends once: with its answer, at its deadline, or with its connection.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/protocol/clients/child_routes.hpp"
#include "core/protocol/clients/client_addresses.hpp"
#include "core/protocol/clients/client_calls.hpp"
#include "core/protocol/clients/client_publications.hpp"
#include "core/protocol/clients/client_session.hpp"
#include "core/protocol/clients/heard_topics.hpp"
#include "core/protocol/messaging/call_numbers.hpp"

namespace processhub::protocol {

/// A node that a client talks to.
struct Gateway {
  NodeId node{};
  std::uint64_t longest = ~std::uint64_t{0};  ///< bytes of a request
  bool has_subscriptions = false;             ///< durable ones
};
/// `bytes`: of a request's id, name and body.
Result<void> check_size(std::size_t bytes, const Gateway& to);

/// What a client needs of its surroundings.
class ClientPort {
 public:
  using LinkId = std::uint64_t;
  virtual ~ClientPort() = default;
  virtual Result<void> connect(LinkId link, const std::string& endpoint) = 0;
  virtual void disconnect(LinkId link) = 0;
  /// One that is not taken now is sent again by the session.
  virtual void send(LinkId link, const Bytes& frame) = 0;
  virtual std::uint64_t fresh_nonce() = 0;
  /// Reads a node's answer to "nodes"; nothing: it is one of another version.
  virtual std::optional<std::map<NodeId, ClientMember>> read_members(const Bytes& answer) = 0;
  virtual void finish(const CallAnswer& answer, Result<Bytes> result) = 0;
  /// The node that is asked for what any node can do; none: nobody answers, see failure().
  virtual void on_gateway(Gateway gateway) = 0;
  /// What is subscribed to; or only what has changed since this was asked last.
  virtual SubscribeArgs subscriptions(bool changes) = 0;
  /// Each once.
  virtual void on_news(TopicNews news) = 0;
  /// Publications that on_news() will never get.
  virtual void on_missed(const Missed& loss) = 0;
};

class ClientCore {
 public:
  using LinkId = ClientPort::LinkId;
  /// `nodes`: addresses to begin with. `self` must be fresh. `one_node`: it stays with the node that answers
  /// first, and ends with it.
  ClientCore(NodeId self, std::vector<std::string> nodes, ClientPort& port, bool one_node = false);

  NodeId self() const { return self_; }
  void turn(Time now, std::deque<ClientRequest> fresh);
  void on_frame(Time now, LinkId link, std::string_view frame);
  /// `code`: refused if that address will never let us in.
  void on_down(Time now, LinkId link, const std::string& why, ErrorCode code = ErrorCode::node_down);
  Time next_deadline() const;
  /// A node has answered the question for the others, or none is needed.
  bool knows_nodes() const { return one_node_ || members_answered_; }
  /// Requests without an answer. Publications count only while no node takes them.
  std::size_t open_requests() const;
  ClientPublications& publications() { return publications_; }
  /// Its one node is gone, so it will send nothing more.
  bool is_over() const { return over_; }
  /// What became of each address. refused: none will ever let us in, timeout: one is there and says nothing.
  Error failure() const { return addresses_.failure(); }
  /// Some message that gets no answer is not known to be at a node: close() would lose it without a word.
  bool has_unconfirmed() const;
  /// Lets a node count the publications that this client has dropped. False: no node takes that at present.
  bool send_drops(std::uint64_t count);
  /// Every request ends, and the nodes are told goodbye.
  void close(Time now);

 private:
  struct Link {
    std::string endpoint{};
    ClientSession session;
    Time give_up{};         ///< if it is not open by then
    bool retiring = false;  ///< its node is on its way out: nothing new goes there
    Time heard_until{};     ///< of a retiring one: so long it is kept for its topics, if there is no other
    bool one_way = false;   ///< since all was confirmed, it has carried a message that gets no answer
    NodeSilence silence{};
    Time greeted{};               ///< when its node's hello came
    bool tells_topics = false;    ///< its node has been sent all patterns
    bool has_last_calls = false;  ///< it retires, and its last calls are still open
  };
  using Open = ClientCalls::Open;
  using Way = ChildRoutes::Way;

  /// The way of the last message of a batch, while nothing else has been routed.
  struct LastWay {
    std::string_view child{};
    Way* way = nullptr;
    Link* link = nullptr;
    LaneQueue::Flow flow = 0;
  };

  void send_batch(MessageBatch& batch);
  bool find_way(std::string_view child, LastWay& last);
  void route(ClientRequest request);
  void send(LinkId id, Link& link, ClientRequest request);
  LinkId way_of(const std::string& child);
  bool open_session(LinkId id) const;
  void drain(const std::string& child, Way& way, LinkId next);
  void change_link(const std::string& child, Way& way, LinkId link);
  void drain_again(const std::string& child, std::uint64_t number);
  void end_drain(const std::string& child, std::uint64_t number);
  void retire(LinkId id);
  bool usable(LinkId id) const;
  LinkId any_usable() const;
  void choose_gateway();
  void keep_connected();
  void look_at_silence();
  void leave_silent();
  void connect(const std::string& endpoint);
  void try_next();
  bool linked(const std::string& endpoint) const;
  bool lacks_gateway() const { return gateway_ == 0 && !over_ && !one_node_; }
  void ask_for_members();
  void ask_leaving_nodes_again();
  void request_members(LinkId id);
  void on_members(const Bytes& body);
  void retire_links();
  void take_replies(LinkId id);
  void take_news(Link& link);
  void on_call_reply(LinkId id, CallReply reply);
  void on_drain_reply(Open question, const CallReply& reply);
  void on_admin_reply(AdminReply reply);
  void follow(LinkId from, const Open& call, NodeId at);
  void drop(LinkId id, const Error& why);
  bool subscribe(LinkId id, std::uint64_t number);
  void subscribe_at_gateway();
  void send_publications();
  void flush();
  void expire();
  void finish(const CallAnswer& answer, Result<Bytes> result);
  void number(ClientRequest& request);
  /// Nobody asks for its answer any more.
  void settle(const ClientRequest* request);
  /// It is sent no more.
  void give_up(const ClientRequest& request, Error last);
  /// A call ended so, or could not be sent: it is over, or sent again.
  void fail(Open& call, Error error, NodeId died);
  void fail(ClientRequest request, Error error);
  void tell_gateway();

  const NodeId self_;
  ClientPort& port_;
  const bool one_node_;
  bool over_ = false;                    ///< its one node is gone
  std::optional<std::string> hub_id_{};  ///< of the first node that has answered
  Time now_{};
  std::map<LinkId, Link> links_{};
  LinkId last_link_ = 0;
  LinkId gateway_ = 0;
  ClientAddresses addresses_;
  Time next_try_{};
  Time next_look_{};
  std::map<NodeId, ClientMember> members_{};
  std::uint64_t members_request_ = 0;  ///< the open one
  bool members_answered_ = false;
  Time members_due_{};
  Time last_used_{};  ///< when a request came last
  ChildRoutes ways_{};
  ClientCalls calls_{};
  ClientPublications publications_{};
  std::deque<ClientRequest> waiting_{};         ///< for a node
  std::multimap<Time, ClientRequest> later_{};  ///< calls that are sent again then
  std::uint64_t last_number_ = 0;
  CallNumbers numbers_{};
  Time began_ = kNever;  ///< its first turn
  ToldPatterns told_{};
  HeardTopics heard_{};
  bool subscribes_ = false;        ///< or has ever done so
  std::uint64_t subscribing_ = 0;  ///< number of the request that brings the subscriptions to a new gateway
};

}  // namespace processhub::protocol
