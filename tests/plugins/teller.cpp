// A plugin with options, a factory, errors of its own, and a worker that defers its moves.
#include <cstdlib>
#include <memory>
#include <processhub/plugin.hpp>

namespace {

namespace ph = processhub;

struct Withdraw {
  using ph_answer = int;
  int amount = 0;
  PROCESSHUB_FIELDS(amount)
};
struct SetBusy {
  bool busy = false;
  PROCESSHUB_FIELDS(busy)
};
/// Calls a teller, which calls the next one, and so on.
struct Ask {
  using ph_answer = void;
  std::vector<std::string> tellers{};
  PROCESSHUB_FIELDS(tellers)
};
struct CrashInBlocking {
  PROCESSHUB_FIELDS()
};

class Teller : public ph::Worker {
 public:
  explicit Teller(int balance) : balance_(balance) {}
  static void handlers(ph::Handlers<Teller>& h) {
    h.all(ph::exclusive)
        .on<&Teller::withdraw>()
        .on<&Teller::set_busy>()
        .on<&Teller::ask>()
        .on<&Teller::crash>();
  }
  int& state() { return balance_; }
  bool may_move() const override { return !busy_; }

 private:
  ph::Result<int> withdraw(Withdraw m) {
    if (m.amount > balance_) return ph::Error::of("overdrawn", "the balance is too low");
    return balance_ -= m.amount;
  }
  void set_busy(const SetBusy& m) noexcept { busy_ = m.busy; }
  ph::Task<ph::Result<void>> ask(const Ask& m) {
    if (m.tellers.empty()) co_return {};
    const Ask rest{{m.tellers.begin() + 1, m.tellers.end()}};
    co_return co_await ctx().call(m.tellers.front(), rest);
  }
  ph::Task<> crash(const CrashInBlocking&) {
    co_await ctx().blocking([] { std::abort(); });
  }

  int balance_;
  bool busy_ = false;
};

void register_plugin(ph::PluginRegistry& registry) {
  const auto balance = registry.options.get<int>("balance");
  registry.types.add<Teller>("teller", [balance] { return std::make_unique<Teller>(balance); });
}

}  // namespace

PROCESSHUB_PLUGIN(register_plugin)
