// Correct uses of the headers of release 0.4, which the safer forms of PROCESSHUB_API_LEVEL=5 would reject or
// change. Like all unit tests, this file is compiled without that level.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <processhub/processhub.hpp>

namespace released_idioms_test {

using namespace processhub;

Result<std::vector<std::string>> names() { return std::vector<std::string>{"b", "a"}; }
std::string least(std::vector<std::string>& all) { return std::ranges::min(all); }
int overloaded(const std::string&) { return 1; }
int overloaded(const Result<std::string>&) { return 2; }

struct News {
  std::string_view text{};
  PROCESSHUB_FIELDS(text)
};

TEST_CASE("released idioms: a temporary Result gives references, and views point into their message") {
  CHECK(least(names().value()) + least(*names()) == "aa");
  CHECK(overloaded("text") == 1);
  const TopicMessage published{.message = "news",
                               .body = encode(News{"a text that is too long for a short string"})};
  const auto news = published.as<News>().value();
  CHECK(news.text.data() > published.body.data());
  CHECK(news.text.data() < published.body.data() + published.body.size());
  CHECK(Result<StartResult>(StartResult{.status = CallStatus::failed}).ok());
  CHECK(ChildInfo().active() == nullptr);
}

TEST_CASE("released idioms: an idempotency key is used as a std::string_view") {
  constexpr SendOptions kConstant{.idempotency_key = "literal"};
  static_assert(kConstant.idempotency_key == "literal" && To::node("a").name() == "a");
  static_assert(std::is_trivially_destructible_v<CallOptions> &&
                std::is_trivially_destructible_v<SendOptions>);

  const std::string text = "order-17";
  CallOptions call{.idempotency_key = {text.data(), 7}};
  const std::string_view& view = call.idempotency_key;
  CHECK(view == "order-1");
  call.idempotency_key = call.idempotency_key.substr(2);
  call.idempotency_key.remove_prefix(1);
  const auto copy = call;
  call.idempotency_key = {};
  CHECK(view.empty());
  CHECK(fmt::format("{}", view.empty() ? copy.idempotency_key : view) == "er-1");
  CHECK(std::string(copy.idempotency_key).append(copy.idempotency_key) == "er-1er-1");
  CHECK(std::hash<std::string_view>()(copy.idempotency_key) == std::hash<std::string_view>()("er-1"));
}

TEST_CASE("released idioms: a key refers to a variable, and copies only a temporary") {
  std::string buffer = "order-1";
  const CallOptions reused{.idempotency_key = buffer};
  const auto copy = reused;
  const std::string_view chosen = copy.idempotency_key.empty() ? "none" : copy.idempotency_key;
  buffer.back() = '2';
  CHECK((reused.idempotency_key == "order-2" && chosen == "order-2"));
  CHECK(encode(reused.idempotency_key) == encode(buffer));
  static_assert(std::is_trivially_copyable_v<To>);

  std::vector<SendOptions> kept;
  for (const auto* order : {"1", "2", "3"})
    kept.push_back({.idempotency_key = std::string(order) + "/payment-by-card"});
  CHECK((kept.front().idempotency_key == "1/payment-by-card" &&
         kept.back().idempotency_key == "3/payment-by-card"));
}

struct Transfer {
  std::string from{}, to{};
  PROCESSHUB_FIELDS(from, from)
};

TEST_CASE("released idioms: a field that is listed twice does not hide an omitted member") {
  CHECK(processhub::detail::omits_members<Transfer>());
}

}  // namespace released_idioms_test
