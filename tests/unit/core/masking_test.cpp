// A masked field is hidden in each of its encodings, and under each of its names.
#include "core/api/masking.hpp"

#include <doctest/doctest.h>

#include "tests/unit/runtime/admin/admin_fixture.hpp"

namespace processhub::runtime::masking_test {

struct Login {
  std::string user = "ada";
  std::string password = "tulip";
  static constexpr Renamed ph_renamed[] = {{.was = "pw", .is = "password"},
                                           {.was = "pass", .is = "password"}};
  PROCESSHUB_FIELDS(user, password)
};
struct OldLogin {
  std::string user = "ada";
  std::string pw = "tulip";
  PROCESSHUB_FIELDS(user, pw)
};

template <class L>
struct Nested {
  static constexpr std::string_view ph_name = "nested";
  L own{};
  std::vector<std::optional<L>> list{L{}, std::nullopt};
  std::map<std::string, std::pair<int, L>> by_name{{"a", {}}};
  std::map<int, std::variant<int, L>> by_number{{1, L{}}};
  static constexpr Renamed ph_renamed[] = {{.was = "mine", .is = "own"}};
  PROCESSHUB_FIELDS(own, list, by_name, by_number)
};

template <class L>
struct Keeper : Worker {
  using Args = Nested<L>;
  explicit Keeper(const Args& /*args*/) {}
  static void handlers(Handlers<Keeper>& h) { h.template on<&Keeper::keep>(); }
  void keep(const Nested<L>& message) { kept = message; }
  Nested<L>& state() { return kept; }
  Nested<L> kept{};
};

WorkerTypes keepers() { return WorkerTypes().add<Keeper<Login>>("new").add<Keeper<OldLogin>>("old"); }

void check_hides_only_the_secret(const Json& shown) {
  const auto text = shown.dump();
  CHECK_MESSAGE((text.find("tulip") == text.npos && text.find("ada") != text.npos), text);
}

TEST_CASE("masking: any name of a field hides it, whichever version has written it in whichever form") {
  const auto types = keepers();
  using processhub::detail::encode_labelled;
  const Nested<Login> now;
  const Nested<OldLogin> before;
  for (const auto& bytes :
       {encode(now), encode_named(now), encode_labelled(now), encode_named(before), encode_labelled(before)})
    for (const auto& json : {json_to_show(bytes).value(), tagged_json_of(bytes)->json})
      for (const auto* name : {"password", "pw", "pass"}) {
        auto state = json, args = json, body = json;
        mask_state(state, {name}, types.find("new").get());
        mask_args(args, {name}, types.find("new").get());
        mask_body(body, {name}, *types.find("new"), "nested");
        for (const auto& shown : {state, args, body}) check_hides_only_the_secret(shown);
      }
}

TEST_CASE("masking: a node with an older class, or with none, hides the copies of a renamed field") {
  const auto types = keepers();
  for (const auto* type : {"old", "absent"})
    for (const auto* name : {"password", "pw"}) {
      auto state = tagged_json_of(encode_named(Nested<Login>()))->json;
      mask_state(state, {name}, types.find(type).get());
      check_hides_only_the_secret(state);
    }
}

TEST_CASE("masking: another field that the class knows stays visible, even with the same value") {
  auto state = json_to_show(encode_named(Nested<Login>{{"same", "same"}})).value();
  mask_state(state, {"password"}, keepers().find("new").get());
  CHECK(state["own"] == Json{{"user", "same"}, {"password", "***"}, {"pw", "***"}, {"pass", "***"}});
}

TEST_CASE("masking: what has no names is hidden entirely, but only while something is masked") {
  auto state = json_of(encode(Login()));
  mask_state(state, {}, nullptr);
  CHECK(state == Json::array({"ada", "tulip"}));
  mask_state(state, {"password"}, nullptr);
  CHECK(state == kMasked);
  auto args = json_of(encode(Login()));
  mask_args(args, {"password"}, nullptr);
  CHECK(args == kMasked);

  admin_test::FakeHub hub;
  hub.hidden = {"password"};
  hub.child.spec.args = Nested<Login>();  // its map has numbers as keys, so lookup would show the bytes
  CHECK(admin_test::ask(hub, "lookup", {{"id", "c1"}}).body.at("spec").at("args") == kMasked);
}

TEST_CASE("masking: a message whose receiver does not exist is masked by the classes that handle it") {
  auto body = json_to_show(encode_named(Nested<OldLogin>())).value();
  mask_body_of_any_class(body, {"password"}, WorkerTypes().add<Keeper<Login>>("new"), "nested");
  check_hides_only_the_secret(body);
  mask_body_of_any_class(body, {"password"}, keepers(), "nested");  // two definitions of the message
  CHECK(body == kMasked);
}

}  // namespace processhub::runtime::masking_test
