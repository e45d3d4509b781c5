// Workers, messages and hooks in the forms that people give them.
#include "tests/programs/ordinary_code/common.hpp"

namespace classes_test {

struct Sku {
  int number = 0;
  auto operator<=>(const Sku&) const = default;
  PROCESSHUB_FIELDS(number)
};
struct Put {
  using ph_answer = Sku;
  int number = 0;
  PROCESSHUB_FIELDS(number)
};
/// Functions of the program that have the names of the library's.
std::string encode(const Sku&);
std::string encode(const Put&);
std::string encode_named(const Sku&);

struct Stock : ph::Worker {
  static void handlers(ph::Handlers<Stock>& h) { h.on<&Stock::put>(); }
  Sku put(const Put& m) {
    items.update(Sku{m.number}, [](int& count) { ++count; });
    items.update(Sku{m.number}, [](auto& count) { ++count; });
    items.update(Sku{m.number}, [](auto&& count) { ++std::forward<decltype(count)>(count); });
    ctx().finish();  // so the next call loads the table from the store
    return {items.at(Sku{m.number})};
  }
  ph::Table<Sku, int>& state() { return items; }
  ph::Table<Sku, int> items;
};

TEST_CASE("a program's own encode() changes nothing") {
  auto hub = start_hub(ph::WorkerTypes{}.entity<Stock>("stock", {.durable = true}));
  for (const int count : {3, 6, 9}) CHECK(hub.call("stock/1", Put{5}).get()->number == count);
}

struct Greet {
  using ph_answer = std::string;
  PROCESSHUB_FIELDS()
};

struct Base : ph::Worker {
  static void handlers(ph::Handlers<Base>& h) { h.on<&Base::greet>(); }
  virtual ph::Result<std::string> greet(const Greet&) { return "hello"; }
};
struct Polite : Base {
  ph::Result<std::string> greet(const Greet&) override { return "good day"; }
};
struct Greets {
  std::string greet(const Greet&) const { return text; }
  std::string text = long_text();
};
struct Close {
  PROCESSHUB_FIELDS()
};
struct Door : ph::Worker, Greets {
  static void handlers(ph::Handlers<Door>& h) { h.on<&Door::greet>().on<&Door::on_stop>(); }
  void on_stop(const Close&) {}  // a handler may have this name

 private:
  void on_start(ph::StartReason) noexcept override { text += '!'; }
};

TEST_CASE("a worker can inherit its handlers, also from a class that is no Worker") {
  auto hub = start_hub(ph::WorkerTypes{}.entity<Base>("base").entity<Polite>("polite").entity<Door>("door"));
  CHECK(hub.call("base/1", Greet{}).get().value() == "hello");
  CHECK(hub.call("polite/1", Greet{}).get().value() == "good day");
  CHECK(hub.call("door/1", Greet{}).get().value() == long_text() + '!');
  CHECK(hub.call("dor/1", Greet{}).get().error().message ==
        "no child 'dor/1', and no node declares the entity type 'dor'");
}

TEST_CASE("a function that returns a Result can return what converts to its value") {
  CHECK_FALSE([]() -> ph::Result<std::optional<int>> { return std::nullopt; }().value());
  CHECK([]() -> ph::Result<std::unique_ptr<ph::Worker>> { return std::make_unique<Base>(); }().value());
  CHECK_FALSE([]() -> ph::Result<ph::Payload> { return ph::Error::of("no", "never"); }());
  static_assert(!std::is_convertible_v<std::string, ph::Result<std::string_view>>);
}

TEST_CASE("a hook can take its event by value, and be noexcept") {
  std::string seen;
  const ph::HookEvent event = ph::hook::ChildFailed{"c1", long_text()};
  // NOLINTNEXTLINE(performance-unnecessary-value-param): that is the case
  ph::on("a", [&](ph::hook::ChildFailed failed) { seen += failed.id; }).handler(event);
  ph::on("b", [&](const ph::hook::ChildFailed& failed) mutable noexcept {
    seen += failed.id;
  }).handler(event);
  CHECK(seen == "c1c1");
}

struct WebKey {
  std::string kty{}, use{}, user{};
  PROCESSHUB_FIELDS(kty, use, user)
};
struct Deposit {
  static constexpr std::string_view ph_name = "bank.deposit";
  PROCESSHUB_FIELDS()
};
struct OldDeposit : Deposit {
  static constexpr auto ph_name = Deposit::ph_name;
};
template <class T>
struct Wrapped {
  static constexpr const char* ph_name = "wrapped";
  T value{};
  PROCESSHUB_FIELDS(value)
};

TEST_CASE("a field can have any name, and a message can repeat the name of its base on purpose") {
  CHECK(ph::decode<WebKey>(ph::encode(WebKey{"RSA", "sig"})).value().use == "sig");
  CHECK(ph::message_name<OldDeposit>() == "bank.deposit");
  CHECK(ph::message_name<Wrapped<std::map<int, Deposit>>>() == "wrapped");
}

}  // namespace classes_test
