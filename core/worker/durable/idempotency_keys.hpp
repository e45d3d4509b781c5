// IdempotencyKeys: the few keys of calls that one activation has in memory: those of the calls at the head of
// its mailbox, of open calls, and of unsaved answers. Only the holder of the claim writes a receiver's keys,
// so an entry stays true, and any saved one may be dropped. Turns of the worker only.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "core/worker/durable/key_filter.hpp"
#include "core/worker/durable/saves.hpp"

namespace processhub::runtime {

/// What the store keeps of an answer.
store::Key key_with_answer(const CallKey& key, const Result<Bytes>& answer, Duration retention);

class IdempotencyKeys {
 public:
  static constexpr std::size_t kMostRead = 512;
  /// The caller and the number of a call.
  using Call = std::pair<std::uint64_t, std::uint64_t>;

  /// A key that has been used.
  struct Known {
    store::Key stored{};
    std::optional<Call> open{};  ///< the call whose handler has not answered yet
    std::uint64_t revision = 0;  ///< the save that has it; 0: it was read

    Result<Bytes> answer_to(const CallKey& key) const;
  };

  IdempotencyKeys(Saves& saves, Duration retention) : saves_(saves), retention_(retention) {}

  bool is_looked_up(const KeyName& key) const {
    return !is_reading_ && (keys_.contains(key) || filter_.lacks(key));
  }
  /// The worker runs nothing until the store has answered.
  void look_up(const std::vector<KeyPtr>& keys);
  bool is_reading() const { return is_reading_; }
  /// Null: it is free, or has not been looked up.
  const Known* find(const KeyName& key) const;

  /// Its handler is about to run. If a save comes before the answer, it stores the key as `unknown`.
  void begin(const CallKey& key, Call call);
  void answer(const CallKey& key, const Result<Bytes>& answer);
  /// Before any save since begin(): the key stays free.
  void cancel(const CallKey& key) { keys_.at(*key.name).reset(); }

  /// For the save that begins now.
  std::vector<store::Key> unsaved() const;
  void forget_saved();

 private:
  bool is_needed(const Known& known) const { return known.open || known.revision > saves_.done(); }

  Saves& saves_;
  const Duration retention_;
  std::map<KeyName, std::optional<Known>> keys_{};  ///< none: it is free
  KeyFilter filter_{};
  bool is_reading_ = false;
};

}  // namespace processhub::runtime
