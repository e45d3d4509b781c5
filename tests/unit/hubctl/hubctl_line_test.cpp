#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "tests/support/temporary_directory.hpp"
#include "tools/hubctl/line/command_line.hpp"
#include "tools/hubctl/verbs/completion.hpp"
#include "tools/hubctl/verbs/verbs.hpp"

namespace hubctl_line_test {

using namespace processhub;
using namespace processhub::hubctl;
using namespace std::chrono_literals;

namespace {

using Words = std::vector<std::string>;

Result<Parsed> parse(const Words& arguments) { return parse_command_line(arguments, verb_rules()); }

Command command(const Words& arguments) {
  auto parsed = parse(arguments);
  REQUIRE_MESSAGE(parsed.ok(), parsed.error().message);
  REQUIRE(parsed->command.has_value());
  return *parsed->command;
}

}  // namespace

TEST_CASE("global options may stand before and after the verb") {
  auto before = command({"--connect", "tcp://a:1,tcp://b:2", "--json", "list", "--local"});
  auto after = command({"list", "--local", "--connect=tcp://a:1", "--connect", "tcp://b:2", "--json"});
  for (const auto& c : {before, after}) {
    CHECK(c.verb == "list");
    CHECK(c.endpoints == Words{"tcp://a:1", "tcp://b:2"});
    CHECK(c.json);
    CHECK(c.has("local"));
  }
}

TEST_CASE("the value of a global option is never taken for the verb") {
  CHECK(command({"--timeout", "5s", "--connect", "tcp://a:1", "nodes"}).verb == "nodes");
}

TEST_CASE("words keep their order and JSON stays one word") {
  auto c = command({"call", "c-1", "add", R"({"by": -1})", "--timeout", "250ms"});
  CHECK(c.words == Words{"c-1", "add", R"({"by": -1})"});
  CHECK(c.timeout == 250ms);
}

TEST_CASE("option names are not guessed from their beginning") {
  CHECK_FALSE(parse({"list", "--loc"}).ok());
  CHECK_FALSE(parse({"nodes", "--conn", "tcp://a:1"}).ok());
}

TEST_CASE("an option of another verb is a mistake") {
  CHECK_FALSE(parse({"nodes", "--type", "counter"}).ok());
}

TEST_CASE("help lists the verbs in groups, and a verb's help has its details") {
  const auto all = parse({"--help"}).value().text;
  CHECK(all.find("\nSend messages:\n  call ") != std::string::npos);
  CHECK(all.find("Send messages:") == all.rfind("Send messages:"));
  CHECK(parse({"metadata", "--help"}).value().text.find("replace all existing metadata") !=
        std::string::npos);
}

TEST_CASE("help is a text, of the whole or of the verb") {
  CHECK(parse({"--help"}).value().text.find("Exit codes") != std::string::npos);
  CHECK(parse({"start", "--help"}).value().text.find("--count") != std::string::npos);
  CHECK_FALSE(parse({"nothing", "--help"}).ok());
  CHECK(parse({"-h"}).value().text == parse({"--help"}).value().text);
  ProgramText other;
  other.timeout = "7s";
  for (const auto& asked : {Words{"--help"}, Words{"start", "--help"}})
    CHECK(parse_command_line(asked, verb_rules(), other).value().text.find("(default: 7s)") !=
          std::string::npos);
  CHECK(parse({"start", "-h"}).value().text.find("Example: hubctl start") != std::string::npos);
}

TEST_CASE("a mistake is told in one line that names it") {
  const std::vector<std::pair<Words, std::string>> mistakes = {
      {{"nodes", "extra"}, "nodes takes no arguments; unexpected argument 'extra'"},
      {{"lookup"}, "lookup needs: ID"},
      {{"lookup", ""}, "lookup: an argument is empty"},
      {{"nodes", "--connect", "tcp://127.0.0.1"}, "the port is missing"},
      {{"nodes", "--connect", "tcp://127.0.0.1:99999"}, "the port must be"},
      {{"nodes", "--server-key", "c.pub"}, "--server-key also needs --key"},
  };
  for (const auto& [arguments, named] : mistakes) {
    auto parsed = parse(arguments);
    REQUIRE_FALSE(parsed.ok());
    CHECK_MESSAGE(parsed.error().message.find(named) != std::string::npos, parsed.error().message);
  }
}

TEST_CASE("a time has a unit or is in seconds") {
  CHECK(*parse_duration("3") == 3s);
  CHECK(*parse_duration("250ms") == 250ms);
  CHECK(*parse_duration("5s") == 5s);
  CHECK(*parse_duration("2m") == 2min);
  CHECK(*parse_duration("7d", 1000h) == 168h);
  for (const char* wrong : {"", "s", "-5s", "5 s", "1.5s", "25h", "99999999999999999999", "100000000m"}) {
    CHECK_FALSE_MESSAGE(parse_duration(wrong).ok(), wrong);
  }
}

TEST_CASE("completion offers every verb, every option, and what the cluster has") {
  std::vector<std::string> asked;
  const AskSoon cluster = [&](const Words& globals, const Question& question) {
    for (const auto& word : globals) asked.push_back(word);
    asked.push_back(question.verb + question.args.dump());
    if (question.verb == "nodes") return Json{{{"name", "node-a"}, {"state", "up"}}};
    return Json{{{"id", "till-1"}, {"type", "till"}, {"tag", "x"}},
                {{"id", "still"}, {"type", "till"}, {"tag", "x"}}};
  };
  const auto offered = [&](Words words) {
    Words out;
    for (const auto& one : candidates(std::move(words), verb_rules(), cluster)) out.push_back(one.word);
    return out;
  };
  const auto verbs = offered({""});
  for (const auto& verb : verb_rules()) {
    CHECK(std::count(verbs.begin(), verbs.end(), verb.name) == 1);
    const auto options = offered({verb.name, "--"});
    for (const auto& option : verb.options)
      CHECK(std::count(options.begin(), options.end(), "--" + option.name) == 1);
    CHECK(std::count(options.begin(), options.end(), "--connect") == 1);
  }
  CHECK(offered({"--json", "--timeout", "5s", "und"}) == Words{"undrain"});
  CHECK(asked.empty());

  CHECK(offered({"--connect", "tcp://a:1", "stop", "till-0", "till"}) == Words{"till-1"});
  CHECK(asked == Words{"--connect", "tcp://a:1", R"(list{"contains":"till","limit":500})"});
  CHECK(offered({"migrate", "till-1", ""}) == Words{"node-a"});
  CHECK(offered({"drain", "node"}) == Words{"node-a"});
  CHECK(offered({"list", "--node", ""}) == Words{"node-a"});
  CHECK(offered({"start", "x", "--type", ""}) == Words{"till"});
  CHECK(offered({"stop", "--tag", ""}) == Words{"x"});
  CHECK(offered({"start", "--file", ""}).empty());  // the shell knows files
  CHECK(offered({"drain", "node-a", ""}).empty());
}

TEST_CASE("a context has the addresses and keys of a cluster, and what is given beside it wins") {
  const TemporaryDirectory home;
  std::filesystem::create_directory(home / "processhub");
  const auto file = home / "processhub/contexts.ini";
  const auto write = [&](const std::string& text) { std::ofstream(file) << text; };
  ::setenv("XDG_CONFIG_HOME", home.str().c_str(), 1);
  write(
      "[shop]\nconnect = tcp://a:1, tcp://b:2\nkey = /k/ops.key\nserver_key = /k/shop.pub\n[home]\nconnect = "
      "tcp://c:3\n");
  const auto shop = command({"--context", "shop", "nodes"});
  CHECK(shop.endpoints == Words{"tcp://a:1", "tcp://b:2"});
  CHECK(shop.key_file == "/k/ops.key");
  CHECK(shop.server_key_file == "/k/shop.pub");
  CHECK(command({"--context", "shop", "--connect", "tcp://b:2", "nodes"}).endpoints == Words{"tcp://b:2"});
  ::setenv("HUBCTL_CONTEXT", "home", 1);
  CHECK(command({"nodes"}).endpoints == Words{"tcp://c:3"});
  CHECK(command({"--connect", "tcp://d:4", "nodes"}).endpoints == Words{"tcp://d:4"});
  ::unsetenv("HUBCTL_CONTEXT");

  CHECK(parse({"--context", "shp", "nodes"}).error().message ==
        "there is no context 'shp'; " + file + " has: shop, home");
  write("[shop]\nconect = tcp://a:1\n");
  CHECK(
      parse({"--context", "shop", "nodes"}).error().message.starts_with(file + ":2: conect: unknown option"));
  write("[shop]\nkey = x\n");
  CHECK(parse({"--context", "shop", "nodes"})
            .error()
            .message.starts_with(file + ":1: [shop]: connect is missing"));
  ::unsetenv("XDG_CONFIG_HOME");
}

}  // namespace hubctl_line_test
