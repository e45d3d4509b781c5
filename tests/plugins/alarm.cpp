// A plugin for tests: the worker type "alarm", whose reminder is due an hour after its first start.
#include <chrono>
#include <iostream>
#include <processhub/plugin.hpp>
#include <processhub/processhub.hpp>

namespace {

namespace ph = processhub;

struct Ring {
  PROCESSHUB_FIELDS()
};

class Alarm : public ph::Worker {
 public:
  static void handlers(ph::Handlers<Alarm>& h) { h.on<&Alarm::ring>(); }
  int& state() { return rung_; }
  void on_start(ph::StartReason /*reason*/) override {
    if (!ctx().recovered()) ctx().remind("ring", ctx().now() + std::chrono::hours(1), Ring{});
  }

 private:
  void ring(const Ring& /*message*/) { std::cerr << "the alarm rings: " << ++rung_ << '\n'; }
  int rung_ = 0;
};

void register_plugin(ph::PluginRegistry& registry) { registry.types.add<Alarm>("alarm"); }

}  // namespace

PROCESSHUB_PLUGIN(register_plugin)
