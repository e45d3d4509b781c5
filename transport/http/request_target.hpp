// RequestTarget: the path of an HTTP request, decoded with its length. libmicrohttpd passes the
// decoded path as a C string, which ends at the first %00. Inline, so that only its users need that library.
#pragma once

#include <string>
#include <string_view>

#include "transport/http/microhttpd.hpp"

namespace processhub::http {

inline constexpr const char* kZeroByteRefusal =
    "the path and the parameters must not contain a zero byte (%00)";

/// Since 1.0 the library closes a connection whose request line has a zero byte that is not encoded.
inline bool passes_raw_zero_bytes() { return mhd().MHD_get_version()[0] == '0'; }

class RequestTarget {
 public:
  /// `raw`: as MHD_OPTION_URI_LOG_CALLBACK gets it, before the library decodes it in place.
  explicit RequestTarget(std::string_view raw)
      : raw_end_(raw.data() + raw.size()), has_encoded_zero_(raw.find("%00") != raw.npos) {
    const auto path = raw.substr(0, raw.find('?'));
    const auto split = path.rfind('/') + 1;
    path_.reserve(path.size());
    append_decoded(path.substr(0, split));
    last_segment_ = path_.size();
    append_decoded(path.substr(split));
  }

  std::string_view path() const { return path_; }
  /// What follows the last slash that was not encoded.
  std::string_view last_segment() const { return path().substr(last_segment_); }

  /// `version`: as the request handler gets it. A raw zero byte shows as a gap between the target and the
  /// version, which are neighbours in the library's buffer.
  bool has_zero_byte(const char* version) const {
    return has_encoded_zero_ || (passes_raw_zero_bytes() && version != raw_end_ + 1);
  }

 private:
  void append_decoded(std::string_view encoded) {
    const auto begin = path_.size();
    path_ += encoded;
    path_.resize(begin + mhd().MHD_http_unescape(path_.data() + begin));
  }

  const char* raw_end_;
  bool has_encoded_zero_;
  std::string path_{};
  std::size_t last_segment_ = 0;
};

}  // namespace processhub::http
