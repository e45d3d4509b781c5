#include "core/api/topic_position.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace processhub {

namespace {

constexpr int kIdBase = 36;

void append_id_number(std::string& out, std::uint64_t number) {
  std::array<char, 16> digits{};
  out.append(digits.data(), std::to_chars(digits.begin(), digits.end(), number, kIdBase).ptr);
}

/// `before`: what must precede it.
bool take_id_number(std::string_view& text, std::string_view before, std::uint64_t& number) {
  if (!text.starts_with(before)) return false;
  const auto [end, error] =
      std::from_chars(text.data() + before.size(), text.data() + text.size(), number, kIdBase);
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  return error == std::errc() && number <= INT64_MAX;
}

}  // namespace

bool TopicPosition::has(const TopicMessage& message) const {
  const auto found = nodes.find(key_of(message.publisher));
  return found != nodes.end() && message.order <= Orders(found->second).of(message.reliable);
}

void TopicPosition::advance(const TopicMessage& message) {
  auto& order = nodes[key_of(message.publisher)].of(message.reliable);
  order = std::max(order, message.order);
}

void TopicPosition::merge(const TopicPosition& other) {
  for (const auto& [key, theirs] : other.nodes) {
    auto& own = nodes[key];
    own = {std::max(own.reliable, theirs.reliable), std::max(own.lossy, theirs.lossy)};
  }
}

std::string EventId::str() const {
  if (position.nodes.size() > kMostNodes) return "_";
  std::string out;
  append_id_number(out, issued);
  for (const auto& [key, orders] : position.nodes) {
    append_id_number(out += '_', key);
    append_id_number(out += '.', orders.reliable);
    append_id_number(out += '.', orders.lossy);
  }
  return out;
}

std::optional<EventId> EventId::parse(std::string_view text) {
  EventId id;
  if (!take_id_number(text, "", id.issued)) return std::nullopt;
  while (!text.empty()) {
    std::uint64_t key = 0;
    TopicPosition::Orders orders;
    if (!take_id_number(text, "_", key) || !take_id_number(text, ".", orders.reliable) ||
        !take_id_number(text, ".", orders.lossy) || id.position.nodes.size() == kMostNodes)
      return std::nullopt;
    id.position.nodes[key] = orders;
  }
  return id.position.nodes.empty() ? std::nullopt : std::optional(std::move(id));
}

}  // namespace processhub
