// A worker with a table, which can send, and fails for an empty key.
#include <processhub/plugin.hpp>

#include <cstdint>
#include <stdexcept>
#include <string>

namespace {

namespace ph = processhub;

// clang-format off
struct Put   { std::string key{}; std::int64_t value = 0; std::string also{}; PROCESSHUB_FIELDS(key, value, also) };
struct Sum   { PROCESSHUB_FIELDS() };
struct State { ph::Table<std::string, std::int64_t> items{}; std::string password = "secret"; PROCESSHUB_FIELDS(items, password) };
// clang-format on

class Shelf : public ph::Worker {
 public:
  static void handlers(ph::Handlers<Shelf>& h) { h.on<&Shelf::put>().on<&Shelf::sum>(); }
  State& state() { return state_; }

 private:
  void put(const Put& m) {
    if (m.key.empty()) throw std::invalid_argument("the key is empty");
    state_.items.put(m.key, m.value);
    if (!m.also.empty()) ctx().send(m.also, Put{m.key, m.value});
  }
  std::int64_t sum(const Sum& /*unused*/) const {
    std::int64_t sum = 0;
    for (const auto& [key, value] : state_.items) sum += value;
    return sum;
  }

  State state_{};
};

void register_plugin(ph::PluginRegistry& registry) {
  registry.types.entity<Shelf>("shelf", {.durable = true});
}

}  // namespace

PROCESSHUB_PLUGIN(register_plugin)
