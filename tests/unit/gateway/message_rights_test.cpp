// Each kind of message, through each entry point, with each right, with and without an idempotency key.
#include "core/api/system_messages.hpp"
#include "processhub/client.hpp"
#include "tests/support/sanitized.hpp"
#include "tests/unit/gateway/gateway_fixture.hpp"
#include "transport/zmq/security/curve_keys.hpp"

namespace processhub::hub_test::message_rights_test {

using namespace gateway_fixture;

/// From the manual: the rights that allow a message with this verb.
std::string rights_for(const std::string& verb, const std::string& message) {
  if (message == "cancel_workflow" && verb != "publish" && verb != "broadcast") return "call operate";
  if (!message.starts_with("ph.")) return "call";
  if (verb != "call") return "";
  if (message == "ph.find") return "query operate";
  return message == "ph.stop" || message == "ph.view" || message == "ph.steps" ? "operate" : "";
}

void check_entry_points(const Port& port, Client& client, const std::string& right,
                        const std::string& message, const std::string& key) {
  INFO(right, " ", message, " ", key);
  const auto is_refused = [&](const std::string& verb) { return !has(rights_for(verb, message), right); };
  const auto was_refused = [](const auto& result) {
    return !result && result.error().code == ErrorCode::refused;
  };
  const auto admin_answer = [&](const std::string& verb, const Json& arguments) {
    return client.ask(verb, bytes_of(arguments), kPatience).get().value().code;
  };
  const auto admin_refuses = [&](const std::string& verb, const Json& arguments) {
    return admin_answer(verb, arguments) == ErrorCode::refused;
  };
  CHECK(was_refused(
            client.call_raw("shop/1", message, {}, {.timeout = kPatience, .idempotency_key = key}, false)
                .get()) == is_refused("call"));
  CHECK(was_refused(
            client.send_raw("shop/2", message, {}, {.timeout = kPatience, .idempotency_key = key}).get()) ==
        is_refused("send"));
  CHECK(was_refused(
            client.publish_confirmed_raw("news", message, {}, {.timeout = kPatience, .idempotency_key = key})
                .get()) == is_refused("publish"));
  for (const auto* verb : {"call", "cast"}) {
    const auto code = admin_answer(verb, {{"id", "shop/1"}, {"message", message}});
    if (message.starts_with("ph."))
      CHECK((code == (right == "call" ? ErrorCode::invalid : ErrorCode::refused)));
    else
      CHECK((code == ErrorCode::refused) == is_refused(verb));
  }
  for (const auto* verb : {"publish", "broadcast"})
    CHECK(admin_refuses(verb, {"news", message, ""}) == is_refused(verb));
  CHECK(admin_refuses("entities", {{"prefix", "shop/"}}) == (right == "subscribe"));
  CHECK(admin_refuses("messages", Json::object()) == (right == "subscribe"));
  if (right == "subscribe") CHECK(client.list().get().value().size() == 1);  // the child, and no entity
  Headers headers{"Authorization: Bearer 0123456789abcdef0123"};
  if (!key.empty()) headers.push_back("Idempotency-Key: " + key);
  for (const auto* verb : {"call", "cast", "send"}) {
    const auto answer = port.ask(std::string("POST /v1/") + verb + "/shop/3/" + message, "{}", headers);
    const bool lacks_right = status_of(answer) == 403 && !has(answer, "key_unsupported");
    CHECK((message.starts_with("ph.") ? has(answer, "reserved") : lacks_right == is_refused(verb)));
  }
}

TEST_CASE("rights: all entry points agree for each kind of message" * doctest::skip(kThreadSanitized)) {
  for (const std::string right : {"read", "subscribe", "call", "query", "operate"}) {
    const TemporaryDirectory nodes;
    const TemporaryDirectory users;
    for (const auto* folder : {&nodes, &users})
      REQUIRE(write_key_pair(*folder / "k", generate_key_pair().value()));
    std::ofstream(users / "k.pub", std::ios::app) << "\nrights = " << right << '\n';
    const auto secure = [&](HubConfig& c) {
      c.listen = "tcp://127.0.0.1:0";
      c.security = {.secret_key_file = nodes / "k.key", .allow_dir = users / ""};
    };
    Port port(secure, "[k]\ntoken = 0123456789abcdef0123\nrights = " + right);
    (void)port.hub->call_raw("shop/0", "get", {}, {.timeout = kPatience}).get();
    REQUIRE(port.hub->lookup("shop/0"));
    auto client = Client::connect({{port.hub->endpoint()},
                                   {.secret_key_file = users / "k.key", .server_key_file = nodes / "k.pub"},
                                   kPatience});
    for (const auto* key : {"", "key"}) {
      for (const auto* message : {"get", "cancel_workflow"})
        check_entry_points(port, client.value(), right, message, key);
      for (const auto& system : kSystemMessages)
        if (system.kind > MessageKind::send && system.kind != MessageKind::publish)  // both wrap a message
          check_entry_points(port, client.value(), right, std::string(system.name), key);
    }
  }
}

}  // namespace processhub::hub_test::message_rights_test
