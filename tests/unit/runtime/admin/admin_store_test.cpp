// What an export reads of a store.
#include "core/runtime/admin/admin_store.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <string>

#include "core/protocol/children/stored_spec.hpp"
#include "core/runtime/durable/record.hpp"
#include "core/store/referee.hpp"

namespace processhub::admin_store_test {
namespace {

class StoreInMemory final : public store::Store {
 public:
  void ask(store::Request request, Then then) override { then(referee_.judge(request, {})); }
  std::string id() const override { return "memory"; }
  void close() override {}

  void add(const std::string& child, bool ended) {
    const Uid uid{NodeId::of("a", 1), referee_.rows().size() + 1};
    const Generation first{1, 0, uid.origin};
    const protocol::SharedSpec spec(ChildSpec{.id = child, .type = "till", .durable = true});
    referee_.judge(store::Claim{uid, child, protocol::stored_spec({uid, spec}), first}, {});
    const auto record = std::make_shared<const Bytes>(runtime::encode_record({.state = "1", .ended = ended}));
    REQUIRE(referee_.judge(store::Save{uid, first, 1, record}, {}).outcome == store::Outcome::done);
  }

 private:
  store::Referee referee_{};
};

TEST_CASE("export: children that have ended are left out, wherever they stand in its pages") {
  const std::string ids = "abcdef";
  for (unsigned ended = 0; ended < 1U << ids.size(); ++ended) {
    CAPTURE(ended);
    StoreInMemory store;
    std::string living;
    for (std::size_t i = 0; i < ids.size(); ++i) {
      const bool ends = (ended >> i & 1U) != 0;
      store.add({ids[i]}, ends);
      if (!ends) living += ids[i];
    }
    std::string exported;
    std::string after;
    for (bool more = true; more;) {
      runtime::Json page;
      runtime::read_records(&store, after, 2,
                            [&](const auto& answer) { page = runtime::json_of(answer.body); });
      more = page.at("more");
      REQUIRE((!more || !page.at("children").empty()));
      for (const auto& child : page.at("children")) {
        after = child.at("id");
        exported += after;
      }
    }
    CHECK(exported == living);
  }
}

}  // namespace
}  // namespace processhub::admin_store_test
