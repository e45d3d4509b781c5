#include <algorithm>
#include <processhub/message.hpp>
#include <utility>

#include "core/base/text/strings.hpp"
#include "core/config/forms/text.hpp"
#include "tools/hubctl/forms/json_input.hpp"

namespace processhub::hubctl {

Result<Json> parse_json(std::string_view text, std::string_view what, int levels) {
  if (config::is_json_deeper_than(text, levels))
    return {ErrorCode::invalid,
            std::string(what) + ": expected JSON of at most " + std::to_string(levels) + " levels"};
  try {
    return Json::parse(text);
  } catch (const Json::parse_error& e) {
    return {ErrorCode::invalid, std::string(what) +
                                    ": expected JSON; the text is truncated or invalid at byte " +
                                    std::to_string(e.byte)};
  } catch (const Json::out_of_range&) {
    return {ErrorCode::invalid, std::string(what) + ": expected JSON; a number is out of range"};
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

/// `line` may end within a character, where a piece of the file ends.
std::string problem_of_stray_line(std::string_view line) {
  const auto begin = shortened(line);
  const auto problem = config::text_problem(begin);
  return problem.empty() ? "expected a JSON object in braces, not '" + begin + "'" : std::string(problem);
}

}  // namespace

Error JsonItems::fail(std::size_t line, const std::string& what) const {
  return {ErrorCode::invalid, name() + ":" + std::to_string(line) + ": " + what};
}

/// Until text() has `size` bytes, or all that is left.
Result<void> JsonItems::read_until(std::size_t size) {
  while (text().size() < size && !pass_.has_all) {
    if (pass_.skipped + text().size() > largest_item_)
      return fail(pass_.line, "no JSON object ends within " + std::to_string(largest_item_ >> 20U) + " MiB");
    const auto piece = file_.read();
    if (!piece) return piece.error();
    pass_.has_all = piece->size() < InputFile::kPiece;
    pass_.buffer.erase(0, std::exchange(pass_.at, 0));
    pass_.buffer += pass_.decoder.decode(*piece, pass_.has_all);
  }
  return {};
}

void JsonItems::skip(std::size_t size) {
  pass_.line += lines_in(text().substr(0, size));
  pass_.at += size;
  pass_.skipped += size;
}

Result<void> JsonItems::skip_line() {
  for (;;) {
    skip(first_line(text()).size());
    if (!text().empty() || pass_.has_all) return {};
    if (auto read = read_until(1); !read) return read;
  }
}

Result<void> JsonItems::take_bracket() {
  const bool opens = text().front() == '[';
  if (pass_.list != (opens ? List::none : List::open)) return fail(pass_.line, "unmatched bracket");
  pass_.list = opens ? List::open : List::closed;
  if (opens) pass_.list_line = pass_.line;
  skip(1);
  return {};
}

Result<void> JsonItems::skip_to_item() {
  constexpr std::size_t kEnough = 1'024;  // bytes, to tell what a line is
  for (;;) {
    if (auto read = read_until(kEnough); !read) return read;
    const auto rest = text();
    if (rest.empty() || rest.front() == '{') return {};
    if (const auto blanks = config::blanks_before(rest); blanks > 0) {
      skip(blanks);
    } else if (rest.front() == '[' || rest.front() == ']') {
      if (auto taken = take_bracket(); !taken) return taken;
    } else if (rest.front() == ',') {
      skip(1);
    } else if (is_remark(rest)) {
      if (auto skipped = skip_line(); !skipped) return skipped;
    } else {
      return fail(pass_.line, problem_of_stray_line(first_line(rest)));
    }
  }
}

/// Returns the size of the object at the begin of text().
Result<std::size_t> JsonItems::read_object() {
  for (;;) {
    if (const auto size = size_of_object(text()); size > 0) return size;
    if (pass_.has_all) return fail(pass_.line, "the object that begins here is not closed");
    const auto size = text().size();  // doubling keeps the repeated scans linear
    const auto room = largest_item_ + 1 - std::min(largest_item_, pass_.skipped);
    if (auto read = read_until(std::max(size + 1, std::min(2 * size, room))); !read) return read.error();
  }
}

Result<Json> JsonItems::parse(std::string_view item) const {
  auto value = parse_json(item, name() + ":" + std::to_string(pass_.line), kMostLevelsOfArgs + 1);
  if (value) return value;
  if (auto tidied = parse_json(config::tidied_json(item), name(), kMostLevelsOfArgs + 1); tidied)
    return tidied;
  for (auto line = pass_.line; !item.empty(); ++line) {
    const auto problem = config::text_problem(first_line(item));
    if (!problem.empty()) return fail(line, std::string(problem));
    item.remove_prefix(std::min(first_line(item).size() + 1, item.size()));
  }
  return value;
}

Result<std::optional<JsonItem>> JsonItems::next() {
  if (auto found = skip_to_item(); !found) return found.error();
  if (text().empty()) {
    if (pass_.list == List::open) return fail(pass_.list_line, "the list that begins here is not closed");
    return std::optional<JsonItem>();
  }
  const auto size = read_object();
  if (!size) return size.error();
  auto value = parse(text().substr(0, *size));
  if (!value) return value.error();
  JsonItem item{std::move(*value), name() + ":" + std::to_string(pass_.line)};
  skip(*size);
  pass_.skipped = 0;
  return std::optional(std::move(item));
}

void JsonItems::rewind() {
  file_.rewind();
  pass_ = {};
}

}  // namespace processhub::hubctl
