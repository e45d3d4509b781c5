// A request of HTTP, and what is said to it.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace processhub::http {

using Fields = std::multimap<std::string, std::string>;

/// Empty if there is none of this name.
inline std::string first_of(const Fields& fields, const std::string& name) {
  const auto found = fields.lower_bound(name);
  return found == fields.end() || found->first != name ? std::string() : found->second;
}

struct Request {
  std::string method{};
  std::string path{};
  std::string peer{};   ///< its address, without the port
  Fields headers{};     ///< names in lower case
  Fields parameters{};  ///< of the query, and of a posted form

  bool only_reads() const { return method == "GET" || method == "HEAD"; }
};

enum Status : unsigned {
  kOk = 200,
  kSeeOther = 303,
  kBadRequest = 400,
  kUnauthorized = 401,
  kForbidden = 403,
  kNotFound = 404,
  kNotAllowed = 405,
  kTooLarge = 413,
  kMisdirected = 421,
  kTooMany = 429,
  kFailed = 500,
  kUnavailable = 503
};

struct Response {
  /// Waits for the next piece; nothing at the end.
  using Stream = std::function<std::optional<std::string>()>;

  Status status = kOk;
  std::string type{};
  std::string body{};
  Stream stream{};  ///< instead of a body
  std::vector<std::pair<std::string, std::string>> headers{};

  Response with(std::string name, std::string value) && {
    headers.emplace_back(std::move(name), std::move(value));
    return std::move(*this);
  }
};

inline Response plain(Status status, const std::string& line) {
  return {status, "text/plain; charset=utf-8", line + "\n"};
}

}  // namespace processhub::http
