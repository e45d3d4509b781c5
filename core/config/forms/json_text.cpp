#include "core/config/forms/json_text.hpp"

#include <algorithm>

#include "core/base/text/strings.hpp"
#include "core/config/forms/text.hpp"

namespace processhub::config {
namespace {

void drop_last_comma(std::string& out) {
  const auto last = out.find_last_not_of(" \t\n");
  if (last != std::string::npos && out[last] == ',') out.erase(last, 1);
}

}  // namespace

std::string tidied_json(std::string_view text) {
  std::string out;
  Quote open;
  while (!text.empty()) {
    const auto quote = quote_at(text);
    auto size = std::max<std::size_t>(1, utf8_length(text));
    if (open.size > 0 && text.front() == '\\') {
      size = std::min<std::size_t>(2, text.size());
      out += text.substr(0, size);
    } else if (quote.kind == '"' && (open.size == 0 || open == quote)) {
      open = open.size == 0 ? quote : Quote{};
      out += '"';
    } else if (open.size > 0) {
      if (text.front() == '"') out += '\\';  // between typographic quotes it is text
      out += text.substr(0, size);
    } else {
      if (text.front() == '}' || text.front() == ']') drop_last_comma(out);
      out += as_seen(text.substr(0, size));
    }
    text.remove_prefix(size);
  }
  return out;
}

}  // namespace processhub::config
