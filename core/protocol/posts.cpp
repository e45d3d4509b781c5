#include "core/protocol/posts.hpp"

namespace processhub::protocol::effect {

void PostMessages::decode() {
  CallView call;
  next_ += read_first(parts_.view().substr(at_), call).size();
  PH_CHECK(next_ > at_);
  front_.serial = runs_[run_].serial;
  front_.child = runs_[run_].child;
  auto& message = front_.message;
  if (message.message != call.message) message.message = call.message;
  if (message.body.size() != call.body.size()) message.body.resize(call.body.size());
  call.body.copy(message.body.data(), call.body.size());
  message.named_reply = call.has(CallView::kNamedReply);
  const bool is_call = call.token != 0;
  message.reply = is_call ? ReplyRef{origin_, call.token} : ReplyRef{};
  message.until = is_call ? call.deadline(now_) : Time{};
  if (message.trace || call.has(CallView::kTraced)) message.trace = call.trace();
  if (message.number || call.has(CallView::kNumbered)) {
    message.number = call.number();
    message.key = nullptr;
    open_envelope(message);
  }
  if (call.extension != extension_) {
    extension_ = call.extension;
    caller_ = call.caller();
  }
  if (message.caller || caller_) message.caller = caller_;
}

PostMessages PostMessages::rest() const {
  PostMessages rest(origin_, now_);
  rest.parts_ = parts_;
  rest.runs_ = runs_;
  rest.run_ = run_;
  rest.at_ = rest.next_ = at_;
  return rest;
}

}  // namespace processhub::protocol::effect
