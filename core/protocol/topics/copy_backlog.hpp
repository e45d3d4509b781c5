// CopyBacklog: the copies for durable subscriptions that no publisher waits for, until the store has them.
// Only a window of them is with the store at a time, which leaves room for other sends. If the store refuses
// a receiver's copy for lack of room, that receiver's copies are retried, and the others pass them. The
// CopyBudget bounds them all. Loop thread.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/api/copy_budget.hpp"
#include "core/protocol/messaging/call_router.hpp"
#include "core/protocol/topics/loss_meter.hpp"

namespace processhub::protocol {

/// The call ph.send for one receiver.
CallRequest send_of_copy(NodeId self, const DurableCopies& copies, const std::string& receiver);

class CopyBacklog {
 public:
  CopyBacklog(Context& context, CallRouter& calls, CopyBudget& budget, LossMeter& meter)
      : ctx_(context), calls_(calls), budget_(budget), meter_(meter) {}

  /// `on_ended` may be empty. It is called when each copy is stored or lost.
  void add(CopiesPtr copies, CallerPtr caller, std::function<void()> on_ended);
  /// Counts a copy as missed, and makes it a dead letter.
  void lose(const std::string& receiver, const std::string& message, const Error& why);
  /// For a node that leaves: whether all copies from before the first call of this function have ended.
  bool has_ended_earlier_copies();
  void tick();
  Time next_deadline() const;
  void on_end();

 private:
  struct Publication {
    CopiesPtr copies{};
    CallerPtr caller{};
    Time until{};
    std::size_t open = 0;  ///< copies
    std::function<void()> on_ended{};
  };
  struct Copy {
    std::shared_ptr<Publication> of{};
    std::size_t index = 0;     ///< among its receivers
    std::uint64_t number = 0;  ///< among all copies of this node

    const std::string& receiver() const { return of->copies->receivers[index]; }
    std::size_t bytes() const { return of->copies->body.size(); }
  };
  /// Of a receiver for which the store has refused a copy.
  struct Retries {
    std::map<std::uint64_t, Copy> waiting{};  ///< by number
    std::size_t open = 0;                     ///< of the present attempt
    std::size_t batch = 1;                    ///< copies of the next attempt
    Duration pause{};                         ///< before it; zero: the last one has succeeded
    bool was_refused = true;                  ///< in the present attempt
  };

  bool has_room() const;
  void pass_on(Copy copy);
  void store(const Copy& copy, bool is_retry);
  void on_answer(const Copy& copy, bool is_retry, const Result<Bytes>& stored);
  /// Returns the number of copies that it has dealt with.
  std::size_t retry(const std::string& receiver);
  void end_attempt(const std::string& receiver);
  void end(const Copy& copy, const Result<Bytes>& stored);

  Context& ctx_;
  CallRouter& calls_;
  CopyBudget& budget_;
  LossMeter& meter_;
  std::deque<Copy> queued_{};                     ///< for room in the window
  std::map<std::string, Retries> retries_{};      ///< by receiver
  std::set<std::pair<Time, std::string>> due_{};  ///< the retries without an open attempt
  std::size_t open_ = 0;                          ///< copies in the window
  std::uint64_t open_bytes_ = 0;
  std::uint64_t last_number_ = 0;
  std::uint64_t unended_ = 0;
  std::optional<std::uint64_t> last_awaited_{};  ///< by the node's leave
  std::uint64_t awaited_ = 0;
  bool has_ended_ = false;
};

}  // namespace processhub::protocol
