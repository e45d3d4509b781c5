#include "core/protocol/registry/standing.hpp"

#include <doctest/doctest.h>

#include <set>
#include <vector>

#include "core/protocol/registry/registry.hpp"

namespace standing_test {

using namespace processhub;
using namespace processhub::protocol;

namespace {

const NodeId kA = NodeId::of("a", 1);
const NodeId kB = NodeId::of("b", 2);

struct Nobody : Registry::Listener {
  void on_child_changed(Child&) override {}
};

TableRow row(const Uid& uid, std::uint64_t serial) {
  return {uid, 1, 0, Role::active, InstanceState::running, serial};
}

}  // namespace

TEST_CASE("children that stand alike share what is known of that, and each keeps its own worker") {
  Nobody nobody;
  auto pool = std::make_shared<StandingPool>();
  Registry registry(nobody, kB, pool);
  for (std::uint64_t n = 1; n <= 100; ++n) registry.put_row(kA, row({kA, n}, 1000 + n), n);
  CHECK(pool->size() == 1);
  for (std::uint64_t n = 1; n <= 100; ++n) {
    const auto& child = *registry.find({kA, n});
    CHECK(child.worker(child.entries()[0]) == WorkerRef{kA, 1000 + n});
    CHECK(registry.row(kA, child.uid).serial == 1000 + n);
  }
}

TEST_CASE("a child that two nodes have keeps both workers, and its own again when one is left") {
  Nobody nobody;
  auto pool = std::make_shared<StandingPool>();
  Registry registry(nobody, kB, pool);
  const Uid uid{kA, 1};
  registry.put_row(kA, row(uid, 7), 1);
  registry.put_row(kB, row(uid, 9), 1);
  const auto& child = *registry.find(uid);
  CHECK(child.worker(*child.entry_of(kA)) == WorkerRef{kA, 7});
  CHECK(child.worker(*child.entry_of(kB)) == WorkerRef{kB, 9});
  registry.drop_table(kA);
  CHECK(child.worker(*child.entry_of(kB)) == WorkerRef{kB, 9});
  registry.drop_table(kB);
  CHECK(registry.find(uid) == nullptr);
  CHECK(pool->size() == 0);  // nobody stands like that any more
}

TEST_CASE("an epoch that was heard of outlives rows and owners, and never falls") {
  Nobody nobody;
  Registry registry(nobody, kB);
  const Uid uid{kA, 1};
  registry.put_row(kA, row(uid, 7), 1);
  auto& child = *registry.find(uid);
  registry.note_epoch(child, 5);
  registry.note_epoch(child, 3);
  registry.set_owners(child, {kB, kA});
  CHECK(child.highest_epoch() == 5);
  CHECK(child.owners().size() == 2);
  CHECK(child.owners()[0] == kB);
}

TEST_CASE("standings have different hashes, whichever of their numbers count up together") {
  constexpr std::uint32_t kCount = 2'000;
  for (unsigned counting = 1; counting < 16; ++counting) {
    for (const std::uint32_t lag : {0U, 1U}) {
      std::set<std::uint64_t> hashes;
      for (std::uint32_t n = 1; n <= kCount; ++n) {
        const auto field = [&](unsigned bit) { return (counting >> bit & 1U) != 0 ? n : 1U; };
        hashes.insert(Standing{{Entry{kA, field(0), field(1), field(2)}}, {kA}, field(3) - lag}.hash());
      }
      CHECK_MESSAGE(hashes.size() == kCount, "fields ", counting, ", lag ", lag);
    }
  }
}

}  // namespace standing_test
