#include "transport/gateway/lossless/scalar_texts.hpp"

#include <absl/strings/escaping.h>
#include <absl/time/time.h>
#include <fmt/format.h>

namespace processhub::gateway {

namespace {

constexpr std::int64_t kSecond = 1'000'000'000;
constexpr std::string_view kDigits = "0123456789";

std::string fraction_text(std::int64_t nanoseconds) {
  if (nanoseconds == 0) return {};
  auto text = fmt::format(".{:09}", nanoseconds);
  while (text.ends_with("000")) text.resize(text.size() - 3);
  return text;
}

/// Takes an optional ".123" from the front. Nothing: it has no digit, or is finer than a nanosecond.
std::optional<std::int64_t> take_fraction(std::string_view& text) {
  if (!text.starts_with('.')) return 0;
  const auto digits = text.substr(1, text.find_first_not_of(kDigits, 1) - 1);
  text.remove_prefix(1 + digits.size());
  if (digits.empty() || digits.find_first_not_of('0', 9) != std::string_view::npos) return std::nullopt;
  std::int64_t nanoseconds = 0;
  for (std::size_t i = 0; i < 9; ++i)
    nanoseconds = 10 * nanoseconds + (i < digits.size() ? digits[i] - '0' : 0);
  return nanoseconds;
}

}  // namespace

std::string base64_text(std::string_view bytes) { return absl::Base64Escape({bytes.data(), bytes.size()}); }

std::optional<Bytes> parse_base64(std::string_view text) {
  const absl::string_view given(text.data(), text.size());
  Bytes bytes;
  if (absl::Base64Unescape(given, &bytes) || absl::WebSafeBase64Unescape(given, &bytes)) return bytes;
  return std::nullopt;
}

std::optional<std::string> time_text(Nanoseconds since_1970) {
  constexpr Nanoseconds kYear1 = Nanoseconds{-62'135'596'800} * kSecond;
  constexpr Nanoseconds kYear10000 = Nanoseconds{253'402'300'800} * kSecond;
  if (since_1970 < kYear1 || since_1970 >= kYear10000) return std::nullopt;
  const auto fraction = static_cast<std::int64_t>((since_1970 - kYear1) % kSecond);
  const auto second = absl::FromUnixSeconds(static_cast<std::int64_t>((since_1970 - fraction) / kSecond));
  return absl::FormatTime("%E4Y-%m-%dT%H:%M:%S", second, absl::UTCTimeZone()) + fraction_text(fraction) + 'Z';
}

/// Abseil would round a fraction that is too fine.
std::optional<Nanoseconds> parse_time(std::string_view text) {
  constexpr std::size_t kUpToSeconds = 19;
  if (text.size() <= kUpToSeconds || text[4] != '-') return std::nullopt;
  auto offset = text.substr(kUpToSeconds);
  const auto fraction = take_fraction(offset);
  absl::Time second;
  if (!fraction ||
      !absl::ParseTime("%E4Y-%m-%d%ET%H:%M:%S%Ez", std::string(text.substr(0, kUpToSeconds)).append(offset),
                       &second, nullptr))
    return std::nullopt;
  return Nanoseconds{absl::ToUnixSeconds(second)} * kSecond + *fraction;
}

std::string duration_text(Nanoseconds duration) {
  const auto length = duration < 0 ? -duration : duration;
  return fmt::format("{}{}{}s", duration < 0 ? "-" : "", length / kSecond,
                     fraction_text(static_cast<std::int64_t>(length % kSecond)));
}

std::optional<Nanoseconds> parse_seconds(std::string_view text) {
  constexpr std::size_t kMostDigits = 29;
  const bool is_negative = text.starts_with('-');
  text.remove_prefix(is_negative ? 1 : 0);
  const auto whole = text.substr(0, text.find_first_not_of(kDigits));
  text.remove_prefix(whole.size());
  const auto fraction = take_fraction(text);
  if (whole.empty() || whole.size() > kMostDigits || !fraction || text != "s") return std::nullopt;
  Nanoseconds seconds = 0;
  for (const char digit : whole) seconds = 10 * seconds + (digit - '0');
  return (seconds * kSecond + *fraction) * (is_negative ? -1 : 1);
}

}  // namespace processhub::gateway
