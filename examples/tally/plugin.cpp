// The C++ side of the example: a `cashier` adds each sale to a tally, which is the Python worker in tally.py.
#include <processhub/plugin.hpp>
#include <processhub/processhub.hpp>

#include <cstdint>
#include <string>
#include <utility>

namespace ph = processhub;

namespace tally {

struct Total {
  std::int64_t total = 0;
  PROCESSHUB_FIELDS(total)
};
/// Handled by Tally.add(by).
struct Add {
  std::int64_t by = 0;
  PROCESSHUB_FIELDS(by)
};
struct Sell {
  std::int64_t price = 0;
  PROCESSHUB_FIELDS(price)
};

class Cashier : public ph::Worker {
 public:
  struct Args {
    std::string tally{};  ///< the id of the child that keeps the total
    PROCESSHUB_FIELDS(tally)
  };
  static void handlers(ph::Handlers<Cashier>& h) { h.on<&Cashier::sell>(); }
  explicit Cashier(Args args) : args_(std::move(args)) {}

 private:
  ph::Task<ph::Result<Total>> sell(Sell sale) {
    co_return co_await ctx().call<Total>(args_.tally, Add{sale.price});
  }

  Args args_;
};

void register_plugin(ph::PluginRegistry& registry) { registry.types.add<Cashier>("cashier"); }

}  // namespace tally

PROCESSHUB_PLUGIN(tally::register_plugin)
