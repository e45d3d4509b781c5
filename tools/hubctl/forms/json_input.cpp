#include <algorithm>
#include <iostream>
#include <iterator>
#include <processhub/message.hpp>
#include <utility>

#include "core/config/forms/text.hpp"
#include "tools/hubctl/forms/json_input.hpp"

namespace processhub::hubctl {

Result<Json> parse_json(std::string_view text, std::string_view what, int levels) {
  bool too_deep = false;
  // Parsing keeps its own stack, but everything after it recurses.
  const auto limit_depth = [&](int depth, Json::parse_event_t event, Json&) {
    const bool opens =
        event == Json::parse_event_t::array_start || event == Json::parse_event_t::object_start;
    too_deep = too_deep || (opens && depth >= levels);
    return !too_deep;
  };
  try {
    auto value = Json::parse(text, limit_depth);
    if (too_deep)
      return {ErrorCode::invalid,
              std::string(what) + ": expected JSON of at most " + std::to_string(levels) + " levels"};
    return value;
  } catch (const Json::parse_error& e) {
    return {ErrorCode::invalid, std::string(what) +
                                    ": expected JSON; the text is truncated or invalid at byte " +
                                    std::to_string(e.byte)};
  }
}

Json call_failure(const Error& error) {
  const auto said = delivered(error);
  const auto* word = said == Delivered::no ? "no" : said == Delivered::yes ? "yes" : "unknown";
  Json failure = {{"code", to_string(error.code)}, {"error", error.message}, {"delivered", word}};
  if (!error.reason.empty()) failure["reason"] = error.reason;
  return failure;
}

std::string to_line(const Json& value) { return json_line(value); }

std::string to_text(const Json& value) { return value.dump(2, ' ', false, Json::error_handler_t::replace); }

namespace {

/// The size of the object at the begin of `text`; 0 if it does not end.
std::size_t size_of_object(std::string_view text) {
  int depth = 0;
  bool in_string = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '"' || c == '\n') in_string = c == '"' && !in_string;  // no string goes over the end of a line
    if (in_string && c == '\\') ++i;
    if (in_string) continue;
    if (c == '{') ++depth;
    if (c == '}' && --depth == 0) return i + 1;
  }
  return 0;
}

std::size_t lines_in(std::string_view text) {
  return static_cast<std::size_t>(std::count(text.begin(), text.end(), '\n'));
}

std::string_view first_line(std::string_view text) { return text.substr(0, text.find('\n')); }

bool is_remark(std::string_view text) {
  return text.starts_with('#') || text.starts_with("//") || config::is_ornament(first_line(text));
}

}  // namespace

Error JsonItems::fail(std::size_t line, const std::string& what) const {
  return {ErrorCode::invalid, name_ + ":" + std::to_string(line) + ": " + what};
}

void JsonItems::skip(std::size_t size) {
  line_ += lines_in(text_.substr(0, size));
  text_.remove_prefix(size);
}

Result<void> JsonItems::take_bracket() {
  const bool opens = text_.front() == '[';
  if (list_ != (opens ? List::none : List::open)) return fail(line_, "unmatched bracket");
  list_ = opens ? List::open : List::closed;
  if (opens) list_line_ = line_;
  skip(1);
  return {};
}

Result<void> JsonItems::skip_to_item() {
  for (;;) {
    skip(config::blanks_before(text_));
    if (text_.empty() || text_.front() == '{') return {};
    if (text_.front() == '[' || text_.front() == ']') {
      if (auto taken = take_bracket(); !taken) return taken;
    } else if (text_.front() == ',') {
      skip(1);
    } else if (is_remark(text_)) {
      skip(first_line(text_).size());
    } else {
      const auto problem = config::text_problem(first_line(text_));
      if (!problem.empty()) return fail(line_, std::string(problem));
      return fail(line_, "expected a JSON object in braces, not '" + std::string(first_line(text_)) + "'");
    }
  }
}

Result<Json> JsonItems::parse(std::string_view item) const {
  auto value = parse_json(item, name_ + ":" + std::to_string(line_), kMostLevelsOfArgs + 1);
  if (value) return value;
  if (auto tidied = parse_json(config::tidied_json(item), name_, kMostLevelsOfArgs + 1); tidied)
    return tidied;
  for (auto line = line_; !item.empty(); ++line) {
    const auto problem = config::text_problem(first_line(item));
    if (!problem.empty()) return fail(line, std::string(problem));
    item.remove_prefix(std::min(first_line(item).size() + 1, item.size()));
  }
  return value;
}

Result<std::optional<JsonItem>> JsonItems::next() {
  if (auto found = skip_to_item(); !found) return found.error();
  if (text_.empty()) {
    if (list_ == List::open) return fail(list_line_, "the list that begins here is not closed");
    return std::optional<JsonItem>();
  }
  const auto size = size_of_object(text_);
  if (size == 0) return fail(line_, "the object that begins here is not closed");
  auto value = parse(text_.substr(0, size));
  if (!value) return value.error();
  JsonItem item{std::move(*value), name_ + ":" + std::to_string(line_)};
  skip(size);
  return std::optional(std::move(item));
}

Result<std::string> read_all(const std::string& path) {
  constexpr std::size_t kLargestFile = 4ULL << 30;
  if (path == "-") return config::decoded(std::string(std::istreambuf_iterator<char>(std::cin), {}));
  auto text = config::read_text_file(path, kLargestFile);
  if (!text) return {ErrorCode::invalid, "cannot read " + path + ": " + text.error().message};
  return text;
}

}  // namespace processhub::hubctl
