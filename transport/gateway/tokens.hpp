// The file of bearer tokens: a section for each, with `token` and, as in the file of a key, its rights. A
// token with `user_header` belongs to a proxy, which names the user of each request.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/rights.hpp"

namespace processhub::gateway {

struct Token {
  std::string name{};
  std::string secret{};
  Rights rights{};
  std::string written{};  ///< the secret as the file has it, perhaps as a variable
  std::string user_header{};
  std::uint32_t serial = 0;  ///< set by Access; it stays for as long as the token is unchanged

  friend bool operator==(const Token& a, const Token& b) {
    return a.name == b.name && a.secret == b.secret && a.rights == b.rights && a.user_header == b.user_header;
  }
};

/// An error names the file and line, and never quotes a secret. A section without `token` is skipped.
Result<std::vector<Token>> read_tokens(const std::string& path);
/// Removes the tokens that the file no longer has, or has only in comments. It works on a file that
/// read_tokens() refuses. An unreadable or empty file removes none.
std::vector<Token> without_revoked(std::vector<Token> tokens, const std::string& path);
/// Takes the same time whichever token matches. Null: none does.
const Token* find_token(const std::vector<Token>& tokens, std::string_view secret);

/// Refuses a file that others than its owner may read. Root's may also be readable by its group.
Result<void> check_secret_file(const std::string& path);

}  // namespace processhub::gateway
