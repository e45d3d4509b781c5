// The file of bearer tokens: a section for each, with `token` and, as in the file of a key, `rights` and
// `ids`.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/api/rights.hpp"

namespace processhub::gateway {

struct Token {
  std::string name{};
  std::string secret{};
  Rights rights{};
  friend bool operator==(const Token&, const Token&) = default;
};

/// An error names the file and line, and never quotes a secret.
Result<std::vector<Token>> read_tokens(const std::string& path);
/// Takes the same time whichever token matches. Null: none does.
const Token* find_token(const std::vector<Token>& tokens, std::string_view secret);

/// Refuses a file that others than its owner may read. Root's may also be readable by its group.
Result<void> check_secret_file(const std::string& path);

}  // namespace processhub::gateway
