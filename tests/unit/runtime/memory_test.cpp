// What a child costs while it does nothing, in bytes that malloc has given out: counts, not times.
#include <doctest/doctest.h>
#include <malloc.h>

#include <atomic>
#include <cstdlib>
#include <new>

#include "core/protocol/registry/registry.hpp"
#include "core/runtime/views/list_pages.hpp"
#include "core/runtime/views/registry_view.hpp"
#include "tests/unit/runtime/hub_fixture.hpp"

namespace {

std::atomic<std::int64_t> live_bytes{0};
std::atomic<std::int64_t> given_out{0};  ///< bytes, freed ones too
std::atomic<std::int64_t> allocations{0};

void* counted(std::size_t size) {
  void* memory = std::malloc(size);
  for (; memory == nullptr; memory = std::malloc(size)) {
    const auto handler = std::get_new_handler();  // hosts have one
    if (handler == nullptr) throw std::bad_alloc();
    handler();
  }
  const auto bytes = static_cast<std::int64_t>(malloc_usable_size(memory));
  live_bytes.fetch_add(bytes, std::memory_order_relaxed);
  given_out.fetch_add(bytes, std::memory_order_relaxed);
  allocations.fetch_add(1, std::memory_order_relaxed);
  return memory;
}

void uncounted(void* memory) {
  if (memory == nullptr) return;
  live_bytes.fetch_sub(static_cast<std::int64_t>(malloc_usable_size(memory)), std::memory_order_relaxed);
  std::free(memory);
}

}  // namespace

// For the whole test program; over-aligned objects keep the library's own.
void* operator new(std::size_t size) { return counted(size); }
void* operator new(std::size_t size, const std::nothrow_t&) noexcept {
  try {
    return counted(size);
  } catch (const std::bad_alloc&) {
    return nullptr;
  }
}
void operator delete(void* memory) noexcept { uncounted(memory); }
void operator delete(void* memory, std::size_t) noexcept { uncounted(memory); }

namespace processhub::memory_test {
namespace {

constexpr std::int64_t kChildren = 20'000;
// Who makes a child larger has to say so here.
constexpr std::int64_t kMostLocal = 670;
constexpr std::int64_t kMostRemote = 340;

std::string id_of(std::int64_t number) { return "child-" + std::to_string(number); }

struct Ping {
  int number = 0;
  PROCESSHUB_FIELDS(number)
};

struct Idle : Worker {
  static void handlers(Handlers<Idle>& h) { h.on<&Idle::ping>(); }
  void ping(const Ping& /*ping*/) { ++pings; }
  int pings = 0;
};

TEST_CASE("memory: a log of changes takes room for what it keeps, not for what went through it") {
  const Uid row{NodeId::of("a", 1), 1};
  for (const std::size_t kept : {8, 100, 1'000, 10'000}) {
    const auto before = live_bytes.load();
    protocol::ChangeLog log;
    for (std::uint64_t version = 1; version <= 40'000; ++version) {
      log.add(version, row);
      log.keep(kept);
    }
    const auto taken = live_bytes - before;
    CHECK(taken <= static_cast<std::int64_t>(3 * kept * sizeof(protocol::ChangeLog::Change)));
  }
}

TEST_CASE("memory: an idle child stays below its limit with entry and spec, also after a call") {
  auto hub = Hub::start(hub_test::config(), WorkerTypes{}.add<Idle>("idle"));
  REQUIRE(hub);
  REQUIRE(hub->wait_joined(hub_test::kPatience));
  const auto before = live_bytes.load();
  // In small batches: the queues between threads keep the room of their longest backlog, which depends on the
  // scheduler and is no cost of a child.
  constexpr std::int64_t kBatch = 200;
  for (std::int64_t first = 0; first < kChildren; first += kBatch) {
    std::vector<ChildSpec> specs;
    for (auto i = first; i < first + kBatch; ++i) specs.push_back({.id = id_of(i), .type = "idle"});
    REQUIRE(hub->start_children(std::move(specs)).get());
  }
  const auto each = [&] { return (live_bytes.load() - before) / kChildren; };
  // What was replaced is freed with a later change of the registry.
  int changes = 0;
  CHECK(hub_test::eventually([&] {
    REQUIRE(hub->update_metadata(id_of(0), {{"changes", std::to_string(++changes)}}).get());
    return each() < kMostLocal;
  }));
  MESSAGE("bytes of an idle child: ", each());
  const auto uncalled = each();
  for (std::int64_t i = 0; i < kChildren; ++i) REQUIRE(hub->call<void>(id_of(i), Ping{}).get());
  CHECK(each() < uncalled + 32);  // the list of those with mail keeps its room
}

TEST_CASE("memory: an entry of a remote child stays below its limit") {
  using namespace protocol;
  struct Nobody : Registry::Listener {
    void on_child_changed(Child&) override {}
  } nobody;
  const auto origin = NodeId::of("origin", 1);
  const auto before = live_bytes.load();
  Registry registry(nobody);
  runtime::RegistryView view;
  for (std::int64_t i = 0; i < kChildren; ++i) {
    SpecRecord spec;
    const Uid uid{origin, static_cast<std::uint64_t>(i) + 1};
    spec.uid = uid;
    spec.spec = SharedSpec({.id = id_of(i), .type = "idle"});
    spec.first = {origin};
    registry.add_spec(counted(std::move(spec)));
    registry.put_row(origin, {uid, 1, 0, Role::active, InstanceState::running, uid.counter}, uid.counter);
    registry.table(origin).version = uid.counter;
    view.apply(registry.take_changes([](NodeId) { return true; }));
    registry.take_inserted();
  }
  view.apply({});
  const auto each = (live_bytes.load() - before) / kChildren;
  CHECK(each < kMostRemote);
  MESSAGE("bytes of a remote entry: ", each);
}

TEST_CASE("memory: a list in pages takes no more for each child of 40,000 than of 5,000") {
  struct Cost {
    double allocations = 0;
    double bytes = 0;
  };
  const auto cost_of = [](std::int64_t children) {
    runtime::RegistryView view;
    std::vector<protocol::RegistryChange> changes;
    for (std::int64_t i = 0; i < children; ++i) {
      protocol::ChildRecord record;
      record.spec = processhub::counted(
          protocol::SpecRecord{{}, protocol::SharedSpec(ChildSpec{.id = id_of(i), .type = "idle"})});
      changes.push_back({id_of(i), std::move(record)});
    }
    view.apply(std::move(changes));
    const runtime::ListPages pages(view);
    const auto allocated = allocations.load();
    const auto bytes = given_out.load();
    std::int64_t listed = 0;
    for (runtime::ListFilter next{.limit = 1'000};;) {
      const auto page = pages.next(next);
      listed += static_cast<std::int64_t>(page.size());
      if (page.size() < next.limit) break;
      next.after = page.back().spec.id;
    }
    CHECK(listed == children);
    const auto each = [&](std::int64_t all) {
      return static_cast<double>(all) / static_cast<double>(children);
    };
    return Cost{each(allocations.load() - allocated), each(given_out.load() - bytes)};
  };
  const auto few = cost_of(5'000);
  const auto many = cost_of(40'000);
  MESSAGE("for each child: ", few.allocations, " and ", many.allocations, " allocations, ", few.bytes,
          " and ", many.bytes, " bytes");
  CHECK(many.allocations <= 1.1 * few.allocations);
  CHECK(many.bytes <= 1.1 * few.bytes);
  CHECK(few.allocations < 1);
}

TEST_CASE("memory: children of one kind share what is not their own, and equal kinds meet again later") {
  const ChildSpec one{.id = "a", .type = "idle", .args = Payload::raw("args"), .metadata = {{"k", "v"}}};
  auto other = one;
  other.id = "b";
  const protocol::SharedSpec a(one);
  const protocol::SharedSpec b(other);
  CHECK(a.kind == b.kind);
  CHECK(b.whole().id == "b");
  CHECK(b.whole().metadata == one.metadata);
  other.metadata["k"] = "w";
  CHECK(protocol::SharedSpec(other).kind != a.kind);
}

}  // namespace
}  // namespace processhub::memory_test
