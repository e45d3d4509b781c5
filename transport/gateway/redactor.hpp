// Redactor: keeps the text of an exception, which can hold a password, from callers without the right
// `operate`. They get a reference to a log line instead. Any thread.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "core/api/rights.hpp"
#include "core/base/mutex.hpp"
#include "core/runtime/operate/logging.hpp"
#include "processhub/time.hpp"

namespace processhub::gateway {

class Redactor {
 public:
  explicit Redactor(runtime::Logger log) : log_(std::move(log)) {}

  /// `who` is null if the gateway has no tokens.
  Error shown_to(const PrincipalPtr& who, Error error);

 private:
  std::string log_once(const std::string& text);

  const runtime::Logger log_;
  Mutex mutex_{};
  std::map<std::string, std::string> references_ PH_GUARDED_BY(mutex_){};  ///< of recent lines, by text
  Time forget_at_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::gateway
