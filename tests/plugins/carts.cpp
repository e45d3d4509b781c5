// An entity for each user, with a view and a topic.
#include <processhub/plugin.hpp>

#include <cstdint>
#include <string>

namespace {

namespace ph = processhub;

// clang-format off
struct Add      { std::int64_t article = 0; PROCESSHUB_FIELDS(article) };
struct Contents { int count = 0; std::int64_t last = 0; std::string buyer{}; PROCESSHUB_FIELDS(count, last, buyer) };
// clang-format on

class Cart : public ph::Worker {
 public:
  static void handlers(ph::Handlers<Cart>& h) { h.on<&Cart::add>().view<&Cart::view>(); }
  Contents& state() { return contents_; }

 private:
  Contents add(const Add& m) {
    contents_ = {contents_.count + 1, m.article, ctx().caller().user};
    ctx().publish("carts." + contents_.buyer, contents_, {.reliable = true});
    return contents_;
  }
  Contents view() const { return contents_; }

  Contents contents_{};
};

void register_plugin(ph::PluginRegistry& registry) { registry.types.entity<Cart>("cart", {.durable = true}); }

}  // namespace

PROCESSHUB_PLUGIN(register_plugin)
