#include "core/config/forms/ini_file.hpp"

#include <algorithm>
#include <utility>

#include "core/base/text/strings.hpp"
#include "core/config/forms/text.hpp"

namespace processhub::config {
namespace {

constexpr std::size_t kMaxFileSize = 32U << 20;
constexpr std::size_t kLongestName = 1'000;  // of a key or section

bool is_key_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-' ||
         c == '.';
}

bool is_key(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), is_key_character);
}

class Scanner {
 public:
  explicit Scanner(std::string path) { file_.path = std::move(path); }

  Result<IniFile> run(std::string_view text) {
    file_.sections.emplace_back();
    for (std::size_t line = 1; !text.empty(); ++line) {
      const auto end = std::min(text.find('\n'), text.size());
      if (auto ok = take(trimmed(text.substr(0, end)), line); !ok) return ok.error();
      text.remove_prefix(std::min(end + 1, text.size()));
    }
    if (file_.title.line > 0 && is_first()) return no_entry(file_.title.value, file_.title.line);
    return std::move(file_);
  }

 private:
  Error fail(std::size_t line, const std::string& what) const {
    return {ErrorCode::invalid, file_.path + ":" + std::to_string(line) + ": " + what};
  }
  Error no_entry(const std::string& text, std::size_t line) const {
    return fail(line, "expected key = value, not '" + shortened(text) + "'");
  }
  /// Before something is repeated in an error. What may be a comment behind a value can be in any encoding.
  Result<void> check_text(std::string_view text, std::size_t line) const {
    const auto problem = text_problem(text);
    if (!problem.empty()) return fail(line, std::string(problem));
    return {};
  }
  bool is_first() const { return file_.sections.size() == 1 && file_.sections.front().entries.empty(); }

  Result<void> take(std::string_view text, std::size_t line) {
    if (is_silent(text)) return {};
    return text.front() == '[' ? take_section(text, line) : take_entry(text, line);
  }

  Result<void> take_section(std::string_view text, std::size_t line) {
    const auto end = std::min(text.find(']'), text.size());
    if (auto ok = check_text(text.substr(0, end), line); !ok) return ok;
    const auto rest = end == text.size() ? text : trimmed(text.substr(end + 1));
    if (!rest.empty() && rest.front() != '#' && rest.front() != ';')
      return fail(line, "expected [section] on a line of its own, not '" + shortened(text) + "'");
    const auto name = as_seen(trimmed(text.substr(1, end - 1)));
    if (name.size() > kLongestName) return too_long(name, line);
    if (name.empty() || name.find('[') != std::string::npos)
      return fail(line, "expected the name of a section between the brackets, not '" + shortened(name) + "'");
    if (name.find("${") != std::string::npos)
      return fail(line,
                  "[" + name + "]: variables are expanded only in values, not in the name of a section");
    file_.sections.push_back({name, line, {}});
    return {};
  }

  Result<void> too_long(std::string_view name, std::size_t line) {
    return fail(line, "'" + shortened(name) + "' is longer than 1,000 bytes");
  }

  Result<void> take_entry(std::string_view text, std::size_t line) {
    auto entry = entry_of(text);
    if (auto ok = check_text(entry ? entry->key : text, line); !ok) return ok;
    if (!entry) {
      if (!is_first() || file_.title.line > 0) return no_entry(std::string(text), line);
      file_.title = {{}, std::string(text), line};
      return {};
    }
    if (entry->key.size() > kLongestName) return too_long(entry->key, line);
    if (!is_key(entry->key))
      return fail(
          line, "expected a key before the =, not '" + shortened(entry->key) + "' (a comment starts with #)");
    entry->line = line;
    file_.sections.back().entries.push_back(std::move(*entry));
    return {};
  }

  IniFile file_{};
};

}  // namespace

std::string IniFile::where(const IniEntry& entry) const {
  return path + ":" + std::to_string(entry.line) + ": " + entry.key;
}

std::string IniFile::where(const IniSection& section) const {
  return path + ":" + std::to_string(section.line) + ": [" + section.name + "]";
}

std::optional<IniEntry> entry_of(std::string_view line) {
  const auto split = line.find_first_of("=:");
  if (split == std::string_view::npos) return std::nullopt;
  auto key = as_seen(trimmed(line.substr(0, split)));
  auto value = line.substr(split + 1);
  if (line[split] == ':' && !is_key(key)) return std::nullopt;  // a sentence, an address
  if (line[split] == ':' && value.starts_with('=')) value.remove_prefix(1);
  return IniEntry{std::move(key), std::string(trimmed(value)), 0};
}

bool is_silent(std::string_view line) {
  return line.empty() || line.front() == '#' || line.front() == ';' || is_ornament(line);
}

Result<IniFile> scan_ini(const std::string& path, std::string_view text) {
  return Scanner(path).run(decoded(text));
}

Result<IniFile> read_ini(const std::string& path) {
  const auto text = read_text_file(path, kMaxFileSize);
  if (!text) return {ErrorCode::system, path + ": the configuration cannot be read: " + text.error().message};
  return Scanner(path).run(*text);
}

}  // namespace processhub::config
