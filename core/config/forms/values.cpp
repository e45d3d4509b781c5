#include "core/config/forms/values.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "core/api/msgpack_json.hpp"
#include "core/base/text/strings.hpp"
#include "core/config/forms/text.hpp"

namespace processhub::config {
namespace {

constexpr int kMaxJsonDepth = 64;

template <class Number>
std::optional<Number> whole_number(std::string_view text) {
  Number value{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return value;
}

struct Scale {
  std::string_view unit;
  std::uint64_t factor;
  std::string_view also;  ///< what else people write, in any letter case, between spaces
};
// Smallest first: formatting takes the last one that divides. M is no minute, since it may be a month.
constexpr std::array<Scale, 4> kDurations{{{"ms", 1, " ms msec msecs millisecond milliseconds "},
                                           {"s", 1'000, " s sec secs second seconds "},
                                           {"m", 60'000, " min mins minute minutes "},
                                           {"h", 3'600'000, " h hr hrs hour hours "}}};
constexpr std::array<Scale, 4> kSizes{{{"", 1, " b byte bytes "},
                                       {"KiB", 1ULL << 10, " k kb kib "},
                                       {"MiB", 1ULL << 20, " m mb mib "},
                                       {"GiB", 1ULL << 30, " g gb gib "}}};
constexpr std::uint64_t kMost = INT64_MAX;

template <std::size_t N>
const Scale* find_scale(std::string_view unit, const std::array<Scale, N>& scales) {
  const auto word = " " + lower_case(unit) + " ";
  const auto* at = std::find_if(scales.begin(), scales.end(), [&](const Scale& s) {
    return s.unit == unit || (!unit.empty() && s.also.find(word) != std::string_view::npos);
  });
  return at == scales.end() ? nullptr : &*at;
}

/// "1.5" of 1000 are 1500. Only whole results count.
std::optional<std::uint64_t> multiplied(std::string_view number, std::uint64_t factor) {
  const auto point = std::min(number.find('.'), number.size());
  const auto whole = whole_number<std::uint64_t>(number.substr(0, point));
  if (!whole || *whole > kMost / factor) return std::nullopt;
  if (point == number.size()) return *whole * factor;
  const auto digits = number.substr(point + 1);
  const auto part = whole_number<std::uint64_t>(digits);
  if (!part || digits.size() > 9) return std::nullopt;
  std::uint64_t unit = 1;
  for (std::size_t i = 0; i < digits.size(); ++i) unit *= 10;
  if (*part * factor % unit != 0) return std::nullopt;
  return *whole * factor + *part * factor / unit;
}

/// A number with its unit, or several from the largest unit to the smallest: 1m30s.
template <std::size_t N>
std::optional<std::uint64_t> scaled(std::string_view text, const std::array<Scale, N>& scales) {
  constexpr std::string_view kNumber = "0123456789.";
  std::uint64_t sum = 0;
  std::uint64_t last = UINT64_MAX;
  do {
    const auto number = text.substr(0, text.find_first_not_of(kNumber));
    text = trimmed(text.substr(number.size()));
    const auto unit = trimmed(text.substr(0, text.find_first_of(kNumber)));
    text = trimmed(text.substr(std::min(text.find_first_of(kNumber), text.size())));
    const auto* scale = find_scale(unit, scales);
    if (!scale || scale->factor >= last || (unit.empty() && sum > 0)) return std::nullopt;
    const auto value = multiplied(number, scale->factor);
    if (!value || *value > kMost - sum) return std::nullopt;
    last = scale->factor;
    sum += *value;
  } while (!text.empty());
  return sum;
}

template <std::size_t N>
std::string in_scale(std::uint64_t value, const std::array<Scale, N>& scales) {
  const Scale* best = scales.data();
  for (const auto& s : scales) {
    if (value != 0 && value % s.factor == 0) best = &s;
  }
  return std::to_string(value / best->factor) + std::string(best->unit);
}

std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  for (std::size_t j = 0; j <= b.size(); ++j) row[j] = j;
  for (std::size_t i = 1; i <= a.size(); ++i) {
    std::size_t diagonal = std::exchange(row[0], i);
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const std::size_t replace = diagonal + (a[i - 1] == b[j - 1] ? 0 : 1);
      diagonal = row[j];
      row[j] = std::min({replace, row[j] + 1, row[j - 1] + 1});
    }
  }
  return row.back();
}

Result<std::string> json_to_msgpack(std::string_view text) {
  using nlohmann::json;
  if (is_json_deeper_than(text, kMaxJsonDepth))
    return {ErrorCode::invalid, "expected JSON of at most 64 levels"};
  try {
    return bytes_of(json::parse(text));
  } catch (const json::parse_error& e) {
    return {ErrorCode::invalid,
            "expected JSON; the text is truncated or invalid at byte " + std::to_string(e.byte)};
  } catch (const json::exception& e) {
    return {ErrorCode::invalid, std::string("expected JSON: ") + e.what()};
  }
}

}  // namespace

Error expected(std::string_view what, std::string_view text) {
  return {ErrorCode::invalid, "expected " + std::string(what) + ", not '" + shortened(text) + "'"};
}

Result<milliseconds> parse_duration(std::string_view text) {
  constexpr std::string_view kExample = "a duration such as 250ms, 2s or 1m";
  if (!text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos) {
    return {ErrorCode::invalid, "expected " + std::string(kExample) + ", not '" + shortened(text) +
                                    "': the unit (ms, s, m or h) is missing"};
  }
  const auto value = scaled(text, kDurations);
  if (!value) return expected(kExample, text);
  return milliseconds(static_cast<std::int64_t>(*value));
}

std::string format_duration(milliseconds value) {
  if (value.count() < 0) return std::to_string(value.count()) + "ms";
  return in_scale(static_cast<std::uint64_t>(value.count()), kDurations);
}

Result<std::uint64_t> parse_size(std::string_view text) {
  const auto value = scaled(text, kSizes);
  if (!value) return expected("a size in bytes such as 65536, 64KiB or 1MiB", text);
  return *value;
}

std::string format_size(std::uint64_t bytes) { return in_scale(bytes, kSizes); }

Result<std::uint64_t> parse_count(std::string_view text, std::uint64_t max) {
  const auto value = whole_number<std::uint64_t>(text);
  if (!value || *value > max) return expected("a whole number from 0 to " + std::to_string(max), text);
  return *value;
}

Result<double> parse_real(std::string_view text) {
  const auto value = whole_number<double>(text);
  if (!value || !std::isfinite(*value)) return expected("a number such as 1 or 0.5", text);
  return *value;
}

std::string format_real(double value) {
  std::array<char, 32> text{};
  const auto [end, error] = std::to_chars(text.data(), text.data() + text.size(), value);
  return error == std::errc{} ? std::string(text.data(), end) : std::to_string(value);
}

Result<bool> parse_flag(std::string_view text) {
  const auto word = lower_case(text);
  if (word == "true" || word == "yes" || word == "on" || word == "1") return true;
  if (word == "false" || word == "no" || word == "off" || word == "0") return false;
  return expected("true or false", text);
}

Result<std::string> parse_json_to_msgpack(std::string_view text) {
  if (const auto wide = wide_encoding_of(text); wide.size > 0)  // the parser would end at its first zero
    return {ErrorCode::invalid, "expected JSON in UTF-8, not in UTF-" + std::to_string(8 * wide.size)};
  auto as_it_stands = json_to_msgpack(text);
  if (as_it_stands) return as_it_stands;
  if (!is_utf8(text))
    return {ErrorCode::invalid,
            "expected JSON in UTF-8; this is perhaps Windows-1252, Latin-1 or binary data"};
  auto tidied = json_to_msgpack(tidied_json(text));
  return tidied ? tidied : as_it_stands;
}

std::string msgpack_to_json(std::string_view bytes) {
  return bytes.empty() ? std::string() : json_line(json_of(bytes, JsonUse::display));
}

bool Endpoint::is_wildcard() const { return host == "*" || host == "0.0.0.0" || host == "[::]"; }

bool Endpoint::is_loopback() const {
  if (host == "localhost" || host == "lo" || host == "[::1]") return true;
  in_addr address{};
  return ::inet_pton(AF_INET, host.c_str(), &address) == 1 && (ntohl(address.s_addr) >> 24) == 127;
}

Result<Endpoint> parse_endpoint(std::string_view text) {
  constexpr std::string_view kScheme = "tcp://";
  constexpr std::string_view kWhat = "an address such as tcp://127.0.0.1:7001";
  if (text.substr(0, kScheme.size()) != kScheme) return expected(kWhat, text);
  const std::string_view rest = text.substr(kScheme.size());
  const auto colon = rest.rfind(':');
  if (colon == std::string_view::npos || colon == 0) return expected(kWhat, text);
  const std::string_view host = rest.substr(0, colon);
  const auto port = whole_number<std::uint16_t>(rest.substr(colon + 1));
  const bool bracketed = host.front() == '[' && host.back() == ']';
  const auto bad = [&](char c) { return c <= ' ' || c == '/' || c == ';' || (c == ':' && !bracketed); };
  if (!port || std::any_of(host.begin(), host.end(), bad)) return expected(kWhat, text);
  return Endpoint{std::string(host), *port};
}

std::string nearest(std::string_view name, const std::vector<std::string>& known) {
  constexpr std::size_t kLongest = 100;  // the distance takes as long as both names together are
  std::string best;
  if (name.size() > kLongest) return best;
  std::size_t best_distance = std::min<std::size_t>(3, name.size() / 3 + 1) + 1;
  for (const auto& candidate : known) {
    const auto distance = edit_distance(name, candidate);
    if (distance < best_distance) {
      best_distance = distance;
      best = candidate;
    }
  }
  return best;
}

std::string suggestion(std::string_view name, const std::vector<std::string>& known) {
  const auto near = nearest(name, known);
  return near.empty() ? "" : "; did you mean '" + near + "'?";
}

}  // namespace processhub::config
