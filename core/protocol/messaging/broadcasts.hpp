// Broadcasts: hands each broadcast to the children of its tag, within the share of a turn. The sender's later
// messages wait until the last child has its copy, so they cannot overtake it. Loop thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/links/client_links.hpp"
#include "core/protocol/registry/registry.hpp"

namespace processhub::protocol {

class Broadcasts {
 public:
  using Body = std::shared_ptr<const TopicMessage>;
  /// Sends one copy. The broadcast has given its body to `body`.
  using Send = std::function<void(const event::Broadcast& broadcast, const Body& body, const Child& to)>;

  Broadcasts(Context& context, Registry& registry, ClientLinks& clients, Send send)
      : ctx_(context), registry_(registry), clients_(clients), send_(std::move(send)) {}

  void on(event::Broadcast&& broadcast) { begin(std::move(broadcast), std::nullopt); }
  /// The verb broadcast of clients. False: it is another verb.
  bool on_client(std::uint64_t client, const AdminRequest& request);
  /// True: more is to do at once.
  bool work();
  bool is_idle() const { return unfinished_.empty(); }
  /// A broadcast from this process is unfinished, so the loop must take no further commands.
  bool holds_commands() const { return own_ != 0; }

 private:
  struct FromClient {
    std::uint64_t client = 0;
    AdminReply reply{};
  };
  struct One {
    event::Broadcast broadcast{};
    Body body{};
    std::vector<Slot> receivers{};
    std::size_t next = 0;
    std::optional<FromClient> from{};
  };

  void begin(event::Broadcast&& broadcast, std::optional<FromClient> from);
  /// False: the share is spent, and receivers are left.
  bool advance(One& one);

  Context& ctx_;
  Registry& registry_;
  ClientLinks& clients_;
  const Send send_;
  std::deque<One> unfinished_{};  ///< at most one of each client
  std::size_t own_ = 0;           ///< of those, from this process
};

}  // namespace processhub::protocol
