#include "core/runtime/views/registry_view.hpp"
#include "core/runtime/views/list_pages.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <atomic>
#include <thread>

namespace processhub::runtime::registry_view_test {
namespace {

const NodeId kHere = NodeId::of("here", 1);
const NodeId kThere = NodeId::of("there", 1);

Instance instance(NodeId node, std::uint64_t serial, Role role = Role::active,
                  InstanceState state = InstanceState::running) {
  return {{node, serial}, role, state, {1, static_cast<std::uint32_t>(serial), node}};
}

protocol::RegistryChange change(const std::string& id, std::vector<Instance> instances,
                                std::string tag = "") {
  ChildSpec spec{.id = id, .type = "counter"};
  spec.tag = std::move(tag);
  spec.metadata = {{"from", "spec"}};
  protocol::ChildRecord record;
  record.spec = processhub::counted(protocol::SpecRecord{{}, protocol::SharedSpec(std::move(spec))});
  record.instances.assign(instances.begin(), instances.end());
  std::sort(record.instances.begin(), record.instances.end(),
            [](const Instance& a, const Instance& b) { return b.generation < a.generation; });
  return {id, record};
}

void put(RegistryView& view, protocol::RegistryChange one) {
  std::vector<protocol::RegistryChange> changes;
  changes.push_back(std::move(one));
  view.apply(std::move(changes));
}

std::vector<std::string> ids_of(const std::vector<ChildInfo>& children) {
  std::vector<std::string> out;
  for (const auto& child : children) out.push_back(child.spec.id);
  return out;
}

TEST_CASE("registry view: an id that was never there is not found") {
  RegistryView view;
  CHECK_FALSE(view.active_of("a"));
  CHECK_FALSE(view.lookup("a"));
  CHECK(view.instances("a").empty());
  CHECK(view.list().empty());
  CHECK(view.size() == 0);
}

TEST_CASE("registry view: the active running instance with the highest generation answers active_of") {
  RegistryView view;
  put(view, change("a", {instance(kHere, 1), instance(kThere, 3), instance(kHere, 9, Role::passive)}));
  REQUIRE(view.active_of("a"));
  CHECK(*view.active_of("a") == WorkerRef{kThere, 3});
  CHECK(view.instances("a").size() == 3);
}

TEST_CASE("registry view: who hands a child a message learns whether it is durable") {
  RegistryView view;
  const auto to = [&] { return view.direct_to("a", RegistryView::hash_of("a")); };
  CHECK_FALSE(to().ref);
  put(view, change("a", {instance(kHere, 1)}));
  CHECK(to().ref == WorkerRef{kHere, 1});
  CHECK_FALSE(to().durable);
  auto durable = change("a", {instance(kHere, 1)});
  ChildSpec spec{.id = "a", .type = "counter", .durable = true};
  durable.record->spec = processhub::counted(protocol::SpecRecord{{}, protocol::SharedSpec(std::move(spec))});
  put(view, std::move(durable));
  CHECK(to().durable);
  CHECK(view.active_of("a"));
}

TEST_CASE("registry view: the filter follows the active instance to and from this node") {
  RegistryView view(kHere);
  const auto is_local_after = [&](protocol::RegistryChange next) {
    put(view, std::move(next));
    return view.may_be_local(RegistryView::hash_of("a"));
  };
  CHECK_FALSE(is_local_after(change("a", {instance(kThere, 1)})));
  CHECK(is_local_after(change("a", {instance(kHere, 2)})));
  CHECK(is_local_after(change("a", {instance(kHere, 3)})));
  CHECK_FALSE(is_local_after(change("a", {instance(kHere, 3), instance(kThere, 4)})));
  CHECK(is_local_after(change("a", {instance(kHere, 5)})));
  CHECK_FALSE(is_local_after({"a", std::nullopt}));
}

TEST_CASE("registry view: a child without a running active instance is known and has no active one") {
  RegistryView view;
  put(view, change("a", {instance(kHere, 1, Role::active, InstanceState::restarting)}));
  CHECK_FALSE(view.active_of("a"));
  CHECK(view.lookup("a"));
}

TEST_CASE("registry view: a change replaces, a removal removes, and the id can come back") {
  RegistryView view;
  put(view, change("a", {instance(kHere, 1)}));
  put(view, change("a", {instance(kHere, 2)}));
  CHECK(view.size() == 1);
  CHECK(view.active_of("a")->serial == 2);
  put(view, {"a", std::nullopt});
  CHECK_FALSE(view.active_of("a"));
  CHECK(view.size() == 0);
  put(view, change("a", {instance(kHere, 3)}));
  CHECK(view.active_of("a")->serial == 3);
}

TEST_CASE("registry view: current metadata wins over the metadata of the spec") {
  RegistryView view;
  auto one = change("a", {});
  one.record->changes = processhub::counted(protocol::ChildChanges{Metadata{{"from", "update"}}, "why"});
  put(view, std::move(one));
  CHECK(view.lookup("a")->spec.metadata == Metadata{{"from", "update"}});
  CHECK(view.lookup("a")->failure == "why");
}

TEST_CASE("registry view: lists are sorted by id and filtered by node and by tag") {
  RegistryView view;
  put(view, change("c", {instance(kThere, 1)}, "red"));
  put(view, change("a", {instance(kHere, 2)}, "red"));
  put(view, change("b", {instance(kHere, 3)}));
  CHECK(ids_of(view.list()) == std::vector<std::string>{"a", "b", "c"});
  CHECK(ids_of(view.list(kHere)) == std::vector<std::string>{"a", "b"});
  CHECK(ids_of(view.by_tag("red")) == std::vector<std::string>{"a", "c"});
}

TEST_CASE("registry view: lists come in pages, each the first of what is behind the last one") {
  RegistryView view;
  for (std::uint64_t i = 0; i < 100; ++i)
    put(view, change("child-" + std::to_string(i), {instance(i % 2 == 0 ? kHere : kThere, i)}));
  std::vector<std::string> all;
  const ListPages pages(view);
  for (ListFilter next{.limit = 7};;) {
    const auto page = ids_of(pages.next(next));
    CHECK(page.size() <= next.limit);
    all.insert(all.end(), page.begin(), page.end());
    if (page.size() < next.limit) break;
    next.after = page.back();
  }
  CHECK(all == ids_of(view.list()));
  CHECK(all.size() == 100);
  CHECK(ids_of(pages.next({.only_on = kHere, .after = "child-5", .contains = "6", .limit = 2})) ==
        std::vector<std::string>{"child-56", "child-6"});
}

TEST_CASE(
    "list pages: a child that started after an earlier list came to the same place is in the next one") {
  RegistryView view;
  for (const auto* id : {"a", "b", "d"}) put(view, change(id, {instance(kHere, 1)}));
  const ListPages pages(view);
  CHECK(ids_of(pages.next({.limit = 2})) ==
        std::vector<std::string>{"a", "b"});  // and no more: head was enough
  put(view, change("c", {instance(kHere, 2)}));
  CHECK(ids_of(pages.next({.limit = 2})) == std::vector<std::string>{"a", "b"});
  CHECK(ids_of(pages.next({.after = "b", .limit = 2})) == std::vector<std::string>{"c", "d"});
}

TEST_CASE("registry view: the dump has one line per instance and one for a child without any") {
  RegistryView view;
  put(view, change("b", {}));
  put(view, change("a", {instance(kHere, 1), instance(kThere, 2, Role::passive)}, "red"));
  CHECK(view.dump() ==
        "a type=counter tag=red ref=there/1/2 role=passive state=running generation=1.2@there/1\n"
        "a type=counter tag=red ref=here/1/1 role=active state=running generation=1.1@here/1\n"
        "b type=counter not running\n");
}

TEST_CASE("registry view: it grows over many ids and forgets removed ones") {
  RegistryView view;
  for (int round = 0; round < 5; ++round) {
    for (std::uint64_t i = 1; i <= 3000; ++i) {
      put(view, change("child-" + std::to_string(round) + "-" + std::to_string(i), {instance(kHere, i)}));
    }
    CHECK(view.size() == 3000);
    CHECK(view.active_of("child-" + std::to_string(round) + "-2999")->serial == 2999);
    for (std::uint64_t i = 1; i <= 3000; ++i) {
      put(view, {"child-" + std::to_string(round) + "-" + std::to_string(i), std::nullopt});
    }
    CHECK(view.size() == 0);
  }
  CHECK(view.list().empty());
}

/// Every value a reader can meet is checkable: child-i only ever has serials that are i modulo 1000.
void read_until(const std::atomic<bool>& stop, const RegistryView& view, std::atomic<int>& wrong) {
  while (!stop.load()) {
    for (std::uint64_t i = 0; i < 1000; ++i) {
      const auto id = "child-" + std::to_string(i);
      if (auto ref = view.active_of(id); ref && ref->serial % 1000 != i) ++wrong;
      if (auto info = view.lookup(id); info && info->spec.id != id) ++wrong;
    }
    for (const auto& child : view.list()) wrong += child.instances.size() == 1 ? 0 : 1;
  }
}

TEST_CASE("registry view: readers meet only whole values while the writer replaces, removes and grows") {
  RegistryView view;
  std::atomic<bool> stop{false};
  std::atomic<int> wrong{0};
  std::thread first([&] { read_until(stop, view, wrong); });
  std::thread second([&] { read_until(stop, view, wrong); });
  for (std::uint64_t round = 1; round <= 20; ++round) {
    std::vector<protocol::RegistryChange> changes;
    for (std::uint64_t i = 0; i < 1000; ++i) {
      const auto id = "child-" + std::to_string(i);
      if ((i + round) % 7 == 0) {
        changes.push_back({id, std::nullopt});
      } else {
        changes.push_back(change(id, {instance(kHere, round * 1000 + i)}));
      }
      changes.push_back(
          change("extra-" + std::to_string(round) + "-" + std::to_string(i), {instance(kHere, 1)}));
    }
    view.apply(std::move(changes));
  }
  stop = true;
  first.join();
  second.join();
  CHECK(wrong == 0);
}

struct Tracked {
  explicit Tracked(int& count) : count_(count) {}
  ~Tracked() { ++count_; }
  Tracked(const Tracked&) = delete;
  Tracked& operator=(const Tracked&) = delete;
  int& count_;
};

TEST_CASE("read section: what was unlinked while someone reads is freed after the section ends") {
  int freed = 0;
  Retired<std::unique_ptr<Tracked>> retired;
  {
    const ReadSection reading;
    retired.add(std::make_unique<Tracked>(freed));
    retired.reclaim();
    CHECK(freed == 0);
    CHECK(retired.waiting() == 1);
  }
  retired.reclaim();
  CHECK(freed == 1);
  CHECK(retired.waiting() == 0);
}

TEST_CASE("read section: a reader that came after the unlinking does not hold it") {
  int freed = 0;
  Retired<std::unique_ptr<Tracked>> retired;
  retired.add(std::make_unique<Tracked>(freed));
  end_epoch();
  retired.reclaim();
  CHECK(freed == 1);
  const ReadSection reading;
  retired.add(std::make_unique<Tracked>(freed));
  retired.reclaim();
  CHECK(freed == 1);
}

}  // namespace
}  // namespace processhub::runtime::registry_view_test
