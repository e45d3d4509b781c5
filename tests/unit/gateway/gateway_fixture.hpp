// A hub with a gateway, the counter "c" and the entity type "shop".
#pragma once

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>

#include "core/api/schemas.hpp"
#include "processhub/metrics.hpp"
#include "tests/support/http_client.hpp"
#include "tests/support/temporary_directory.hpp"
#include "tests/unit/runtime/hub_fixture.hpp"

namespace processhub::hub_test::gateway_fixture {

using http_client::body_of;
using http_client::Exchange;
using http_client::status_of;
using Headers = std::vector<std::string>;

enum class Size : std::uint8_t { small, large = 5 };
struct Item {
  std::string name{};
  Size size = Size::small;
  std::vector<Item> extras{};
  Removed<int> old{};
  std::optional<std::pair<int, Total>> pair{};
  PROCESSHUB_FIELDS(name, size, extras, old, pair)
};
struct Sold {
  Item item{};
  PROCESSHUB_FIELDS(item)
};

class Shop final : public Worker {
 public:
  static void handlers(Handlers<Shop>& h) { h.on<&Shop::sell>().on<&Shop::get>(); }
  Total& state() { return sold_; }

 private:
  Result<Item> sell(const Item& item) {
    if (item.name.empty()) return Error::of("no_name", "an item needs a name");
    ++sold_.total;
    ctx().publish("sales.today", Sold{item});
    return item;
  }
  Total get(const Get& /*message*/) const { return sold_; }
  Total sold_{};
};

struct Port {
  explicit Port(const std::function<void(HubConfig&)>& adjust = {}, const std::string& tokens = {},
                WorkerTypes types = {}) {
    auto c = config();
    c.gateway = "127.0.0.1:0";
    c.store = "sqlite:" + (folder / "db");
    if (!tokens.empty()) c.gateway_tokens = write_tokens(tokens);
    if (adjust) adjust(c);
    hub.emplace(std::move(
        Hub::start(c, types.add<Counter>("counter").entity<Shop>("shop", {.durable = true})).value()));
    REQUIRE(hub->wait_joined(kPatience));
    start_counter(*hub, "c");
    const auto url = hub->gateway_url();
    number = static_cast<std::uint16_t>(std::stoi(url.substr(url.rfind(':') + 1)));
  }
  std::string write_tokens(const std::string& text) const {
    std::ofstream(folder / "new") << text;
    std::filesystem::permissions(folder / "new", std::filesystem::perms::owner_read);
    std::filesystem::rename(folder / "new", folder / "tokens");
    return folder / "tokens";
  }
  std::string ask(const std::string& line, const std::string& body = {}, Headers headers = {}) const {
    headers.emplace_back("Connection: close");
    return Exchange(number, line, std::move(headers), body).all();
  }
  Json json(const std::string& line, const std::string& body = {}) const {
    return Json::parse(body_of(ask(line, body)));
  }
  bool reaches(const char* metric, double value) const {
    return eventually([&] { return hub->metrics().value(metric) == value; });
  }

  TemporaryDirectory folder{};
  std::optional<Hub> hub{};
  std::uint16_t number = 0;
};

inline bool has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

}  // namespace processhub::hub_test::gateway_fixture
