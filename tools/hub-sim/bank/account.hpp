// The worker of the simulated bank. It records every posting in its state, so that an audit can tell what
// was lost, repeated or reordered.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <stdexcept>
#include <string>
#include <vector>

#include "processhub/table.hpp"
#include "processhub/worker.hpp"

namespace processhub::sim::bank {

/// How the receiver handles a deposit.
enum class Style : std::uint8_t { plain, coroutine, throws_first, fails_first, delayed };

struct Deposit {
  std::uint64_t transfer = 0;
  std::int64_t cents = 0;
  Style style = Style::plain;
  std::string from{};
  std::uint64_t sequence = 0;  ///< among those of this sender for this receiver; 0: it has no order
  std::chrono::system_clock::time_point not_before{};
  PROCESSHUB_FIELDS(transfer, cents, style, from, sequence, not_before)
};

struct SlowDeposit {
  Deposit deposit{};
  PROCESSHUB_FIELDS(deposit)
};

struct Pay {
  std::string to{};
  Deposit deposit{};
  PROCESSHUB_FIELDS(to, deposit)
};

/// The same in a transactional handler, which declines every fifth transfer after it has booked it.
struct SlowPay {
  Pay pay{};
  PROCESSHUB_FIELDS(pay)
};
inline bool is_declined(const SlowPay& m) { return m.pay.deposit.transfer % 5 == 0; }
/// Keeps a reentrant handler suspended.
struct Linger {
  std::chrono::milliseconds time{};
  PROCESSHUB_FIELDS(time)
};
struct Audit {
  PROCESSHUB_FIELDS()
};

struct Posting {
  std::uint64_t transfer = 0;
  std::int64_t cents = 0;  ///< negative: a debit
  PROCESSHUB_FIELDS(transfer, cents)
};

struct Statement {
  std::int64_t cents = 0;
  std::vector<Posting> postings{};
  std::vector<std::uint64_t> out_of_order{};  ///< transfers
  std::vector<std::uint64_t> early{};         ///< transfers
  PROCESSHUB_FIELDS(cents, postings, out_of_order, early)
};

/// By transfer: the attempts to handle it, including those that were undone.
using Attempts = std::map<std::uint64_t, std::uint32_t>;

/// `Postings`: a map from numbers to postings.
template <class Postings>
class Account : public Worker {
 public:
  struct State {
    std::int64_t cents = 0;
    Postings postings{};
    std::map<std::string, std::uint64_t> sent{};
    std::map<std::string, std::uint64_t> received{};
    std::vector<std::uint64_t> out_of_order{};
    std::vector<std::uint64_t> early{};
    PROCESSHUB_FIELDS(cents, postings, sent, received, out_of_order, early)
  };

  explicit Account(Attempts& attempts) : attempts_(attempts) {}
  static void handlers(Handlers<Account>& h) {
    h.template on<&Account::pay>().template on<&Account::deposit>();
    h.template on<&Account::deposit_slowly>().template on<&Account::audit>();
    h.template on<&Account::pay_slowly>(transactional).template on<&Account::linger>(reentrant);
  }
  State& state() { return state_; }

 private:
  void post(const Posting& posting) {
    state_.cents += posting.cents;
    if constexpr (requires { typename Postings::ph_is_table; })
      state_.postings.put(state_.postings.size(), posting);
    else
      state_.postings.emplace(state_.postings.size(), posting);
  }

  void pay(const Pay& pay) {
    auto deposit = pay.deposit;
    post({deposit.transfer, -deposit.cents});
    if (deposit.style == Style::delayed) {
      const std::chrono::milliseconds delay(deposit.transfer % 8 * 700);
      deposit.not_before = ctx().now() + delay;
      return ctx().send(pay.to, deposit, {.after = delay});
    }
    deposit.from = ctx().id();
    deposit.sequence = ++state_.sent[pay.to];
    if (deposit.style == Style::coroutine) return ctx().send(pay.to, SlowDeposit{deposit});
    ctx().send(pay.to, deposit);
  }

  /// It fails only after it has changed the state.
  Result<void> deposit(const Deposit& m) {
    post({m.transfer, m.cents});
    if (m.sequence != 0 && m.sequence != ++state_.received[m.from]) state_.out_of_order.push_back(m.transfer);
    if (ctx().now() < m.not_before) state_.early.push_back(m.transfer);
    if (++attempts_[m.transfer] > 1 + m.transfer % 2) return {};
    if (m.style == Style::throws_first) throw std::runtime_error("the first attempts throw");
    if (m.style == Style::fails_first) return Error::of("busy", "the first attempts fail");
    return {};
  }

  /// A save between its two steps would leave a cent too many.
  Task<Result<void>> deposit_slowly(SlowDeposit m) {
    ++state_.cents;
    co_await ctx().sleep(std::chrono::milliseconds(1 + m.deposit.transfer % 40));
    --state_.cents;
    co_return deposit(m.deposit);
  }

  Task<Result<void>> pay_slowly(SlowPay m) {
    pay(m.pay);
    ++state_.cents;
    co_await ctx().sleep(std::chrono::milliseconds(1 + m.pay.deposit.transfer % 40));
    --state_.cents;
    co_return is_declined(m) ? Result<void>(Error::of("declined", "it is declined")) : Result<void>();
  }

  Task<> linger(Linger m) { co_await ctx().sleep(m.time); }

  Statement audit(const Audit& /*unused*/) const {
    Statement out{state_.cents, {}, state_.out_of_order, state_.early};
    for (const auto& [number, posting] : state_.postings) out.postings.push_back(posting);
    return out;
  }

  Attempts& attempts_;
  State state_{};
};

using SmallAccount = Account<std::map<std::uint64_t, Posting>>;
using LargeAccount = Account<processhub::Table<std::uint64_t, Posting>>;

}  // namespace processhub::sim::bank
