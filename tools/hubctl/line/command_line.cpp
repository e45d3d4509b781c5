#include "tools/hubctl/line/command_line.hpp"

#include <unistd.h>

#include <algorithm>
#include <boost/program_options.hpp>
#include <charconv>
#include <iostream>
#include <sstream>
#include <utility>

#include "core/config/forms/values.hpp"
#include "tools/hubctl/line/contexts.hpp"
#include "transport/zmq/addresses/tcp_address.hpp"

namespace processhub::hubctl {

Result<std::map<std::string, std::string>> read_pairs(const std::string& where,
                                                      const std::vector<std::string>& words,
                                                      bool keys_are_unique) {
  std::map<std::string, std::string> pairs;
  for (const auto& word : words) {
    const auto equals = word.find('=');
    const auto refusal = [&](const char* why) {
      return Error{ErrorCode::invalid, (where + " '").append(word).append(why)};
    };
    if (equals == std::string::npos || equals == 0) return refusal("' is not KEY=VALUE");
    const bool is_new = pairs.insert_or_assign(word.substr(0, equals), word.substr(equals + 1)).second;
    if (!is_new && keys_are_unique) return refusal("' repeats a key");
  }
  return pairs;
}

Result<bool> confirm(const std::string& question, const std::string& verb) {
  if (::isatty(STDIN_FILENO) == 0)
    return {ErrorCode::invalid, verb + " needs --yes when standard input is not a terminal"};
  std::cerr << question << " [y/N] " << std::flush;
  std::string answer;
  std::getline(std::cin, answer);
  return answer == "y" || answer == "yes";
}

namespace {

namespace po = boost::program_options;

constexpr const char* kEndpointsVariable = "HUBCTL_CONNECT";
constexpr const char* kContextVariable = "HUBCTL_CONTEXT";
constexpr std::string_view kDefaultEndpoint = "tcp://127.0.0.1:7001";

po::options_description global_options(const ProgramText& program = {}) {
  po::options_description all("Options of every verb");
  for (const auto& option : global_rules()) {
    const auto help = option.help + (option.name == "timeout" ? " (default: " + program.timeout + ")" : "");
    if (option.value.empty()) {
      all.add_options()(option.name.c_str(), help.c_str());
    } else if (option.name == "connect") {
      auto* values = po::value<std::vector<std::string>>()->value_name(option.value);
      all.add_options()(option.name.c_str(), values, help.c_str());
    } else {
      all.add_options()(option.name.c_str(), po::value<std::string>()->value_name(option.value),
                        help.c_str());
    }
  }
  return all;
}

po::options_description verb_options(const VerbRule& verb) {
  po::options_description all("Options of " + verb.name);
  for (const auto& option : verb.options) {
    if (option.value.empty()) {
      all.add_options()(option.name.c_str(), option.help.c_str());
    } else if (option.is_repeatable) {
      auto* values = po::value<std::vector<std::string>>()->value_name(option.value);
      all.add_options()(option.name.c_str(), values, option.help.c_str());
    } else {
      auto* value = po::value<std::string>()->value_name(option.value);
      all.add_options()(option.name.c_str(), value, option.help.c_str());
    }
  }
  return all;
}

std::string general_help(const std::vector<VerbRule>& verbs, const ProgramText& program) {
  std::ostringstream out;
  out << program.name << " [OPTIONS] VERB ...: " << program.summary << "\n\nVerbs (" << program.name
      << " VERB --help):\n";
  std::size_t width = 0;
  for (const auto& verb : verbs) width = std::max(width, verb.name.size() + 1 + verb.words.size());
  std::string_view group;
  for (const auto& verb : verbs) {
    if (std::exchange(group, verb.group) != verb.group) out << "\n" << verb.group << ":\n";
    auto left = verb.name + " " + verb.words;
    out << "  " << left << std::string(width + 2 - left.size(), ' ') << verb.summary << "\n";
  }
  out << "\n" << global_options(program);
  out << "\nExit codes: " << program.exit_codes << "\n";
  return out.str();
}

/// To the width at which Boost wraps the options below it.
std::string wrapped(std::string text) {
  constexpr std::size_t kWidth = 79;
  for (std::size_t line = 0; text.size() - line > kWidth;) {
    const auto blank = text.rfind(' ', line + kWidth);
    if (blank == std::string::npos || blank < line) break;
    text[blank] = '\n';
    line = blank + 1;
  }
  return text;
}

std::string verb_help(const VerbRule& verb, const ProgramText& program) {
  std::ostringstream out;
  out << program.name << " " << verb.name << (verb.words.empty() ? "" : " ") << verb.words << "\n  "
      << verb.summary << "\n\n";
  if (!verb.details.empty()) out << wrapped(verb.details) << "\n\n";
  if (!verb.options.empty()) out << verb_options(verb) << "\n";
  out << global_options(program) << "\n";
  for (const auto& example : verb.examples) out << "Example: " << program.name << " " << example << "\n";
  return out.str();
}

/// Too many or too few words, or one of nothing.
Result<void> check_words(const std::vector<std::string>& words, const VerbRule& verb) {
  if (std::find(words.begin(), words.end(), "") != words.end())
    return {ErrorCode::invalid, verb.name + ": an argument is empty"};
  if (words.size() < verb.min_words) return {ErrorCode::invalid, verb.name + " needs: " + verb.words};
  if (words.size() <= verb.max_words) return {};
  const auto surplus = "; unexpected argument '" + words[verb.max_words] + "'";
  return {ErrorCode::invalid,
          verb.name + (verb.max_words == 0 ? " takes no arguments" : " takes: " + verb.words) + surplus};
}

/// The verb is the first word that is neither an option nor the value of a global option.
const std::string* find_verb_word(const std::vector<std::string>& arguments) {
  const auto takes_value = [](const std::string& word) {
    const auto& all = global_rules();
    return std::any_of(all.begin(), all.end(),
                       [&](const auto& o) { return !o.value.empty() && "--" + o.name == word; });
  };
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const auto& a = arguments[i];
    if (a.rfind("--", 0) != 0) return &a;
    if (takes_value(a)) ++i;
  }
  return nullptr;
}

Result<po::variables_map> parse_options(const std::vector<std::string>& arguments, const VerbRule& verb) {
  po::options_description all;
  all.add(verb_options(verb)).add(global_options());
  all.add_options()("words", po::value<std::vector<std::string>>());
  po::positional_options_description words;
  words.add("words", -1);
  namespace style = po::command_line_style;
  try {
    po::variables_map map;
    po::store(po::command_line_parser(arguments)
                  .options(all)
                  .positional(words)
                  .style(style::allow_long | style::long_allow_adjacent | style::long_allow_next)
                  .run(),
              map);
    return map;
  } catch (const po::error& e) {
    return {ErrorCode::invalid, verb.name + ": " + e.what()};
  }
}

std::string text_of(const po::variables_map& map, const std::string& name) {
  auto found = map.find(name);
  return found == map.end() ? std::string() : found->second.as<std::string>();
}

std::vector<std::string> split_by_comma(const std::vector<std::string>& lists) {
  std::vector<std::string> out;
  for (const auto& list : lists) {
    std::istringstream in(list);
    for (std::string item; std::getline(in, item, ',');) {
      if (!item.empty()) out.push_back(item);
    }
  }
  return out;
}

/// Where the cluster is and which keys it takes: by --connect and --context, else by the environment.
Result<void> read_place(const po::variables_map& map, Command& command) {
  const bool given = map.count("connect") != 0;
  const auto connect = given ? std::string() : variable(kEndpointsVariable);
  auto name = text_of(map, "context");
  if (name.empty() && !given && connect.empty()) name = variable(kContextVariable);
  NamedContext context;
  if (!name.empty()) {
    auto found = context_named(name);
    if (!found) return found.error();
    context = std::move(*found);
  }
  command.key_file = map.count("key") != 0 ? text_of(map, "key") : context.key;
  command.server_key_file = map.count("server-key") != 0 ? text_of(map, "server-key") : context.server_key;
  if (given) {
    command.endpoints = split_by_comma(map["connect"].as<std::vector<std::string>>());
  } else {
    const auto otherwise = connect.empty() ? std::string(kDefaultEndpoint) : connect;
    command.endpoints = split_by_comma({context.connect.empty() ? otherwise : context.connect});
  }
  return {};
}

Result<void> read_globals(const po::variables_map& map, Command& command) {
  if (auto place = read_place(map, command); !place) return place;
  if (command.endpoints.empty()) return {ErrorCode::invalid, "--connect needs at least one address"};
  for (const auto& endpoint : command.endpoints) {
    if (auto address = zmq_detail::parse_peer_address(endpoint); !address)
      return {ErrorCode::invalid, "--connect: " + address.error().message};
  }
  command.json = map.count("json") != 0;
  if (command.key_file.empty() && !command.server_key_file.empty())
    return {ErrorCode::invalid, "--server-key also needs --key, your own key pair"};
  if (map.count("timeout") == 0) return {};
  auto timeout = parse_duration(text_of(map, "timeout"));
  if (!timeout) return {ErrorCode::invalid, "--timeout: " + timeout.error().message};
  command.timeout = *timeout;
  command.timeout_given = true;
  return {};
}

Result<Command> make_command(const po::variables_map& map, const VerbRule& verb) {
  Command command;
  command.verb = verb.name;
  if (map.count("words") != 0) command.words = map["words"].as<std::vector<std::string>>();
  command.words.erase(command.words.begin());  // the verb itself
  if (auto words = check_words(command.words, verb); !words) return words.error();
  for (const auto& option : verb.options) {
    if (map.count(option.name) == 0) continue;
    if (option.is_repeatable) command.repeated[option.name] = map[option.name].as<std::vector<std::string>>();
    command.options[option.name] =
        option.value.empty() || option.is_repeatable ? std::string() : text_of(map, option.name);
  }
  if (auto globals = read_globals(map, command); !globals) return globals.error();
  return command;
}

Error no_such_verb(const std::string& word, const std::vector<VerbRule>& verbs, const ProgramText& program) {
  if (word.find(':') != std::string::npos)
    return {ErrorCode::invalid, "'" + word + "' is not a verb, and an address has the form tcp://HOST:PORT"};
  std::vector<std::string> known;
  for (const auto& rule : verbs) known.push_back(rule.name);
  return {ErrorCode::invalid, "no such verb: " + word + config::suggestion(word, known) + "; " +
                                  program.name + " --help lists them"};
}

bool contains(const std::vector<std::string>& arguments, std::string_view what) {
  return std::find(arguments.begin(), arguments.end(), what) != arguments.end();
}

}  // namespace

const std::vector<OptionRule>& global_rules() {
  static const std::vector<OptionRule> all = {
      {"connect", "EP[,EP...]",
       "addresses of nodes, tried in turn; repeatable (default: $HUBCTL_CONNECT, else tcp://127.0.0.1:7001)"},
      {"context", "CONTEXT", "named addresses and keys, as listed by `contexts` (default: $HUBCTL_CONTEXT)"},
      {"json", "", "print one line of JSON instead of a table"},
      {"timeout", "TIME", "how long to wait for the answer: 250ms, 5s, 2m, or plain seconds"},
      {"key", "FILE", "your CURVE key pair, from keygen"},
      {"server-key", "FILE", "public CURVE key of the nodes"},
      {"help", "", "show the help of the program or the verb; also -h"},
      {"version", "", "show the version of this program"},
  };
  return all;
}

std::string Command::get(std::string_view option, std::string otherwise) const {
  auto found = options.find(std::string(option));
  return found == options.end() ? otherwise : found->second;
}

Result<Parsed> parse_command_line(std::vector<std::string> arguments, const std::vector<VerbRule>& verbs,
                                  const ProgramText& program) {
  std::replace(arguments.begin(), arguments.end(), std::string("-h"), std::string("--help"));
  const auto* word = find_verb_word(arguments);
  if (word == nullptr) {
    if (contains(arguments, "--help")) return Parsed{{}, general_help(verbs, program)};
    if (contains(arguments, "--version")) return Parsed{{}, program.name + " " PROCESSHUB_VERSION "\n"};
    return {ErrorCode::invalid, "no verb given; " + program.name + " --help lists them"};
  }
  if (*word == "help") return Parsed{{}, general_help(verbs, program)};
  auto verb = std::find_if(verbs.begin(), verbs.end(), [&](const VerbRule& v) { return v.name == *word; });
  if (verb == verbs.end()) return no_such_verb(*word, verbs, program);
  if (contains(arguments, "--help")) return Parsed{{}, verb_help(*verb, program)};

  auto map = parse_options(arguments, *verb);
  if (!map) return map.error();
  auto command = make_command(*map, *verb);
  if (!command) return command.error();
  return Parsed{std::move(*command), {}};
}

Result<std::chrono::milliseconds> parse_duration(std::string_view text, std::chrono::milliseconds longest) {
  const auto digits = text.substr(0, text.find_first_not_of("0123456789"));
  const auto unit = text.substr(digits.size());
  std::uint64_t factor = 0;
  if (unit == "ms") factor = 1;
  if (unit.empty() || unit == "s") factor = 1000;
  if (unit == "m" || unit == "min") factor = 60'000;
  if (unit == "h") factor = 3'600'000;
  if (unit == "d") factor = 86'400'000;
  if (digits.empty() || factor == 0) {
    return {ErrorCode::invalid, "'" + std::string(text) + "' is not a duration such as 250ms, 5s or 2m"};
  }
  auto number = parse_number(digits, "the time", static_cast<std::uint64_t>(longest.count()) / factor);
  if (!number) return number.error();
  return std::chrono::milliseconds(*number * factor);
}

Result<std::uint64_t> parse_number(std::string_view text, std::string_view what, std::uint64_t max) {
  std::uint64_t value = 0;
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (text.empty() || error != std::errc() || end != text.data() + text.size() || value > max) {
    return {ErrorCode::invalid, std::string(what) + ": '" + std::string(text) +
                                    "' is not a number from 0 to " + std::to_string(max)};
  }
  return value;
}

}  // namespace processhub::hubctl
