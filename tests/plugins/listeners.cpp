// A worker that counts the publications on `ticks.>`, and the reports of those that it has missed.
#include <processhub/plugin.hpp>

#include <chrono>
#include <cstdint>

namespace {

namespace ph = processhub;

// clang-format off
struct Tick     { std::int64_t n = 0; ph::Bytes padding{}; PROCESSHUB_FIELDS(n, padding) };
struct SlowDown { std::int64_t ms = 0; PROCESSHUB_FIELDS(ms) };
struct Count    { PROCESSHUB_FIELDS() };
// clang-format on

struct Tally {
  std::int64_t delivered = 0;
  std::int64_t missed = 0;   ///< in exact reports
  std::int64_t inexact = 0;  ///< reports about reliable publications
  std::int64_t disordered = 0;
  std::int64_t last = 0;
  std::int64_t delay = 0;
  PROCESSHUB_FIELDS(delivered, missed, inexact, disordered, last, delay)
};

class Listener : public ph::Worker {
 public:
  static void handlers(ph::Handlers<Listener>& h) {
    h.on<&Listener::tick>(ph::exclusive).on<&Listener::slow_down>().on<&Listener::count>();
    h.on<&Listener::missed>();
  }
  Tally& state() { return tally_; }
  void on_start(ph::StartReason /*reason*/) override { ctx().subscribe("ticks.>"); }

 private:
  ph::Task<> tick(Tick m) {
    ++tally_.delivered;
    if (m.n <= tally_.last) ++tally_.disordered;
    tally_.last = m.n;
    if (tally_.delay > 0) co_await ctx().sleep(std::chrono::milliseconds(tally_.delay));
  }
  void slow_down(const SlowDown& m) { tally_.delay = m.ms; }
  Tally count(const Count& /*request*/) const { return tally_; }
  void missed(const ph::Missed& loss) {
    if (loss.exact) tally_.missed += static_cast<std::int64_t>(loss.count);
    if (!loss.exact && loss.reliable) ++tally_.inexact;
  }

  Tally tally_{};
};

void register_plugin(ph::PluginRegistry& registry) { registry.types.add<Listener>("listener"); }

}  // namespace

PROCESSHUB_PLUGIN(register_plugin)
