#include "core/config/forms/written_value.hpp"

#include <algorithm>
#include <cstdlib>

#include "core/base/host_name.hpp"
#include "core/config/forms/text.hpp"
#include "core/config/forms/values.hpp"

namespace processhub::config {
namespace {

bool is_mark(char c) { return c == '#' || c == ';'; }

/// In front of a value a mark belongs to it (`#ff8800`, `;`), unless a blank and more text follow.
bool comment_begins(std::string_view text, std::size_t at) {
  if (!is_mark(text[at])) return false;
  const auto before = text.substr(0, at);
  const auto behind = text.substr(at + 1);
  return at > 0 ? trimmed(before).size() < before.size() : trimmed(behind).size() < behind.size();
}

/// Where a comment begins; the size of `text` if there is none.
Result<std::size_t> end_of_value(std::string_view text) {
  const bool json = text.starts_with('{') || text.starts_with('[');
  const char protects = json ? '"' : quote_at(text).kind;
  Quote open;
  std::size_t hidden = std::string_view::npos;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto quote = quote_at(text.substr(i));
    const bool counts = quote.kind != 0 && quote.kind == protects;
    if (open.size > 0 && protects == '"' && text[i] == '\\') {
      ++i;
    } else if (counts && (open.size == 0 || open.size == quote.size)) {
      open = open.size == 0 ? quote : Quote{};
      hidden = std::string_view::npos;
      i += quote.size - 1;
    } else if (comment_begins(text, i)) {
      if (open.size == 0) return i;
      hidden = i;
    }
  }
  if (hidden == std::string_view::npos) return text.size();
  return {
      ErrorCode::invalid,
      "a quote is not closed before the comment; if the comment is part of the value, quote the whole value"};
}

bool ends_with_quote(std::string_view text, const Quote& like) {
  return text.size() >= like.size && quote_at(text.substr(text.size() - like.size)).kind == like.kind;
}

/// Takes the quotes off that stand around the whole. Others know better what a lone one means.
Result<std::string_view> unquoted(std::string_view text, Reading reading) {
  const auto first = quote_at(text);
  if (first.kind == 0) return text;
  const auto inner = text.substr(first.size);
  const bool closed = ends_with_quote(inner, first);
  if (!closed && reading != Reading::plain) return text;
  const auto value = closed ? inner.substr(0, inner.size() - first.size) : inner;
  bool another = false;
  for (std::size_t i = 0; i < value.size(); ++i) another |= quote_at(value.substr(i)) == first;
  if (closed && !another) return value;
  return {ErrorCode::invalid, "expected quotes around the whole value, and no such quotes within"};
}

bool is_name(std::string_view text) {
  const auto fits = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
  };
  return !text.empty() && (text[0] < '0' || text[0] > '9') && std::all_of(text.begin(), text.end(), fits);
}

/// `text` is what stands between the braces: NAME or NAME:-default.
Result<std::string> variable(std::string_view text) {
  const auto split = std::min(text.find(":-"), text.size());
  const std::string name(text.substr(0, split));
  if (!is_name(name))
    return {ErrorCode::invalid, "expected ${NAME} or ${NAME:-default}; write $${ for a literal ${"};
  const char* value = std::getenv(name.c_str());
  if (value != nullptr && *value != 0) {
    if (text_problem(value).empty()) return std::string(value);
    return {ErrorCode::invalid, "the value of " + name + " is not a single line of UTF-8 text"};
  }
  if (split < text.size()) {
    const auto otherwise = unquoted(text.substr(split + 2), Reading::plain);
    return otherwise ? Result(std::string(*otherwise)) : otherwise.error();
  }
  // Shells have this one without exporting it.
  if (const auto host = name == "HOSTNAME" ? host_name() : std::nullopt) return *host;
  return {ErrorCode::invalid, "the environment variable " + name + " is not set; write ${" + name +
                                  ":-default} for a default, or $${ for a literal ${"};
}

bool is_variable_without_braces(std::string_view text) {
  return text.starts_with('$') && is_name(text.substr(1));
}

Result<std::string> with_variables(std::string_view text) {
  std::string out;
  for (auto at = text.find("${"); at != std::string_view::npos; at = text.find("${")) {
    const bool plain = at > 0 && text[at - 1] == '$';
    out += text.substr(0, plain ? at - 1 : at);
    text.remove_prefix(at + 2);
    if (plain) {
      out += "${";
      continue;
    }
    const auto end = text.find('}');
    if (end == std::string_view::npos)
      return {ErrorCode::invalid, "a ${ without its }; write $${ for a literal ${"};
    const auto value = variable(text.substr(0, end));
    if (!value) return value.error();
    out += *value;
    text.remove_prefix(end + 1);
  }
  return out + std::string(text);
}

}  // namespace

Result<std::string> read_value(std::string_view text, Reading reading) {
  text = trimmed(text);
  const auto end = end_of_value(text);
  if (!end) return end.error();
  text = trimmed(text.substr(0, *end));
  if (const auto problem = text_problem(text); !problem.empty())
    return {ErrorCode::invalid, std::string(problem)};
  if (reading == Reading::to_the_letter) return std::string(text);
  const auto inner = unquoted(text, reading);
  if (!inner) return inner.error();
  if (reading == Reading::unexpanded) return std::string(*inner);
  if (reading == Reading::foreign) {
    if (!is_variable_without_braces(text)) return with_variables(*inner);
    return {ErrorCode::invalid,
            "write ${NAME} for a variable of the environment, or put a literal $NAME in quotes"};
  }
  const auto seen = as_seen(*inner);
  if (!is_variable_without_braces(seen)) return with_variables(seen);
  return expected("${" + seen.substr(1) + "} for a variable of the environment", seen);
}

bool is_quoted(std::string_view text) {
  const auto first = quote_at(text);
  return first.kind != 0 && ends_with_quote(text.substr(first.size), first);
}

std::string written(const std::string& value, Reading reading) {
  std::string text = value;
  if (reading == Reading::plain || reading == Reading::foreign) {
    for (auto at = text.find("${"); at != std::string::npos; at = text.find("${", at + 3))
      text.insert(at, "$");
  }
  for (const auto& form : {text, '"' + text + '"', "'" + text + "'"}) {
    if (const auto read = read_value(form, reading); read && *read == value) return form;
  }
  return text;
}

Result<std::vector<std::string>> words_of(const std::string& text) {
  const bool bracketed = text.starts_with('[') && text.ends_with(']');
  auto rest = std::string_view(text).substr(bracketed ? 1 : 0, text.size() - (bracketed ? 2 : 0));
  std::vector<std::string> words;
  while (!rest.empty()) {
    auto word = rest.substr(0, rest.find_first_of(", \t"));
    rest.remove_prefix(std::min(word.size() + 1, rest.size()));
    if (word.ends_with(';') && !rest.empty()) word.remove_suffix(1);  // a; b
    if (word.empty()) continue;
    const auto inner = unquoted(word, Reading::plain);
    if (!inner || inner->empty() || inner->starts_with('[') || quote_at(*inner).kind != 0)
      return expected("a list such as a, b", text);
    words.emplace_back(*inner);
  }
  if (words.empty()) return expected("a list such as a, b", text);
  return words;
}

}  // namespace processhub::config
