#include "transport/gateway/tokens.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <map>
#include <ranges>
#include <system_error>

#include "core/base/text/shown_text.hpp"
#include "core/base/text/strings.hpp"
#include "core/config/forms/text.hpp"
#include "core/config/program_options.hpp"
#include "core/config/rights_text.hpp"
#include "transport/http/guard.hpp"

namespace processhub::gateway {

namespace {

constexpr std::size_t kShortestToken = 16;
constexpr const char* kWhichRights =
    "write `rights = call` for an application, or `rights = call, operate` to allow everything";

std::string cure_of_empty_line(std::string_view key) {
  if (key == "rights") return kWhichRights;
  return key == "publish" ? "to allow nothing, remove the line" : "to allow everything, remove the line";
}

/// A colon in the name would make Principal::key_scope() ambiguous.
std::optional<std::string> mistake_in_user_header(std::string_view header, std::string_view token) {
  if (header.empty()) return std::nullopt;
  if (std::ranges::any_of(header,
                          [](unsigned char c) { return std::isalnum(c) == 0 && c != '-' && c != '_'; }))
    return "`user_header` is the name of a header, such as X-Forwarded-User";
  if (lower(header) == "authorization") return "`user_header` cannot be Authorization, which has the token";
  if (token.find(':') == std::string_view::npos) return std::nullopt;
  return "the name of a token with `user_header` cannot have a colon";
}

/// The secret is empty if the section has no line `token`.
Result<Token> token_of(const config::IniFile& file, const config::IniSection& section) {
  const auto settings = config::parse_section(
      file, section, {.single = {"token", "rights", "ids", "messages", "topics", "publish", "user_header"}});
  if (!settings) return settings.error();
  const auto line =
      std::ranges::find(section.entries, "token", [](const auto& entry) { return lower(entry.key); });
  if (line == section.entries.end()) return Token{};
  std::map<std::string, config::Setting> written;
  for (const auto& setting : *settings) written[setting.key] = setting;
  const auto refuse = [&](const std::string& key, const std::string& why) {
    const auto& where = written[key].where;
    return Error{ErrorCode::invalid,
                 (where.empty() ? file.where(section) : where.substr(0, where.rfind(": "))) + ": " + why};
  };
  const auto& secret = written["token"].value;
  if (secret.size() < kShortestToken ||
      std::ranges::any_of(secret, [](unsigned char c) { return c <= ' ' || c > '~'; }))
    return refuse(
        "token",
        "`token` needs at least 16 ASCII characters without spaces; `openssl rand -hex 16` makes one");
  // The parser drops a line whose variable is empty. Here that would grant everything.
  for (const auto& entry : section.entries)
    if (std::ranges::count(*settings, file.where(entry), &config::Setting::where) == 0)
      return {ErrorCode::invalid, file.where(entry) + ": is empty; " + cure_of_empty_line(lower(entry.key))};
  if (written["rights"].value.empty())
    return refuse("rights", std::string("a token needs the line `rights`; ") + kWhichRights);
  const auto& user_header = written["user_header"].value;
  if (const auto why = mistake_in_user_header(user_header, section.name)) return refuse("user_header", *why);
  auto rights =
      config::read_rights({written["rights"].value, written["ids"].value, written["messages"].value,
                           written["topics"].value, !user_header.empty(), written["publish"].value});
  if (!rights) return refuse(rights.error().reason, rights.error().message);
  return Token{section.name, secret, std::move(*rights),
               line->value.substr(0, line->value.find_first_of(" \t")), user_header};
}

}  // namespace

Result<void> check_secret_file(const std::string& path) {
  struct stat info {};
  if (::stat(path.c_str(), &info) != 0)
    return {ErrorCode::invalid, path + " cannot be opened: " + std::generic_category().message(errno)};
  const mode_t allowed = info.st_uid == 0 ? S_IRGRP : 0;
  if ((info.st_mode & (S_IRWXG | S_IRWXO) & ~allowed) == 0) return {};
  return {ErrorCode::invalid,
          path + ": users other than its owner can read or change it; chmod 600 " + shell_word(path)};
}

Result<std::vector<Token>> read_tokens(const std::string& path) {
  if (const auto safe = check_secret_file(path); !safe) return safe.error();
  const auto file = config::read_ini(path);
  const auto needs_sections =
      path + ": expected a section [NAME] for each token, with the line `token = SECRET`";
  if (!file) {  // its error would quote the line
    const auto& text = file.error().message;
    return {ErrorCode::invalid,
            text.substr(0, text.find(": ", path.size())) + needs_sections.substr(path.size())};
  }
  if (file->title.line != 0 || !file->sections.front().entries.empty())
    return {ErrorCode::invalid, needs_sections};
  std::vector<Token> tokens;
  for (const auto& section : std::span(file->sections).subspan(1)) {
    auto token = token_of(*file, section);
    if (!token) return token.error();
    if (token->secret.empty()) continue;
    if (const auto* same = find_token(tokens, token->secret))
      return {ErrorCode::invalid, file->where(section) + ": has the same token as [" + same->name + "]"};
    tokens.push_back(std::move(*token));
  }
  return tokens;
}

std::vector<Token> without_revoked(std::vector<Token> tokens, const std::string& path) {
  constexpr std::size_t kLargest = 32U << 20;  // as for read_ini()
  const auto text = config::read_text_file(path, kLargest);
  if (!text || text->empty()) return tokens;
  std::erase_if(tokens, [&](const Token& token) {
    return std::ranges::none_of(std::views::split(*text, '\n'), [&](const auto& characters) {
      const std::string_view line(characters);
      const auto at = line.find(token.written);
      return at != std::string_view::npos && at <= line.find_first_of("#;");
    });
  });
  return tokens;
}

const Token* find_token(const std::vector<Token>& tokens, std::string_view secret) {
  const Token* found = nullptr;
  for (const auto& token : tokens)
    if (http::same_secret(secret, token.secret)) found = &token;
  return found;
}

}  // namespace processhub::gateway
