#include "core/protocol/requests/sections.hpp"

#include <doctest/doctest.h>

namespace processhub::protocol::section_rules_test {
namespace {

const ChildSpec kOld{.id = "x", .type = "t", .args = 1};
const ChildSpec kNew{.id = "x", .type = "t", .args = 2};

TEST_CASE("section rules: the child's spec decides, unless a user has started it after a stop") {
  const SpecRecord from_file{.spec = SharedSpec(kOld), .is_static = true};
  const SpecRecord by_hand{.spec = SharedSpec(kOld)};
  const StaticValue of_rival{"x", spec_hash(kNew)};
  const StaticValue stopped{"x", spec_hash(kOld), true};
  CHECK(differs(from_file, kNew, spec_hash(kNew), &of_rival));
  CHECK_FALSE(differs(from_file, kOld, spec_hash(kOld), &of_rival));
  CHECK(differs(by_hand, kNew, spec_hash(kNew), nullptr));
  CHECK_FALSE(differs(by_hand, kNew, spec_hash(kNew), &stopped));
  CHECK(is_revived(from_file, stopped));
  CHECK_FALSE(is_revived(by_hand, stopped));
}

TEST_CASE("sections: each is found by its id") {
  std::vector<ChildSpec> specs;
  for (const char* id : {"c", "a", "d", "b"}) specs.push_back({.id = id, .type = "t", .durable = *id == 'd'});
  const Sections sections(specs);
  for (const auto& spec : specs) CHECK(sections.find(spec.id) == &spec);
  CHECK(sections.find("e") == nullptr);
  CHECK(std::ranges::is_sorted(sections.ids()));
  CHECK(sections.has_durable(sections.hash_at(2)));
  CHECK_FALSE(sections.has_durable(sections.hash_at(0)));
}

}  // namespace
}  // namespace processhub::protocol::section_rules_test
