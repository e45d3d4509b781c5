#include "core/protocol/messaging/held_messages.hpp"

#include <algorithm>
#include <iterator>

#include "core/api/entity_declarations.hpp"

namespace processhub::protocol {

namespace {
constexpr std::size_t kMaxHeld = 200'000;
constexpr std::uint64_t kMaxHeldBytes = 256ULL << 20;
}  // namespace

void HeldMessages::hold(CallRequest&& request, Time until) {
  if (ends_nowhere(request)) return;
  Held held{std::move(request), until};
  if (count_ >= kMaxHeld || (count_ > 0 && bytes_ + held.bytes() > kMaxHeldBytes))
    return ends_.fail(held.request, ErrorCode::overloaded,
                      "too many messages wait for children in transit (200,000, or 256 MiB)");
  ++count_;
  bytes_ += held.bytes();
  auto& waiting = held_[held.request.id];
  const bool is_returned = held.request.hops >= 2 && !entity_type_in(held.request.id).empty();
  (is_returned              ? waiting.returned
   : held.request.hops == 0 ? waiting.fresh
                            : waiting.passed)
      .push_back(std::move(held));
  note_deadlines(waiting);
}

void HeldMessages::let_go(std::uint64_t bytes) {
  --count_;
  bytes_ -= bytes;
}

bool HeldMessages::waits_behind(const CallRequest& request) const {
  const auto held = held_.empty() ? held_.end() : held_.find(request.id);
  if (held == held_.end()) return false;
  return request.hops == 0 || held->second.has_forwarded();
}

/// Some node moves, starts or restarts it, however long that takes.
bool HeldMessages::is_coming(const std::string& id) const {
  const auto* child = registry_.winner(id);
  if (child == nullptr || child->value->failed) return false;
  if (child->is_entity()) return membership_.is_up(child->uid.origin);  // it has no row while it starts
  const auto& entries = child->entries();
  return std::any_of(entries.begin(), entries.end(),
                     [this](const Entry& e) { return e.listed() && membership_.is_up(e.node); });
}

/// A call to a child that nobody will run is told so. Casts have time: somebody may come who can.
bool HeldMessages::ends_nowhere(const CallRequest& request) {
  if (request.token == 0 || request.flush) return false;
  const auto* child = registry_.winner(request.id);
  const auto why = child == nullptr ? std::string() : placement_.facts().why_nowhere(*child);
  if (why.empty()) return false;
  ends_.fail(request, ErrorCode::stopped, "child '" + request.id + "' is not running on any node: " + why);
  return true;
}

/// Ends a call whose deadline has passed. expire() misses a call behind a message with a later deadline.
bool HeldMessages::times_out(const Held& held) {
  if (held.request.token == 0 || held.until > ctx_.now) return false;
  ends_.fail(held.request, ErrorCode::timeout, "child '" + held.request.id + "' did not run in time");
  return true;
}

void HeldMessages::look_again() {
  for (auto& [id, waiting] : held_) {
    const auto* child = registry_.winner(id);
    if (child == nullptr || placement_.facts().why_nowhere(*child).empty()) continue;
    for (auto* line : waiting.lines()) {
      std::erase_if(*line, [&](const Held& held) {
        const bool ends = ends_nowhere(held.request);
        if (ends) let_go(held.bytes());
        return ends;
      });
    }
    note_deadlines(waiting);
    ready_.add(id);
  }
}

void HeldMessages::put_back(std::vector<PostedMessage> messages, const std::string& id, bool removed) {
  left_count_ += messages.size();
  auto& line = held_[id].left;
  if (!line.empty() && !line.front().has_begun && !line.front().end && !removed) {
    // Of the same life, one by one: they came to its worker later. Of what has begun to go on some was posted
    // to the life that ended now, so that comes first.
    auto& before = line.front().messages;
    before.insert(before.end(), std::make_move_iterator(messages.begin()),
                  std::make_move_iterator(messages.end()));
  } else {
    line.push_front({std::move(messages), 0, ctx_.now + kCastPatience, {}});
    if (removed) line.front().end = Error{ErrorCode::stopped, "child '" + id + "' was stopped"};
    earliest_ = std::min(earliest_, line.front().until);
  }
  ready_.add(id);
}

void HeldMessages::tick() {
  earliest_ = kNever;
  for (auto it = held_.begin(); it != held_.end();) {
    expire(it->first, it->second);
    note_deadlines(it->second);
    if (it->second.empty() || registry_.winner(it->first) == nullptr) ready_.add(it->first);
    it = it->second.empty() ? held_.erase(it) : std::next(it);
  }
}

void HeldMessages::expire(const std::string& id, Waiting& waiting) {
  const auto late = [&](Time until) { return until <= ctx_.now; };
  const auto text = [&] { return "child '" + id + "' did not run in time"; };
  for (auto& left : waiting.left) {
    if (!late(left.until)) continue;
    left.until = ctx_.now + kCastPatience;
    if (left.end || is_coming(id)) continue;
    left.end = Error{ErrorCode::timeout, text()};
    ready_.add(id);
  }
  for (auto* line : waiting.lines()) {
    while (!line->empty() && late(line->front().until)) {
      if (line->front().request.token == 0 && is_coming(id)) {
        line->front().until = ctx_.now + kCastPatience;
        break;
      }
      let_go(line->front().bytes());
      const auto expired = std::move(line->front().request);
      line->pop_front();
      ends_.fail(expired, ErrorCode::timeout, text());
    }
  }
}

void HeldMessages::note_deadlines(Waiting& waiting) {
  if (!waiting.left.empty()) earliest_ = std::min(earliest_, waiting.left.front().until);
  for (const auto* line : waiting.lines())
    if (!line->empty()) earliest_ = std::min(earliest_, line->front().until);
}

void HeldMessages::end_all(const Error& error) {
  for (auto& [id, waiting] : held_) {
    for (auto& left : waiting.left) left.end = error;
    auto budget = left_count_;
    const auto all = [](CallRequest&, Time) { return true; };
    pass_on_left(waiting, id, budget, all);
    for (const auto* line : waiting.lines())
      for (const auto& held : *line) ends_.fail(held.request, error.code, error.message);
  }
  held_.clear();
  earliest_ = kNever;
  count_ = bytes_ = 0;
}

}  // namespace processhub::protocol
