#include "core/api/copy_budget.hpp"

#include <utility>

namespace processhub {

class CopyBudget::Reservation {
 public:
  Reservation(std::shared_ptr<CopyBudget> budget, CopiesPtr copies)
      : budget_(std::move(budget)), reserved_(std::move(copies)) {
    budget_->copies_ += reserved_->receivers.size();
    budget_->bytes_ += bytes();
  }
  Reservation(const Reservation&) = delete;
  Reservation& operator=(const Reservation&) = delete;
  ~Reservation() {
    budget_->copies_ -= reserved_->receivers.size();
    budget_->bytes_ -= bytes();
  }

 private:
  std::uint64_t bytes() const { return reserved_->message.size() + reserved_->body.size(); }

  const std::shared_ptr<CopyBudget> budget_;
  const CopiesPtr reserved_;
};

Result<void> CopyBudget::check(const DurableCopies& copies, const Limit& limit) const {
  if (copies_ >= limit.copies || bytes_ >= limit.mebibytes << 20U)
    return {ErrorCode::overloaded, "too many copies for durable subscriptions wait for the store (" +
                                       std::to_string(limit.copies) + ", or " +
                                       std::to_string(limit.mebibytes) + " MiB)"};
  if (!limit.refuses_for_full_inbox || !has_full_) return {};
  const LockGuard lock(mutex_);
  for (const auto& receiver : copies.receivers)
    if (full_.contains(receiver))
      return {ErrorCode::overloaded, "the store takes no more messages for the durable receiver '" +
                                         receiver + "' at present (inbox_limit)"};
  return {};
}

Result<void> CopyBudget::reserve(CopiesPtr& copies, const Limit& limit) {
  if (auto room = check(*copies, limit); !room) return room;
  const auto* const reserved = copies.get();
  copies = CopiesPtr(std::make_shared<Reservation>(shared_from_this(), std::move(copies)), reserved);
  return {};
}

void CopyBudget::set_full(const std::string& receiver, bool is_full) {
  const LockGuard lock(mutex_);
  if (is_full)
    full_.insert(receiver);
  else
    full_.erase(receiver);
  has_full_ = !full_.empty();
}

}  // namespace processhub
