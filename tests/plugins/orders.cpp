// An entity with a view. The variable ORDERS_VIEW selects another release of its class: "none" has no view,
// "brief" has other fields and fails for the customer "broken", and "gross" has other values in the same
// fields.
#include <processhub/plugin.hpp>

#include <cstdint>
#include <cstdlib>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

namespace {

namespace ph = processhub;

enum class Status : std::uint8_t { open, paid, archived };

// clang-format off
struct Put   { std::string customer{}; Status status{}; std::int64_t limit = 0; std::optional<std::string> note{}; PROCESSHUB_FIELDS(customer, status, limit, note) };
struct Add   { std::int64_t cents = 0; PROCESSHUB_FIELDS(cents) };
struct Get   { PROCESSHUB_FIELDS() };
struct State { Put head{}; ph::Table<std::uint64_t, std::int64_t> items{}; PROCESSHUB_FIELDS(head, items) };
struct Brief { std::string buyer{}; PROCESSHUB_FIELDS(buyer) };
// clang-format on

struct OrderView {
  std::string customer{};
  Status status{};
  std::int64_t limit = 0;
  std::optional<std::string> note{};
  std::int64_t cents = 0;
  std::vector<unsigned char> seal{0, 255};
  std::map<int, Status> parcels{{7, Status::paid}};
  PROCESSHUB_FIELDS(customer, status, limit, note, cents, seal, parcels)
};

bool is_release(const std::string& name) {
  const char* chosen = std::getenv("ORDERS_VIEW");
  return chosen != nullptr && name == chosen;
}

class Order : public ph::Worker {
 public:
  static void handlers(ph::Handlers<Order>& h) {
    h.on<&Order::put>().on<&Order::add>().on<&Order::get>();
    if (is_release("brief"))
      h.view<&Order::brief>();
    else if (!is_release("none"))
      h.view<&Order::view>();
  }
  State& state() { return state_; }

 private:
  void put(const Put& m) { state_.head = m; }
  ph::Result<std::int64_t> add(const Add& m) {
    if (m.cents <= 0) return ph::Error::of("no_amount", "the total stays " + std::to_string(total()));
    state_.items.put(state_.items.size(), m.cents);
    return total();
  }
  OrderView get(const Get& /*unused*/) const {
    const auto& head = state_.head;
    return {head.customer, head.status, head.limit, head.note, total() * (is_release("gross") ? 2 : 1)};
  }

  std::optional<OrderView> view() const {
    return state_.head.status == Status::archived ? std::nullopt : std::optional(get({}));
  }
  Brief brief() const {
    if (state_.head.customer == "broken") throw std::runtime_error("this order has no buyer");
    return {state_.head.customer};
  }
  std::int64_t total() const {
    std::int64_t sum = 0;
    for (const auto& [number, cents] : state_.items) sum += cents;
    return sum;
  }

  State state_{};
};

void register_plugin(ph::PluginRegistry& registry) {
  registry.types.entity<Order>("order", {.durable = true});
}

}  // namespace

PROCESSHUB_PLUGIN(register_plugin)
