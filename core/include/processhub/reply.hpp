// Reply<R>, with which a handler answers later, and the way of every answer from a handler to the runtime.
#pragma once

#include <memory>
#include <stdexcept>
#include <string_view>
#include <type_traits>
#include <utility>

#include "processhub/detail/answer.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"

namespace processhub {

/// What tells a handler where its answer goes. Implemented by the runtime; users meet it as Reply<R>.
class ReplySink {
 public:
  virtual ~ReplySink() = default;
  virtual void finish(Result<Bytes> answer) = 0;  ///< once; any thread
};

namespace detail {
template <class T>
struct IsResult : std::false_type {};
template <class T>
struct IsResult<Result<T>> : std::true_type {};

inline Error as_answer(Error error) {
  error.answered = true;
  return error;
}

/// What a handler came to, as its caller gets it; `named`: with field names.
template <class R>
Result<Bytes> answer_of(const R& value, bool named) {
  if constexpr (!IsResult<R>::value) {
    return ResultAccess::of(
        [&] { return named ? detail::encode_named_answer(value) : processhub::encode(value); });
  } else if (!value.ok()) {
    return detail::as_answer(value.error());
  } else if constexpr (std::is_void_v<typename R::value_type>) {
    return Bytes("\xc0", 1);  // msgpack nil
  } else {
    return detail::answer_of(*value, named);
  }
}

/// Ends the call `no_reply` when the last copy goes without an answer.
class ReplyHolder {
 public:
  ReplyHolder(std::shared_ptr<ReplySink> sink, bool named) : sink_(std::move(sink)), named_(named) {}
  ReplyHolder(const ReplyHolder&) = delete;
  ReplyHolder& operator=(const ReplyHolder&) = delete;
  ~ReplyHolder() {
    if (sink_) sink_->finish({ErrorCode::no_reply, "the handler dropped its Reply"});
  }
  bool named() const { return named_; }
  /// A copy that lives as long as this holder.
  std::string_view keep(std::string_view body) { return *(body_ = std::make_unique<const Bytes>(body)); }
  std::shared_ptr<ReplySink> release() { return std::move(sink_); }
  void finish(Result<Bytes> answer) {
    if (auto sink = std::exchange(sink_, nullptr)) sink->finish(std::move(answer));
  }

 private:
  std::shared_ptr<ReplySink> sink_;
  std::unique_ptr<const Bytes> body_{};
  bool named_;
};
}  // namespace detail

/// A delayed answer. Copy it into a continuation; the first call answers, later ones do nothing. Use on the
/// worker's turns. A Reply that was moved from throws std::logic_error.
template <class R>
class Reply {
 public:
  using Value = std::conditional_t<std::is_void_v<R>, Result<void>, R>;

  explicit Reply(std::shared_ptr<detail::ReplyHolder> holder) : holder_(std::move(holder)) {}
  void operator()(const Value& value) const { holder().finish(detail::answer_of(value, holder().named())); }
  void operator()() const requires std::is_void_v<R> { (*this)(Result<void>()); }
  void fail(Error error) const { holder().finish(detail::as_answer(std::move(error))); }

 private:
  detail::ReplyHolder& holder() const {
    if (!holder_) throw std::logic_error("processhub: this Reply was moved from");
    return *holder_;
  }
  std::shared_ptr<detail::ReplyHolder> holder_;
};

}  // namespace processhub
