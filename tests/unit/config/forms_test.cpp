// What people type, and how editors save it: each form of a file gives the configuration of the clean one, or
// one error.
#include <doctest/doctest.h>
#include <sys/utsname.h>

#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/describe.hpp"
#include "core/config/forms/written_value.hpp"
#include "processhub/config.hpp"
#include "tests/unit/config/temporary_file.hpp"

namespace forms_test {

using namespace processhub;
using config_test::TemporaryFile;

namespace {

constexpr std::string_view kClean = R"(name = node-a
listen = tcp://127.0.0.1:7001
seed = tcp://127.0.0.1:7001
seed = tcp://127.0.0.1:7002
role = db
role = web
zone = Zürich
suspect_after = 90s
max_message_size = 32MiB
insecure = true
log_level = info,links=debug
mailbox_policy = block
redundancy = replication

[hub]
id = shop

[redundancy]
factor = 3

[child.till]
type = counter
args = {"start":5,"note":"5 # 6 ; 7"}
restart = transient
nodes = a b
metadata.owner = Jörg

[hook.diary]
function = write
event = child_failed
event = quorum_lost
)";

/// All that the file says, or the error with FILE for its path.
std::string read(std::string_view bytes) {
  const TemporaryFile file(bytes);
  const auto node = NodeConfig::from_file(file.path());
  if (node.ok()) return config::describe(*node);
  std::string message = node.error().message;
  CHECK(message.find('\n') == std::string::npos);
  if (const auto at = message.find(file.path()); at != std::string::npos)
    message.replace(at, file.path().size(), "FILE");
  return message;
}

std::string with(std::string_view from, std::string_view to, std::string text = std::string(kClean)) {
  const auto at = text.find(from);
  REQUIRE_MESSAGE(at != std::string::npos, from);
  return text.replace(at, from.size(), to);
}

std::string with_line_ends(std::string_view end) {
  std::string out;
  for (const char c : kClean) out += c == '\n' ? std::string(end) : std::string(1, c);
  return out;
}

/// The clean text, whose letters all are below U+0100, in units of `size` bytes.
std::string in_units(std::size_t size, bool big_endian, std::string mark) {
  for (std::size_t i = 0; i < kClean.size(); ++i) {
    auto unit = static_cast<unsigned char>(kClean[i]);
    if (unit >= 0xC2) unit = static_cast<unsigned char>((unit << 6U) | (kClean[++i] & 0x3F));
    std::string bytes(size, '\0');
    bytes[big_endian ? size - 1 : 0] = static_cast<char>(unit);
    mark += bytes;
  }
  return mark;
}

struct Form {
  std::string_view clean;
  std::string_view typed;
};

/// Both mean the same.
const std::vector<Form> kForms = {
    // comments, titles, ornaments
    {"name = node-a", "name = node-a  # checked"},
    {"name = node-a", "name = node-a\t; checked"},
    {"name = node-a", "; checked = yes\nname = node-a"},
    {"name = node-a", "Node a of the shop\n==================\n\nname = node-a"},
    {"name = node-a", "```ini\nname = node-a"},
    {"[hub]", "[hub]   # which cluster"},
    {"\"5 # 6 ; 7\"}", "\"5 # 6 ; 7\"} # a till"},
    {"zone = Zürich", "zone = Zürich # Z\xFCrich in Latin-1"},
    // separators, letter case
    {"name = node-a", "name=node-a"},
    {"name = node-a", "name: node-a"},
    {"name = node-a", "name := node-a"},
    {"name = node-a", "NAME\t=\tnode-a"},
    {"suspect_after = 90s", "Suspect-After = 90s"},
    {"[hub]", "[ HUB ]"},
    {"[child.till]", "[Child.till]"},
    {"metadata.owner", "Metadata.owner"},
    {"insecure = true", "insecure = Yes"},
    {"insecure = true", "insecure = ON"},
    {"insecure = true", "insecure = 1"},
    {"info,links=debug", "INFO, links = Debug"},
    {"policy = block", "policy = Block"},
    {"restart = transient", "restart = Transient"},
    // quotes and blanks
    {"name = node-a", "name = \"node-a\""},
    {"name = node-a", "name = 'node-a' # checked"},
    {"name = node-a", "name = “node-a”"},
    {"name = node-a", "name\u00A0=\u00A0node-a\u00A0"},
    {"name = node-a", "name = node\u200B-a"},
    {"factor = 3", "factor = \"3\""},
    {"{\"start\":5,", "{ “start” :\u00A05, "},
    {"7\"}", "7\",}"},
    {"args = {\"start\":5,\"note\":\"5 # 6 ; 7\"}", "args = '{\"start\":5,\"note\":\"5 # 6 ; 7\"}'"},
    // lists
    {"role = db\nrole = web", "role = db, web"},
    {"role = db\nrole = web", "role = db,web"},
    {"role = db\nrole = web", "role = db web"},
    {"role = db\nrole = web", "role = [\"db\", \"web\"]"},
    {"7001\nseed = tcp://127.0.0.1:7002", "7001, tcp://127.0.0.1:7002"},
    {"child_failed\nevent = ", "child_failed, "},
    {"nodes = a b", "nodes = a, b"},
    // times and sizes
    {"90s", "1m30s"},
    {"90s", "1.5 min"},
    {"90s", "90 seconds"},
    {"90s", "90000 MS"},
    {"32MiB", "32MB"},
    {"32MiB", "32 mb"},
    {"32MiB", "0.03125 GiB"},
    {"32MiB", "33554432"},
    // variables
    {"name = node-a", "name = ${PH_FORMS_NAME}"},
    {"name = node-a", "name = \"${PH_FORMS_NONE:-node}-a\""},
    {"zone = Zürich", "zone = Zürich\npub_listen = ${PH_FORMS_NONE:-}"},
};

}  // namespace

TEST_CASE("forms: a file reads the same in every encoding and with every kind of line end") {
  using namespace std::string_literals;
  const auto clean = read(kClean);
  REQUIRE(clean.find("\nzone = Zürich\n") != std::string::npos);
  CHECK(read("\xEF\xBB\xBF" + std::string(kClean)) == clean);
  CHECK(read(in_units(2, false, "\xFF\xFE")) == clean);
  CHECK(read(in_units(2, true, "\xFE\xFF")) == clean);
  CHECK(read(in_units(2, false, "")) == clean);
  CHECK(read(in_units(2, true, "")) == clean);
  CHECK(read(in_units(4, false, "\xFF\xFE\0\0"s)) == clean);
  for (const char* end : {"\r\n", "\r", "  \n", "\t\r\n", "\n\n", "\xC2\xA0\n"}) {
    CAPTURE(end);
    CHECK(read(with_line_ends(end)) == clean);
  }
  CHECK(read(with("\nrole", "\r\nrole")) == clean);
  CHECK(read("# every line\rof a comment\r" + with_line_ends("\r")) ==
        read("# every line\n\n" + with("", "")));
}

TEST_CASE("forms: what is typed another way means the same") {
  ::setenv("PH_FORMS_NAME", "node-a", 1);
  ::unsetenv("PH_FORMS_NONE");
  const auto clean = read(kClean);
  for (const auto& form : kForms) {
    CAPTURE(form.typed);
    CHECK(read(with(form.clean, form.typed)) == clean);
  }
}

TEST_CASE("forms: HOSTNAME is the machine's name, unless the environment or a default says another") {
  const auto zone = [](const std::string& value) {
    return HubConfig::from_text("zone = " + value).value().zone;
  };
  utsname machine{};
  REQUIRE(::uname(&machine) == 0);
  ::setenv("HOSTNAME", "told", 1);
  CHECK(zone("${HOSTNAME}") == "told");
  ::unsetenv("HOSTNAME");
  CHECK(zone("${HOSTNAME:-east}") == "east");
  CHECK(zone("${HOSTNAME}") == std::string(&machine.nodename[0]));
}

TEST_CASE("forms: what cannot be read for sure is one error with line and cause") {
  ::unsetenv("PH_FORMS_NONE");
  const std::vector<Form> forms = {
      {"zone = Z\xFCrich",
       "FILE:1: zone: this is not UTF-8, but perhaps Windows-1252 or Latin-1: save the file as UTF-8"},
      {"[child.\xFC]",
       "FILE:1: this is not UTF-8, but perhaps Windows-1252 or Latin-1: save the file as UTF-8"},
      {"name = ${PH_FORMS_NONE}",
       "FILE:1: name: the environment variable PH_FORMS_NONE is not set; write ${PH_FORMS_NONE:-default} for "
       "a default, or $${ for a literal ${"},
      {"name = $HOSTNAME",
       "FILE:1: name: expected ${HOSTNAME} for a variable of the environment, not '$HOSTNAME'"},
      {"name = ${HOST NAME}",
       "FILE:1: name: expected ${NAME} or ${NAME:-default}; write $${ for a literal ${"},
      {"name = ${HOSTNAME", "FILE:1: name: a ${ without its }; write $${ for a literal ${"},
      {"name = a\n[child.${X}]",
       "FILE:2: [child.${X}]: variables are expanded only in values, not in the name of a section"},
      {"zone = \"east", "FILE:1: zone: expected quotes around the whole value, and no such quotes within"},
      {"zone = \"east\" \"west\"",
       "FILE:1: zone: expected quotes around the whole value, and no such quotes within"},
      {"zone = \"east # west",
       "FILE:1: zone: a quote is not closed before the comment; if the comment is part of the value, quote "
       "the whole value"},
      {"zone = # the default", "FILE:1: zone: the value is empty; omit the option to use its default"},
      {"zone = \"\"", "FILE:1: zone: the value is empty; omit the option to use its default"},
      {"role = ,", "FILE:1: role: expected a list such as a, b, not ','"},
      {"[child.a]\ntype = t\nrequires_role = db, web",
       "FILE:3: requires_role: expected one role, not 'db, web'"},
      {"listen tcp://127.0.0.1:7001\nname = a",
       "FILE:1: expected key = value, not 'listen tcp://127.0.0.1:7001'"},
      {"Node a\nof the shop\nname = a", "FILE:2: expected key = value, not 'of the shop'"},
      {"Nothing but a title", "FILE:1: expected key = value, not 'Nothing but a title'"},
      {"[hub]\nid = a\n[HUB]\nid = b", "FILE:3: [HUB]: this section is already on line 1"},
      {"name = a\nNAME = b", "FILE:2: NAME: this option is given twice"},
  };
  for (const auto& form : forms) {
    CAPTURE(form.clean);
    CHECK(read(form.clean) == form.typed);
  }
  CHECK(read("\xFF\xFEn") ==
        "FILE:1: this is not UTF-8, but perhaps Windows-1252 or Latin-1: save the file as UTF-8");
}

TEST_CASE("forms: text that is nobody's business here stays as it stands") {
  ::setenv("PH_FORMS_NAME", "node-a", 1);
  const TemporaryFile file(R"(plugin = /opt/my plug-ins, new/lib#1.so
zone = east;1
[distribution]
pattern = ^(a;b|"c")=\d#$${PH_FORMS_NAME}$
separator = ;
[child.a;b]
type = t
args = {"path": "${PH_FORMS_NAME}", "sql": "a ; b # c", "quote": "\" # "}
metadata.quoted = "two words"
metadata.colour = #ff8800
metadata.sum = a = b: c
metadata.template = ${PH_FORMS_NAME}
)");
  const auto node = NodeConfig::from_file(file.path());
  REQUIRE_MESSAGE(node.ok(), node.error().message);
  const auto& hub = node->hubs.at(0);
  CHECK(node->plugins.at(0) == "/opt/my plug-ins, new/lib#1.so");
  CHECK(hub.zone == "east;1");
  CHECK(hub.distribution.options.at("pattern") == R"(^(a;b|"c")=\d#${PH_FORMS_NAME}$)");
  CHECK(hub.distribution.options.at("separator") == ";");
  const auto& child = hub.static_children.at(0);
  CHECK(child.id == "a;b");
  CHECK(child.args.bytes() ==
        "\x83\xA4path\xB0${PH_FORMS_NAME}\xA5quote\xA4\" # \xA3sql\xA9"
        "a ; b # c");
  CHECK(child.metadata == Metadata{{"quoted", "\"two words\""},
                                   {"colour", "#ff8800"},
                                   {"sum", "a = b: c"},
                                   {"template", "${PH_FORMS_NAME}"}});
}

TEST_CASE("forms: a value is written so that it reads as itself") {
  using config::Reading;
  for (const std::string value : {"a", "a # b", "; a", "\"a\"", "it's", "${HOME}", " a ", "#ff", "a;b"}) {
    for (const auto reading : {Reading::plain, Reading::foreign}) {
      CAPTURE(value);
      const auto back = config::read_value(config::written(value, reading), reading);
      REQUIRE_MESSAGE(back.ok(), back.error().message);
      CHECK(*back == value);
    }
  }
}

TEST_CASE(
    "forms: a name that is not UTF-8, or a variable that nobody filled in, is refused in programs, too") {
  HubConfig hub;
  hub.name = "Z\xFCrich";
  CHECK(hub.validate().error().message == "name: expected a name in UTF-8, not in another encoding");
  hub.name = "${HOSTNAME}";
  CHECK(hub.validate().error().message.find("the variable was not expanded") != std::string::npos);
  hub = {};
  hub.hub_id = "\xFF";
  CHECK(hub.validate().error().message.find("hub.id: ") == 0);
}

}  // namespace forms_test
