// The verbs that send one message.
#include "core/api/idempotency.hpp"
#include "processhub/topic.hpp"
#include "tools/hubctl/forms/tables.hpp"
#include "tools/hubctl/verbs/verbs.hpp"

namespace processhub::hubctl {

namespace {

const OptionRule kIdempotencyKey{"idempotency-key", "KEY", "a retry with this key has no further effect"};

/// The body travels as the msgpack that the worker will decode.
Result<Question> ask_message(const Command& c) {
  if (const auto good = check_idempotency_key(c.get("idempotency-key")); !good && c.has("idempotency-key"))
    return {ErrorCode::invalid, c.verb + ": --idempotency-key: " + good.error().message};
  auto body = parse_json(c.words.size() > 2 ? c.words[2] : "{}", "the message's JSON");
  if (!body) return body.error();
  Question request{c.verb, {{"id", c.words[0]}, {"message", c.words[1]}, {"body", *body}}};
  if (c.verb == "call") request.args["timeout_ms"] = c.timeout.count();
  return request;
}

Result<Question> ask_call(const Command& c) {
  if (c.has("any") + c.has("node") + c.has("all") > 1)
    return {ErrorCode::invalid, "call: --any, --node and --all exclude each other"};
  if (c.has("idempotency-key") && (c.has("any") || c.has("node") || c.has("all")))
    return {ErrorCode::invalid, "call: --idempotency-key does not go with --any, --node or --all"};
  return ask_message(c);
}

Result<Question> ask_send(const Command& c) {
  const auto after = parse_duration(c.get("after", "0"), std::chrono::hours(24 * 365 * 100));
  if (!after) return {ErrorCode::invalid, "send: --after: " + after.error().message};
  auto request = ask_message(c);
  if (request) request->args["after_ms"] = after->count();
  return request;
}

Result<Question> ask_publish(const Command& c) {
  if (const auto good = check_topic(c.words[0]); !good)
    return {ErrorCode::invalid, "publish: " + good.error().message};
  return ask_message(c);
}

}  // namespace

Verb call_verb() {
  return {{"call",
           "ID MESSAGE [JSON]",
           "sends a message and prints the answer",
           2,
           3,
           {{"any", "", "call the nearest replica, which may be passive"},
            {"node", "NAME", "call the replica on this node"},
            {"all", "", "call every replica and print one line for each"},
            kIdempotencyKey},
           {R"(call till add '{"by": 2}')", "call till get --all"}},
          ask_call,
          show<print_value>};
}

Verb send_verb() {
  return {{"send",
           "ID MESSAGE [JSON]",
           "stores a message that is handled exactly once",
           2,
           3,
           {{"after", "TIME", "delay before the message is handled, such as 90s, 1h or 7d"}, kIdempotencyKey},
           {R"(send counter/bob add '{"by": 2}' --after 1h)"}},
          ask_send,
          show<print_nothing>};
}

Verb publish_verb() {
  return {{"publish",
           "TOPIC MESSAGE [JSON]",
           "publishes a message on a topic",
           2,
           3,
           {{"reliable", "", "also for subscribers that move or change nodes meanwhile"}, kIdempotencyKey},
           {R"(publish sales.tea sale '{"count": 2}' --reliable)"}},
          ask_publish,
          show<print_nothing>};
}

Verb cast_verb() {
  return {{"cast",
           "ID MESSAGE [JSON]",
           "sends a message without waiting for an answer",
           2,
           3,
           {},
           {R"(cast till add '{"by": 2}')"}},
          ask_message,
          show<print_nothing>};
}

}  // namespace processhub::hubctl
