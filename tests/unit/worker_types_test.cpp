#include <doctest/doctest.h>

#include "processhub/message.hpp"
#include "processhub/worker.hpp"

namespace worker_types_test {

using namespace processhub;

namespace {

struct Add {
  int by = 0;
  PROCESSHUB_FIELDS(by)
};
struct Get {
  PROCESSHUB_FIELDS()
};
struct Total {
  int total = 0;
  PROCESSHUB_FIELDS(total)
};

class Counter : public Worker {
 public:
  using Args = Total;
  static void handlers(Handlers<Counter>& h) { h.on<&Counter::get>(run_inline).on<&Counter::add>(); }
  explicit Counter(Args a) : state_(a) {}
  Total& state() { return state_; }

 private:
  Total add(const Add& m) {
    state_.total += m.by;
    return state_;
  }
  Total get(const Get&) { return state_; }
  Total state_;
};

class Twice : public Worker {
 public:
  static void handlers(Handlers<Twice>& h) { h.on<&Twice::a>().on<&Twice::b>(); }

 private:
  void a(const Get&) {}
  void b(const Get&) {}
};

}  // namespace

TEST_CASE("a registered class is found by its type, its handlers by message name") {
  WorkerTypes types;
  types.add<Counter>("counter");
  CHECK(types.error() == "");
  CHECK(types.names() == std::vector<std::string>{"counter"});
  CHECK(types.find("nothing") == nullptr);
  const auto c = types.find("counter");
  REQUIRE(c);
  REQUIRE(c->find("add"));
  CHECK(c->find("add")->name == "add");
  CHECK_FALSE(c->find("add")->run_inline);
  REQUIRE(c->find("get"));
  CHECK(c->find("get")->run_inline);
  CHECK(c->find("ge") == nullptr);
  CHECK(c->find("zzz") == nullptr);
}

TEST_CASE("a class makes workers from args, and hands their state over") {
  WorkerTypes types;
  types.add<Counter>("counter");
  const auto c = types.find("counter");
  const auto first = c->make(encode(Total{5}));
  c->load(*first, encode(Total{7}));
  CHECK(decode<Total>(c->save(*first)).value().total == 7);
  CHECK(decode<Total>(c->save(*c->make({}))).value().total == 0);
  CHECK_THROWS(c->make("\xc1"));
}

TEST_CASE("the first registration mistake is kept and names what is wrong") {
  WorkerTypes types;
  types.add<Twice>("twice");
  CHECK(types.error() == "worker type 'twice' has two handlers for message 'get'");
  types.add<Counter>("");
  CHECK(types.error() == "worker type 'twice' has two handlers for message 'get'");

  WorkerTypes repeated;
  repeated.add<Counter>("counter").add<Counter>("counter");
  CHECK(repeated.error() == "worker type 'counter' is registered twice");

  WorkerTypes nameless;
  nameless.add<Counter>("");
  CHECK(nameless.error() == "a worker type needs a name");
}

namespace other {
struct Add {
  PROCESSHUB_FIELDS()
};
}  // namespace other

class Watcher : public Worker {};
class Silent : public Worker {
 public:
  static void handlers(Handlers<Silent>&) {}
};
class Other : public Worker {
 public:
  static void handlers(Handlers<Other>& h) { h.on<&Other::add>(); }

 private:
  void add(const other::Add&) {}
};

TEST_CASE("doubts: no handlers(), and two messages of one name") {
  WorkerTypes good;
  good.add<Counter>("counter").add<Counter>("another").add<Silent>("silent");
  CHECK(good.doubts().empty());

  WorkerTypes odd;
  odd.add<Counter>("counter").add<Other>("other").add<Watcher>("watcher");
  CHECK(odd.error().empty());
  const auto doubts = odd.doubts();
  REQUIRE(doubts.size() == 2);
  CHECK(doubts[0] ==
        "worker type 'watcher' has no handlers(), so every message to it is refused; if that is intended, "
        "declare an empty handlers()");
  CHECK(doubts[1].starts_with("message 'add' is both "));
  CHECK(doubts[1].find("other::Add") != std::string::npos);
}

namespace {

struct Limit {
  int most = 1;
  PROCESSHUB_FIELDS(most)
};
struct Payer : processhub::Worker {
  Payer(int& account, int limit) : bank(account), most(limit) {}
  static void handlers(processhub::Handlers<Payer>&) {}
  int& bank;
  int most;
};

}  // namespace

TEST_CASE("worker types: a factory gets the child's args, and may own what cannot be copied") {
  processhub::WorkerTypes types;
  types.add<Payer>("payer", [bank = std::make_unique<int>(7)](const Limit& limit) {
    return std::make_unique<Payer>(*bank, limit.most);
  });
  const auto type = types.find("payer");
  const auto payer = type->make(processhub::encode(Limit{5}));
  CHECK(static_cast<Payer&>(*payer).bank == 7);
  CHECK(static_cast<Payer&>(*payer).most == 5);
  CHECK(static_cast<Payer&>(*type->make({})).most == 1);
  CHECK_FALSE(type->check_args(processhub::encode(std::string("much"))));
  CHECK_FALSE(type->may_defer_moves(*payer));
}

}  // namespace worker_types_test
