// A plugin for tests: the worker type "planted", which can burn CPU time, and has something to inspect.
#include <processhub/plugin.hpp>
#include <processhub/processhub.hpp>

#include <chrono>
#include <string>

namespace planted {

namespace ph = processhub;
using namespace std::chrono_literals;

struct Spin {
  int ms = 0;
  PROCESSHUB_FIELDS(ms)
};
struct Doze {
  int ms = 0;
  PROCESSHUB_FIELDS(ms)
};
struct Keep {
  std::string note{};
  std::string password{};
  PROCESSHUB_FIELDS(note, password)
};

enum class Tier { plain, gold };
struct Login {
  std::string password{};
  Tier tier = Tier::plain;
  PROCESSHUB_FIELDS(password, tier)
};

/// Its secrets are in a table, whose entries are encoded without names.
class Vault : public ph::Worker {
 public:
  static void handlers(ph::Handlers<Vault>& h) { h.on<&Vault::login>(); }
  ph::Table<int, Login>& state() { return logins_; }

 private:
  ph::Table<int, Login> login(const Login& m) {
    logins_.put(7, m);
    return logins_;
  }
  ph::Table<int, Login> logins_{};
};

class Planted : public ph::Worker {
 public:
  static void handlers(ph::Handlers<Planted>& h) {
    h.on<&Planted::spin>().on<&Planted::keep>().on<&Planted::doze>();
  }
  Keep& state() { return kept_; }

 private:
  void spin(const Spin& m) {
    const auto until = std::chrono::steady_clock::now() + std::chrono::milliseconds(m.ms);
    while (std::chrono::steady_clock::now() < until) {
    }
  }
  ph::Task<void> doze(const Doze& m) { co_await ctx().sleep(std::chrono::milliseconds(m.ms)); }
  void keep(const Keep& m) {
    kept_ = m;
    ctx().after(1h, [] {});
    if (ctx().id().starts_with("durable")) ctx().remind("later", ctx().now() + 2h, Spin{});
  }
  Keep kept_{};
};

void register_plugin(ph::PluginRegistry& registry) {
  registry.types.add<Vault>("vault");
  registry.types.add<Planted>("planted").entity<Planted>("sleeper", {.durable = true, .idle = 50ms});
}

}  // namespace planted

PROCESSHUB_PLUGIN(planted::register_plugin)
