#include "tools/hub-sim/bank/audit.hpp"

#include <fmt/format.h>

namespace processhub::sim::bank {
namespace {

struct Booked {
  int debits = 0;
  int credits = 0;
};

/// Null: nothing is wrong.
const char* fault_of(const Transfer& transfer, const Booked& booked, const Excuses& excuses) {
  const auto& asked = *transfer.asked;
  if (booked.debits > 1 || booked.credits > 1) return "was booked twice";
  if (!transfer.from.empty() && booked.debits != booked.credits) return "was booked on one side only";
  if (transfer.is_declined) return asked.ok() || booked.debits != 0 ? "was not undone" : nullptr;
  if (excuses.store_went_back) return nullptr;
  if (asked.ok() && booked.credits == 0) return "was acknowledged and is lost";
  const bool was_refused = asked.error && delivered(*asked.error) == Delivered::no;
  return was_refused && !excuses.calls_are_copied && booked.credits != 0 ? "was refused and is booked"
                                                                         : nullptr;
}

}  // namespace

std::optional<Violation> audit(const std::vector<Transfer>& transfers,
                               const std::map<std::string, Statement>& statements, const Excuses& excuses) {
  std::vector<Booked> booked(transfers.size());
  for (const auto& [id, statement] : statements) {
    std::int64_t sum = 0;
    for (const auto& posting : statement.postings) {
      sum += posting.cents;
      auto& one = booked.at(posting.transfer - 1);
      ++(posting.cents < 0 ? one.debits : one.credits);
    }
    if (sum != statement.cents)
      return Violation{
          {}, "I17", fmt::format("{} has {} cents and postings of {}", id, statement.cents, sum)};
    if (!statement.out_of_order.empty())
      return Violation{
          {}, "I18", fmt::format("{} got transfer {} out of order", id, statement.out_of_order[0])};
    if (!statement.early.empty())
      return Violation{{}, "I28", fmt::format("{} got transfer {} before its time", id, statement.early[0])};
  }
  for (std::size_t at = 0; at < transfers.size(); ++at) {
    const auto& transfer = transfers[at];
    const auto* fault = fault_of(transfer, booked[at], excuses);
    if (fault == nullptr) continue;
    return Violation{
        {},
        "I17",
        fmt::format("transfer {} (#{}) from '{}' to '{}' {}: {} debits, {} credits{}", at + 1,
                    transfer.asked->number, transfer.from, transfer.to, fault, booked[at].debits,
                    booked[at].credits, transfer.asked->error ? ", " + transfer.asked->error->message : "")};
  }
  return {};
}

}  // namespace processhub::sim::bank
