// Large bodies are refused before they are decoded, unless their type has a place for their values.
#include "core/api/stray_values.hpp"

#include <doctest/doctest.h>

#include <map>
#include <optional>
#include <tuple>
#include <variant>
#include <vector>

#include "core/api/idempotency.hpp"
#include "core/api/rights.hpp"
#include "processhub/handlers.hpp"
#include "processhub/message.hpp"

namespace processhub::stray_values_test {
namespace {

constexpr std::uint32_t kMany = kMostStrayValues + 100;

/// The msgpack of a list that repeats one element.
Bytes repeated(std::string_view element, std::uint32_t count = kMany) {
  Bytes out = "\xdd";
  for (const unsigned shift : {24U, 16U, 8U, 0U}) out += static_cast<char>(count >> shift);
  for (std::uint32_t i = 0; i < count; ++i) out += element;
  return out;
}

template <class M>
bool passes(const Bytes& body) {
  return check_message_body({.name = "m", .message_shape = &detail::shape_of<M>}, body).ok();
}

struct Number {
  int by = 0;
  PROCESSHUB_FIELDS(by)
};
struct Series {
  int by = 0;
  std::vector<int> all{};
  static constexpr Renamed ph_renamed[] = {{"was", "all"}};
  PROCESSHUB_FIELDS(by, all)
};
using Numbers = std::vector<int>;

TEST_CASE("stray values: a long list is refused where its type has none, or has other elements") {
  const auto nils = repeated("\xc0");
  const auto ones = repeated("\x01");
  const auto refused = check_message_body({.name = "m", .message_shape = &detail::shape_of<Number>}, nils);
  CHECK(refused.error() ==
        Error{ErrorCode::no_such_message,
              "payload does not fit the message 'm': more than 1048576 values fit no field"});
  CHECK_FALSE(passes<Number>(ones));
  CHECK_FALSE(passes<Number>("\x91" + ones));
  CHECK_FALSE(passes<Series>("\x92\x01" + nils));
  CHECK_FALSE(passes<Series>("\x81\xa1x" + ones));
  CHECK_FALSE(passes<std::variant<int, Numbers>>(Bytes("\x92\x00", 2) + ones));
  CHECK(passes<Number>(repeated("\x01", kMostStrayValues)));
}

TEST_CASE("stray values: a long list passes wherever its type has one") {
  const auto ones = repeated("\x01");
  CHECK(passes<Series>("\x92\x01" + ones));
  CHECK(passes<Series>("\x81" + encode(std::string("all")) + ones));
  CHECK(passes<Series>("\x81\xa3was" + ones));
  CHECK(passes<std::optional<Numbers>>(ones));
  CHECK(passes<std::map<int, Numbers>>("\x81\x01" + ones));
  CHECK(passes<std::tuple<bool, Numbers>>("\x92\xc3" + ones));
  CHECK(passes<std::variant<int, Numbers>>("\x92\x01" + ones));
  CHECK(passes<Removed<Numbers>>(ones));
  CHECK(passes<std::vector<std::optional<int>>>(repeated("\xc0")));
  CHECK(passes<std::vector<Number>>(repeated("\x92\x01\x02")));  // a newer sender has added a field
  CHECK(check_message_body({.name = "of a host"}, ones));
}

TEST_CASE("stray values: a large body that is no msgpack is refused, too") {
  CHECK_FALSE(passes<Numbers>(repeated("\xc1")));
  CHECK_FALSE(passes<Numbers>(repeated("\x01") + "\x01"));
  CHECK_FALSE(passes<Numbers>(Bytes(kMany, '\x91')));
}

TEST_CASE("stray values: only an operator's requests have long lists") {
  const auto ids = "\x81\xa3ids" + repeated("\xa1x");
  const Principal admin;
  Principal caller;
  caller.rights.listed = {Right::call};
  CHECK(check_request_arguments(admin, "stop", ids));
  CHECK(check_request_arguments(admin, "start", "\x81\xa5specs\x91\x81\xa1x" + repeated("\x01")));
  CHECK_FALSE(check_request_arguments(caller, "stop", ids));
  CHECK_FALSE(check_request_arguments(admin, "stop", "\x81\xa3ids" + repeated("\xc0")));
  CHECK(check_library_body("ph.send", encode(std::tuple("m", Bytes(kMany, '\xc0')))));
}

TEST_CASE("stray values: the hash of a request, which is stored, needs no objects and is that of 0.5") {
  using namespace std::string_view_literals;
  CHECK(request_hash("m", "\x93\xc0\x82\xa1x\x01\xa1y\x91\xff\xcb\x3f\xe0\0\0\0\0\0\0"sv) ==
        0x24a01480d0c159b6U);
  CHECK(request_hash("m", Bytes(64, '\x91') + "\x01") == 0x35c954e86e1b33c5U);
  CHECK(request_hash("m", Bytes(65, '\x91') + "\x01") == 0x13bc0035be562a08U);
  CHECK(request_hash("m", "\x01\x02") == 0x7a2852f67529abddU);
}

}  // namespace
}  // namespace processhub::stray_values_test
