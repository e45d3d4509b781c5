// HeldOutput: what a durable worker has sent, until the store has the state that caused it. Answers,
// messages, requests and blocking functions wait here, in order. Turns of the worker only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/worker/durable/open_reply.hpp"
#include "core/worker/durable/saves.hpp"
#include "processhub/to.hpp"
#include "processhub/trace.hpp"

namespace processhub::runtime {

/// An argument of a held send, with copies of what it points to.
template <class T>
struct Owned {
  explicit Owned(T given) : value(std::move(given)) {}
  T&& take() { return std::move(value); }
  T value;
};
template <>
struct Owned<std::string_view> {
  explicit Owned(std::string_view given) : text(given) {}
  std::string_view take() const { return text; }
  std::string text;
};
template <>
struct Owned<To> {
  explicit Owned(To given) : to(given), node(given.name()) {}
  To take() const { return to.which() == To::Which::node ? To::node(node) : to; }
  To to;
  std::string node;
};
template <>
struct Owned<CallOptions> {
  explicit Owned(const CallOptions& given) : options(given), to(given.to), key(given.idempotency_key) {}
  const CallOptions& take() {
    options.to = to.take();
    options.idempotency_key = key;
    return options;
  }
  CallOptions options;
  Owned<To> to;
  std::string key;
};

class HeldOutput {
 public:
  explicit HeldOutput(const Saves& saves) : saves_(saves) {}

  /// What the worker sends now has to be held.
  bool must_wait() const;
  void hold(std::function<void()> send) {
    held_.push_back({saves_.due(), Action{std::move(send), present_trace()}});
  }
  /// Answers at once, unless the answer must wait.
  void answer(std::shared_ptr<OpenReply> to, Result<Bytes>&& result);
  /// Sends what the stored revision covers.
  void release();
  void discard() { std::exchange(held_, {}).clear(); }

  std::size_t size() const { return held_.size(); }
  bool has_only_answers() const;
  /// The save under way will release something that is no answer.
  bool awaits_save_with_action() const;

 private:
  struct Action {
    std::function<void()> send{};
    Trace trace{};
  };
  struct Answer {
    std::shared_ptr<OpenReply> to{};
    Result<Bytes> result;
  };
  struct Held {
    std::uint64_t revision = 0;
    std::variant<Action, Answer> what;
    bool is_answer() const { return std::holds_alternative<Answer>(what); }
  };

  const Saves& saves_;
  std::vector<Held> held_{};
};

}  // namespace processhub::runtime
