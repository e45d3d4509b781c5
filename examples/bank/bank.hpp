// A bank. Every account is a durable entity: nobody starts it, and it costs no memory while it is idle.
#pragma once

#include <processhub/processhub.hpp>

#include <chrono>
#include <cstdint>
#include <string>

namespace ph = processhub;

// clang-format off
struct Balance { std::int64_t cents = 0; PROCESSHUB_FIELDS(cents) };
struct Deposit { using ph_answer = Balance; std::int64_t cents = 0; PROCESSHUB_FIELDS(cents) };
struct Pay     { using ph_answer = Balance; std::string to{}; std::int64_t cents = 0; PROCESSHUB_FIELDS(to, cents) };
struct Get     { using ph_answer = Balance; PROCESSHUB_FIELDS() };
// clang-format on

class Account : public ph::Worker {
 public:
  static void handlers(ph::Handlers<Account>& h) {
    h.on<&Account::deposit>().on<&Account::pay>().on<&Account::get>();
  }
  Balance& state() { return balance_; }

 private:
  Balance deposit(const Deposit& m) {
    balance_.cents += m.cents;
    return balance_;
  }
  ph::Result<Balance> pay(const Pay& m) {
    if (m.cents <= 0 || m.to.empty()) return ph::Error::of("invalid", "name a payee and a positive amount");
    if (m.cents > balance_.cents) return ph::Error::of("overdrawn", "the balance is too low");
    balance_.cents -= m.cents;
    ctx().send("account/" + m.to, Deposit{m.cents});  // saved with the debit, handled exactly once
    return balance_;
  }
  Balance get(const Get& /*unused*/) const { return balance_; }

  Balance balance_;
};

inline ph::WorkerTypes& add_bank(ph::WorkerTypes& types) {
  return types.entity<Account>("account", {.durable = true, .idle = std::chrono::minutes(2)});
}
