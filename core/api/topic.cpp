#include "processhub/topic.hpp"

#include "core/api/topic_patterns.hpp"
#include "core/base/text/strings.hpp"
#include "processhub/entity.hpp"

namespace processhub {

namespace {

constexpr std::size_t kLongest = 255;

/// Takes the first token off.
std::string_view take_token(std::string_view& rest) {
  const auto dot = rest.find('.');
  const auto token = rest.substr(0, dot);
  rest = dot == std::string_view::npos ? std::string_view() : rest.substr(dot + 1);
  return token;
}

Result<void> check(std::string_view name, bool wildcards) {
  const auto wrong = [&](const char* why) {
    return Result<void>(ErrorCode::invalid, "topic '" + std::string(name.substr(0, kLongest)) + "' " + why);
  };
  if (name.empty() || name.size() > kLongest) return wrong("is empty or longer than 255 bytes");
  if (name.back() == '.') return wrong("ends with a dot");
  for (auto rest = name; !rest.empty();) {
    const auto token = take_token(rest);
    if (token.empty()) return wrong("has an empty token");
    if (wildcards && (token == "*" || (token == ">" && rest.empty()))) continue;
    if (token.find_first_of("*> \t\r\n") != std::string_view::npos)
      return wrong(wildcards ? "has a wildcard that is not a whole token, or a > that is not the last token"
                             : "has a wildcard or a space");
  }
  return {};
}

}  // namespace

std::string escape_topic_part(std::string_view text) {
  std::string part;
  for (const char c : escape_key(text)) c == '.' ? part += "%2E" : part += c;
  return part;
}

std::string unescape_topic_part(std::string_view part) { return unescape_key(part); }

Result<void> check_topic(std::string_view topic) { return check(topic, false); }

Result<void> check_topic_pattern(std::string_view pattern) { return check(pattern, true); }

Result<void> check_publication(std::string_view topic, std::string_view body) {
  if (body.size() <= kMaxTopicBody) return check_topic(topic);
  return {ErrorCode::invalid,
          "topic '" + shortened(topic) + "': a body of more than 1 MiB cannot be published"};
}

Result<void> check_publication(std::string_view topic, std::string_view message, std::string_view body) {
  constexpr std::size_t kLongestName = 64U << 10;
  if (message.size() <= kLongestName) return check_publication(topic, body);
  return {ErrorCode::invalid,
          "topic '" + shortened(topic) + "': the name of the message is longer than 64 KiB"};
}

bool topic_matches(std::string_view pattern, std::string_view topic) {
  while (!pattern.empty() && !topic.empty()) {
    const auto wanted = take_token(pattern);
    if (wanted == ">") return true;
    const auto token = take_token(topic);
    if (wanted != "*" && wanted != token) return false;
  }
  return pattern.empty() && topic.empty();
}

bool covers_pattern(std::string_view allowed, std::string_view wanted) {
  while (!allowed.empty() && !wanted.empty()) {
    const auto wide = take_token(allowed);
    const auto narrow = take_token(wanted);
    if (wide == ">") return true;
    if (narrow == ">" || (wide != "*" && wide != narrow)) return false;
  }
  return allowed.empty() && wanted.empty();
}

bool patterns_overlap(std::string_view one, std::string_view other) {
  while (!one.empty() && !other.empty()) {
    const auto a = take_token(one);
    const auto b = take_token(other);
    if (a == ">" || b == ">") return true;
    if (a != "*" && b != "*" && a != b) return false;
  }
  return one.empty() && other.empty();
}

}  // namespace processhub
