// The dependency that workers are given: an HTTP client whose answers come on its own threads.
#pragma once

#include <functional>
#include <memory>
#include <processhub/result.hpp>
#include <string>

namespace devices {

class HttpClient {
 public:
  /// Gets the body of an answer with status 200, or an error.
  using Callback = std::function<void(processhub::Result<std::string>)>;

  virtual ~HttpClient() = default;
  /// Any thread; does not block.
  virtual void get(std::string target, Callback done) = 0;
};

/// A client for one server. Its destructor drops the requests that are still open.
std::unique_ptr<HttpClient> make_http_client(std::string host, std::string port);

}  // namespace devices
