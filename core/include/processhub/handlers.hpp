// Handlers<W>: which member function of a worker class takes which message. Declared once per class.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "processhub/detail/contents.hpp"
#include "processhub/detail/shape.hpp"
#include "processhub/task.hpp"
#include "processhub/worker_context.hpp"

namespace processhub {

/// One message on its way into a handler. `take_reply` moves the duty to answer to the handler.
struct Delivery {
  std::string_view message{};
  std::string_view body{};
  bool named_reply = false;            ///< the caller wants field names in the answer
  std::shared_ptr<ReplySink> reply{};  ///< null for a cast
  std::optional<Error> refused{};  ///< without a reply: the payload does not fit, or the error is `answered`
  bool outcome_only = false;       ///< the reply ignores the value of an answer
};

using HandlerFn = void (*)(Worker& worker, Delivery& delivery);

struct HandlerEntry {
  std::string name{};
  HandlerFn invoke = nullptr;
  bool run_inline = false;
  std::string_view type{};  ///< of the message, with its namespaces; empty: not known
  bool reads = false;       ///< it is const: it changes nothing
  bool is_coroutine = false;
  Result<void> (*check)(std::string_view body) = nullptr;  ///< whether the body fits; null: not known
  bool answers_later = false;                              ///< it is a coroutine, or takes a Reply
  bool exclusive = false;                                  ///< other messages wait until it has answered
  detail::ShapeOf message_shape = nullptr;                 ///< null: not known
  detail::ShapeOf answer_shape = nullptr;
  Bytes schemas{};  ///< of a handler in another language: its JSON schemas, as the host has sent them
  bool transactional = false;
  bool reentrant = false;    ///< it is not exclusive, whatever its class or entity type says
  bool never_fails = false;  ///< it cannot answer with an error that has to be undone
  /// Its errors change nothing, and it may get a message twice. A call that it keeps follows the entity.
  bool of_workflow = false;
};

/// How a worker class makes its view.
struct ViewEntry {
  /// The view as msgpack with the names of its fields; empty: this worker has no row. Null: the class has no
  /// view.
  Bytes (*encode)(Worker&) = nullptr;
  detail::ShapeOf shape = nullptr;         ///< null: not known
  Bytes schema{};                          ///< of a class in another language: its JSON schema, as msgpack
  detail::ShapeOf stored_shape = nullptr;  ///< if set, it says instead of `shape` which rows are outdated
};

/// Marks a handler that may run on the thread where the message arrives; it must return within a millisecond.
struct InlineHandler {};
inline constexpr InlineHandler run_inline{};

/// Marks a handler during which the worker takes no other message, until the handler has answered.
struct ExclusiveHandler {};
inline constexpr ExclusiveHandler exclusive{};
/// Marks a handler of a durable worker that takes effect as a whole or not at all. Nothing else runs and
/// nothing is saved until it has answered. An exception, a returned error or the death of its node undoes it.
struct TransactionalHandler {};
inline constexpr TransactionalHandler transactional{};
/// Marks a handler during which other messages run, although its class is exclusive or transactional.
struct ReentrantHandler {};
inline constexpr ReentrantHandler reentrant{};

namespace detail {
/// The mark of a handler, or none.
struct HandlerMark {
  HandlerMark() = default;
  HandlerMark(InlineHandler) : run_inline(true) {}            // NOLINT(google-explicit-constructor)
  HandlerMark(ExclusiveHandler) : exclusive(true) {}          // NOLINT(google-explicit-constructor)
  HandlerMark(TransactionalHandler) : transactional(true) {}  // NOLINT(google-explicit-constructor)
  HandlerMark(ReentrantHandler) : reentrant(true) {}          // NOLINT(google-explicit-constructor)
  bool run_inline = false;
  bool exclusive = false;
  bool transactional = false;
  bool reentrant = false;
};

/// The result of a cast is not encoded.
template <class R>
void answer(Delivery& d, const R& result) {
  if constexpr (IsResult<R>::value)
    if (!result.ok() && !d.reply) d.refused = detail::as_answer(result.error());
  if (!d.reply) return;
  d.reply->finish(detail::answer_of(result, d.named_reply));
  d.reply = nullptr;
}

/// Whether the bytes are a T.
template <class T>
Result<void> check_as(std::string_view bytes) {
  const auto value = processhub::decode<T>(bytes);
  return value.ok() ? Result<void>() : value.error();
}

inline void refuse(Delivery& d, const Error& why) {
  if (const auto sink = std::exchange(d.reply, nullptr)) return sink->finish(why);
  d.refused = why;
}

enum class HandlerKind : unsigned char { returning, replying, coroutine };

/// Answers with what the handler returns.
template <class W, class R, class Param, auto Method>
struct ReturningHandler {
  using Message = std::remove_cvref_t<Param>;
  using Answer = R;
  static constexpr HandlerKind kKind = HandlerKind::returning;
  static void invoke(Worker& worker, Delivery& d) {
    auto message = processhub::decode<Message>(d.body);
    if (!message) return detail::refuse(d, message.error());
    auto& self = static_cast<W&>(worker);
    if constexpr (std::is_void_v<R>) {
      (self.*Method)(std::forward<Param>(*message));
      answer(d, Result<void>());
    } else {
      detail::answer(d, (self.*Method)(std::forward<Param>(*message)));
    }
  }
};

/// For a handler that may outlive its turn. The holder keeps the body if the message can point into it, and
/// takes over the duty to answer if the body fits.
template <class M>
Result<M> decode_for_later(Delivery& d, std::shared_ptr<ReplyHolder>& holder) {
  holder = std::make_shared<ReplyHolder>(std::exchange(d.reply, nullptr), d.named_reply);
  auto message = processhub::decode<M>(borrows_bytes<M, true>() ? holder->keep(d.body) : d.body);
  if (message) return message;
  d.reply = holder->release();
  detail::refuse(d, message.error());
  return message;
}

/// The handler answers itself, later.
template <class W, class R, class Param, auto Method>
struct ReplyingHandler {
  using Message = std::remove_cvref_t<Param>;
  using Answer = R;
  static constexpr HandlerKind kKind = HandlerKind::replying;
  static void invoke(Worker& worker, Delivery& d) {
    std::shared_ptr<ReplyHolder> holder;
    auto message = detail::decode_for_later<Message>(d, holder);
    if (!message) return;
    (static_cast<W&>(worker).*Method)(std::forward<Param>(*message), Reply<R>(std::move(holder)));
  }
};

/// Runs the handler's coroutine to its end, then answers. The message lives here as long as that takes.
template <class R, class Param, auto Method, class W, class M>
RootTask answer_with_task(TaskSet&, W& self, M message, std::shared_ptr<ReplyHolder> holder) {
  if constexpr (std::is_void_v<R>) {
    co_await (self.*Method)(std::forward<Param>(message));
    holder->finish(answer_of(Result<void>(), holder->named()));
  } else {
    const auto result = co_await (self.*Method)(std::forward<Param>(message));
    holder->finish(detail::answer_of(result, holder->named()));
  }
}

/// The handler is a coroutine.
template <class W, class R, class Param, auto Method>
struct TaskHandler {
  using Message = std::remove_cvref_t<Param>;
  using Answer = R;
  static constexpr HandlerKind kKind = HandlerKind::coroutine;
  static void invoke(Worker& worker, Delivery& d) {
    std::shared_ptr<ReplyHolder> holder;
    auto message = detail::decode_for_later<Message>(d, holder);
    if (!message) return;
    auto& self = static_cast<W&>(worker);
    detail::answer_with_task<R, Param, Method>(TaskAccess::tasks_of(worker), self, std::move(*message),
                                               std::move(holder))
        .place->handle.resume();
  }
};

/// The handler for a signature; no `Handler`: it is none.
template <class W, auto Method, class R, class... Param>
struct HandlerFor {};
template <class W, auto Method, class R, class Param>
struct HandlerFor<W, Method, R, Param> {
  using Handler = ReturningHandler<W, R, Param, Method>;
};
template <class W, auto Method, class R, class Param>
struct HandlerFor<W, Method, Task<R>, Param> {
  using Handler = TaskHandler<W, R, Param, Method>;
};
template <class W, auto Method, class R, class Param>
struct HandlerFor<W, Method, void, Param, Reply<R>> {
  using Handler = ReplyingHandler<W, R, Param, Method>;
};
template <class W, auto Method, class R, class Param>
struct HandlerFor<W, Method, void, Param, const Reply<R>&> : HandlerFor<W, Method, void, Param, Reply<R>> {};

/// The class that a worker is cast to for a handler of `Class`, which may be a base that is no Worker.
template <class W, class Class>
using Receiver = std::conditional_t<std::is_base_of_v<Worker, Class>, Class, W>;

template <class W, class F, auto Method>
struct SignatureOf {};
template <class W, class Class, class R, class... Param, bool kNoexcept, auto Method>
struct SignatureOf<W, R (Class::*)(Param...) noexcept(kNoexcept), Method>
    : HandlerFor<Receiver<W, Class>, Method, R, Param...> {
  static constexpr bool kConst = false;
};
template <class W, class Class, class R, class... Param, bool kNoexcept, auto Method>
struct SignatureOf<W, R (Class::*)(Param...) const noexcept(kNoexcept), Method>
    : HandlerFor<Receiver<W, Class>, Method, R, Param...> {
  static constexpr bool kConst = true;
};

/// The handlers of a base class may belong to the derived class that its factory makes.
template <class W, class Class, class Function>
constexpr bool may_be_member(Function Class::*) {
  return std::is_base_of_v<Class, W> || std::is_base_of_v<W, Class>;
}

/// True also if the message declares no answer.
template <class Handler>
constexpr bool answers_as_declared() {
  using Message = typename Handler::Message;
  if constexpr (requires { typename DeclaredAnswer<Message>::Type; })
    return std::is_same_v<typename ValueOf<std::remove_cvref_t<typename Handler::Answer>>::Type,
                          AnswerTo<DeducedAnswer, Message>>;
  else
    return true;
}

/// Accepts any member function. For the name of several, no type is deduced, and the default gives the error.
struct SingleFunction {
  struct Overloaded {};
  template <class F>
  struct Check {
    static_assert(!std::is_same_v<F, Overloaded>,
                  "a handler is overloaded: give each handler a name of its own");
  };
  template <class F = Overloaded, auto = sizeof(Check<F>)>
  constexpr SingleFunction(F) {}  // NOLINT(google-explicit-constructor): it is a template argument
};

template <class V>
struct ViewIn {
  using Type = V;
  static Bytes encode(const V& view) { return processhub::encode_named(view); }
};
template <class V>
struct ViewIn<std::optional<V>> {
  using Type = V;
  static Bytes encode(const std::optional<V>& view) {
    return view ? processhub::encode_named(*view) : Bytes();
  }
};

template <class W, class Returned, auto Method>
Bytes encode_view(Worker& worker) {
  return ViewIn<Returned>::encode((static_cast<const W&>(worker).*Method)());
}

template <class W, auto Method>
void invoke_raw(Worker& worker, Delivery& d) {
  Result<Bytes> result = (static_cast<W&>(worker).*Method)(d.message, d.body);
  if (!result) result = as_answer(result.error());
  if (auto sink = std::exchange(d.reply, nullptr)) return sink->finish(std::move(result));
  if (!result) d.refused = result.error();
}
}  // namespace detail

/// The handler table of a worker class, built once when the class is registered.
template <class W>
class Handlers {
 public:
  /// `R f(const M&)`, `void f(const M&, Reply<R>)` or a coroutine `Task<R> f(const M&)`, whose message lives
  /// until it ends. R may be void or a Result, M may be taken by value, and f may be const or noexcept.
  /// `mark`: run_inline, exclusive, transactional or reentrant.
  template <auto Method>
  Handlers& on(detail::HandlerMark mark = {}) {
    using Signature = detail::SignatureOf<W, decltype(Method), Method>;
    constexpr bool is_handler = requires { typename Signature::Handler; };
    static_assert(is_handler,
                  "a handler is R f(const M&), Result<R> f(const M&), void f(const M&), void f(const M&, "
                  "Reply<R>) or a coroutine Task<R> f(const M&)");
    if constexpr (is_handler) {
      constexpr bool is_member = detail::may_be_member<W>(Method);
      static_assert(is_member, "this handler is a member of another class than that of its Handlers");
      if constexpr (is_member) add<typename Signature::Handler>(mark, Signature::kConst);
    }
    return *this;
  }
  /// Never called: it only names the mistake of an overloaded handler.
  template <detail::SingleFunction Method, class Never = void,
            std::enable_if_t<!std::is_void_v<Never>, int> = 0>
  void on(detail::HandlerMark = {});
  /// Makes every handler of the class exclusive, whether it is registered before or after, unless it is
  /// reentrant.
  Handlers& all(ExclusiveHandler) {
    all_exclusive_ = true;
    for (auto& entry : entries) apply_class_marks(entry);
    return *this;
  }
  /// The same for transactional. A const handler that does not wait stays a read.
  Handlers& all(TransactionalHandler) {
    all_transactional_ = true;
    return all(exclusive);
  }
  /// `Result<Bytes> f(std::string_view message, std::string_view body)`: everything no other handler takes.
  template <auto Method>
  Handlers& on_raw() {
    raw_ = &detail::invoke_raw<W, Method>;
    return *this;
  }

  /// `V f() const` or `std::optional<V> f() const`, where V has PROCESSHUB_FIELDS: the row that a durable
  /// worker saves with its state, for find() and SQL. It must depend on nothing but the state and the id.
  template <auto Method>
  Handlers& view() {
    constexpr bool is_const = std::is_invocable_v<decltype(Method), const W&>;
    static_assert(is_const, "a view is V f() const or std::optional<V> f() const");
    if constexpr (is_const) {
      using Returned = std::remove_cvref_t<std::invoke_result_t<decltype(Method), const W&>>;
      using View = typename detail::ViewIn<Returned>::Type;
      static_assert(detail::HasFields<View>, "a view is a struct with PROCESSHUB_FIELDS");
      view_ = {&detail::encode_view<W, Returned, Method>, &detail::shape_of<View>};
    }
    return *this;
  }

  std::vector<HandlerEntry> entries{};
  HandlerFn raw() const { return raw_; }

 private:
  friend class WorkerTypes;

  template <class Handler>
  void add(detail::HandlerMark mark, bool is_const) {
    using Message = typename Handler::Message;
    using Answer = typename detail::ValueOf<std::remove_cvref_t<typename Handler::Answer>>::Type;
    using enum detail::HandlerKind;
    static_assert(detail::answers_as_declared<Handler>(),
                  "a handler answers with another type than the ph_answer of its message");
    entries.push_back({std::string(message_name<Message>()),
                       &Handler::invoke,
                       mark.run_inline,
                       detail::full_type_name<Message>(),
                       is_const && Handler::kKind == returning && !mark.transactional,
                       Handler::kKind == coroutine,
                       &detail::check_as<Message>,
                       Handler::kKind != returning,
                       mark.exclusive || mark.transactional,
                       &detail::shape_of<Message>,
                       &detail::shape_of<Answer>,
                       {},
                       mark.transactional,
                       mark.reentrant,
                       Handler::kKind != replying &&
                           !detail::IsResult<std::remove_cvref_t<typename Handler::Answer>>::value});
    apply_class_marks(entries.back());
  }
  void apply_class_marks(HandlerEntry& entry) const {
    if (entry.reentrant) return;
    entry.exclusive = entry.exclusive || all_exclusive_;
    entry.transactional = entry.transactional || (all_transactional_ && !entry.reads);
  }

  HandlerFn raw_ = nullptr;
  ViewEntry view_{};
  bool all_transactional_ = false;
  bool all_exclusive_ = false;
};

}  // namespace processhub
