// A durable entity with a view, which counts how often it was charged.
#include <processhub/plugin.hpp>

#include "tests/support/tab_messages.hpp"

namespace {

namespace ph = processhub;
using namespace tabs;

class Tab : public ph::Worker {
 public:
  static void handlers(ph::Handlers<Tab>& h) {
    h.on<&Tab::charge>().on<&Tab::set_status>().on<&Tab::get>().on<&Tab::pass_on>().view<&Tab::view>();
  }
  Bill& state() { return bill_; }

 private:
  Bill view() const { return bill_; }
  Bill charge(const Charge& m) {
    bill_.cents += m.cents;
    bill_.status = ++bill_.charges % 2 == 0 ? "even" : "odd";
    return bill_;
  }
  Bill set_status(const SetStatus& m) {
    bill_.status = m.status;
    return bill_;
  }
  Bill get(const GetBill& /*unused*/) const { return bill_; }
  void pass_on(const PassOn& m) { ctx().send(m.to, Charge{m.cents}, {.idempotency_key = m.key}); }

  Bill bill_{};
};

void register_plugin(ph::PluginRegistry& registry) {
  registry.types.entity<Tab>("tab", {.durable = true, .idle = std::chrono::seconds(1)});
}

}  // namespace

PROCESSHUB_PLUGIN(register_plugin)
