#include "core/worker/durable/held_output.hpp"

#include <algorithm>

#include "core/base/check.hpp"
#include "core/base/mutation.hpp"

namespace processhub::runtime {

bool HeldOutput::must_wait() const {
  return (saves_.due() > saves_.done() || !held_.empty()) && !mutated(Mutation::speaks_before_it_is_safe);
}

void HeldOutput::answer(std::shared_ptr<OpenReply> to, Result<Bytes>&& result) {
  if (!must_wait()) return to->finish(std::move(result));
  to->on_held();
  held_.push_back({saves_.due(), Answer{std::move(to), std::move(result)}});
}

void HeldOutput::release() {
  PH_CHECK_COSTLY(std::ranges::is_sorted(held_, {}, &Held::revision));
  std::size_t count = 0;
  for (; count < held_.size() && held_[count].revision <= saves_.done(); ++count) {
    auto what = std::move(held_[count].what);  // more may be added meanwhile
    if (auto* answer = std::get_if<Answer>(&what)) {
      answer->to->finish(std::move(answer->result));
    } else {
      const TraceScope scope(std::get<Action>(what).trace);
      std::get<Action>(what).send();
    }
  }
  held_.erase(held_.begin(), held_.begin() + static_cast<std::ptrdiff_t>(count));
}

bool HeldOutput::has_only_answers() const { return std::ranges::all_of(held_, &Held::is_answer); }

bool HeldOutput::awaits_save_with_action() const {
  return std::ranges::any_of(
      held_, [this](const Held& one) { return one.revision <= saves_.begun() && !one.is_answer(); });
}

}  // namespace processhub::runtime
