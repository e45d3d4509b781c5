#include "core/config/plugin_options.hpp"

#include <doctest/doctest.h>

#include <array>
#include <cstdlib>

#include "core/config/describe.hpp"
#include "core/config/draft.hpp"

namespace plugin_options_test {

using namespace processhub;
using namespace std::chrono_literals;

namespace {

Result<NodeConfig> node_of(std::string_view text) {
  auto draft = config::draft_from_text("n.ini", text);
  return draft ? config::finish(std::move(*draft)) : draft.error();
}

}  // namespace

TEST_CASE("plugin options: each plugin gets its own section, also in a file with several hubs") {
  const auto node = node_of(
      "plugin = /opt/libbank.so\nplugin = bank_eu.so.1\n[hub.x]\n[hub.y]\n"
      "[Plugin.bank]\nEu_Url = http://a\npool = 8\nwait = 2s\nrate = 0.5\ntls = yes\nlow = -3\n"
      "[plugin.bank_eu]\nurl = http://b\n");
  REQUIRE_MESSAGE(node, node.error().message);
  auto bank = config::options_of_plugin(*node, node->plugins[0]);
  CHECK(bank.get<std::string>("eu_url") == "http://a");
  CHECK(bank.get("pool", 1U) == 8);
  CHECK(bank.get("wait", 1min) == 2s);
  CHECK(bank.get("rate", 1.0) == 0.5);
  CHECK(bank.get("tls", false));
  CHECK(bank.get("absent", "text") == "text");
  CHECK(bank.check_all_known().error().message.starts_with("unknown option 'low'; known: absent, eu_url"));
  CHECK(bank.get<int>("low") == -3);
  CHECK(bank.check_all_known());
  CHECK(config::options_of_plugin(*node, node->plugins[1]).get<std::string>("url") == "http://b");
}

TEST_CASE("plugin options: variables are expanded as in a strategy's options, and other text stays") {
  ::setenv("PH_PLUGIN_PASSWORD", "t${ea}", 1);
  for (const auto& [written, value] :
       std::map<std::string, std::string>{{"pg://shop:${PH_PLUGIN_PASSWORD}@db", "pg://shop:t${ea}@db"},
                                          {"${PH_PLUGIN_UNSET:-8}", "8"},
                                          {"$${HOME}", "${HOME}"},
                                          {"'$ecret'", "$ecret"},
                                          {"$2b$12$a$$b$", "$2b$12$a$$b$"},
                                          {"'tis", "'tis"},
                                          {"1\u00a0000", "1\u00a0000"}}) {
    const auto line = "url = " + written + '\n';
    const auto node =
        node_of(("plugin = libbank.so\n[plugin.bank]\n" + line).append("[distribution]\n" + line));
    REQUIRE_MESSAGE(node, node.error().message);
    CHECK(node->plugin_options.at("bank.url") == value);
    CHECK(node->hubs.at(0).distribution.options.at("url") == value);
    const auto printed = node_of(config::describe(*node));
    CHECK(printed.value().plugin_options == node->plugin_options);
  }
}

TEST_CASE("plugin options: a doubtful $ is refused with its cure, and without the value") {
  for (const auto& [written, cure] : std::map<std::string, std::string>{{"$tulip", "in quotes"},
                                                                        {"tulip${", "$${"},
                                                                        {"a${tulip!}", "$${"},
                                                                        {"tulip${PH_PLUGIN_UNSET}", "$${"}}) {
    const auto node = node_of("plugin = libbank.so\n[plugin.bank]\npassword = " + written);
    const auto& why = node.error().message;
    CHECK_MESSAGE((why.starts_with("n.ini:3: password: ") && why.contains(cure) && !why.contains("tulip")),
                  why);
  }
}

TEST_CASE("plugin options: a flag overrides the environment") {
  const std::array flags{"hubd", "--plugin", "libmy-bank.so", "--plugin.my-bank.pool=3"};
  const std::array<const char*, 3> variables{"PROCESSHUB_PLUGIN_MY_BANK_POOL=2",
                                             "PROCESSHUB_PLUGIN_MY_BANK_API_KEY=k"};
  auto draft = config::draft_from_flags(flags.size(), flags.data(), variables.data());
  REQUIRE_MESSAGE(draft, draft.error().message);
  CHECK(config::finish(std::move(*draft)).value().plugin_options ==
        std::map<std::string, std::string>{{"my-bank.api_key", "k"}, {"my-bank.pool", "3"}});
}

TEST_CASE("plugin options: mistakes name the key, and the file's line") {
  PluginOptions options({{"pool", "300"}, {"wait", "5"}});
  CHECK_THROWS_WITH(options.get<std::uint8_t>("pool"),
                    "pool: expected a whole number from 0 to 255, not '300'");
  CHECK_THROWS_AS(options.get("wait", 1ms), std::invalid_argument);
  CHECK_THROWS_WITH(options.get<std::string>("url"), "url is not set");
  CHECK_THROWS_WITH(PluginOptions({{"hots", "a"}, {"x", "b"}}).get<std::string>("host"),
                    "host is not set, but 'hots' is");
  const auto stray = node_of("plugin = libbank.so\n[plugin.bnak]\npool = 1\n").error().message;
  CHECK(stray.starts_with("n.ini:3: "));
  CHECK(stray.ends_with("plugin.bnak.pool names no plugin that is loaded; there are: bank"));
  const config::Places places(
      *config::draft_from_text("n.ini", "plugin = libbank.so\n[plugin.bank]\npool = x\n"));
  CHECK(places.of_node("plugin 'libbank.so': pool: expected a number") == "n.ini:3: ");
  CHECK(places.of_node("plugin 'libbank.so': unknown option 'pool'") == "n.ini:3: ");
  CHECK(places.of_node("plugin 'libbank.so': url is not set") == "n.ini:1: ");
}

}  // namespace plugin_options_test
