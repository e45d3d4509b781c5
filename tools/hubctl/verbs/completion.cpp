#include "tools/hubctl/verbs/completion.hpp"

#include <algorithm>
#include <iostream>
#include <optional>
#include <set>
#include <utility>

#include "tools/hubctl/line/contexts.hpp"
#include "tools/hubctl/verbs/verbs.hpp"

namespace processhub::hubctl {
namespace {

using Words = std::vector<std::string>;

/// Whoever waits for a key of the keyboard does not wait longer.
constexpr std::chrono::milliseconds kSoon{400};
/// More are not read by anybody, and a shell takes its time with them.
constexpr std::size_t kMostIds = 500;

/// A command line that ends at the cursor, taken apart.
struct Line {
  const VerbRule* verb = nullptr;
  std::size_t place = 0;  ///< of the word at the cursor among those of the verb
  Words globals{};        ///< options that say which cluster, with their values
  std::string before{};   ///< the option whose value is being written, without dashes; empty: none
  std::string begin{};    ///< the word at the cursor, as far as it is
};

const OptionRule* option_named(const std::vector<OptionRule>& options, const std::string& name) {
  const auto at = std::find_if(options.begin(), options.end(), [&](const auto& o) { return o.name == name; });
  return at == options.end() ? nullptr : &*at;
}

const OptionRule* find_option(const VerbRule* verb, const std::string& name) {
  const auto* of_verb = verb == nullptr ? nullptr : option_named(verb->options, name);
  return of_verb != nullptr ? of_verb : option_named(global_rules(), name);
}

Line taken_apart(Words words, const std::vector<VerbRule>& verbs) {
  Line line;
  if (words.empty()) words.emplace_back();
  line.begin = std::move(words.back());
  words.pop_back();
  for (std::size_t i = 0; i < words.size(); ++i) {
    const auto& word = words[i];
    if (!word.starts_with("--")) {
      const auto verb =
          std::find_if(verbs.begin(), verbs.end(), [&](const auto& v) { return v.name == word; });
      if (line.verb != nullptr)
        ++line.place;
      else if (verb != verbs.end())
        line.verb = &*verb;
      continue;
    }
    const auto is = word.find('=');
    const auto name = word.substr(2, is == std::string::npos ? is : is - 2);
    const auto* option = find_option(line.verb, name);
    const bool has_value = option != nullptr && !option->value.empty();
    if (has_value && is == std::string::npos && i + 1 == words.size()) line.before = name;
    if (!has_value || option_named(global_rules(), name) == nullptr) {
      if (has_value && is == std::string::npos) ++i;
      continue;
    }
    line.globals.push_back(word);
    if (is == std::string::npos && i + 1 < words.size()) line.globals.push_back(words[++i]);
  }
  return line;
}

std::vector<Candidate> field_of(const Json& list, const char* name, const char* help) {
  std::set<std::string> seen;
  std::vector<Candidate> out;
  for (const auto& one : list.is_array() ? list : Json::array()) {
    const auto word = one.is_object() ? one.value(name, "") : std::string();
    if (word.empty() || !seen.insert(word).second) continue;
    out.push_back({word, one.value(help, "")});
  }
  return out;
}

/// `what` as the help of verbs and options writes it: ID, NODE, TAG ...
std::vector<Candidate> values_of(const std::string& what, const Line& line, const AskSoon& ask) {
  if (what == "NODE") return field_of(ask(line.globals, {"nodes"}), "name", "state");
  if (what == "CONTEXT") {
    std::vector<Candidate> out;
    if (const auto known = read_contexts())
      for (const auto& context : *known) out.push_back({context.name, context.connect});
    return out;
  }
  if (what == "rebuild") return {{what, ""}};
  if (what == "TYPE" && (line.verb->name == "views" || line.verb->name == "entities"))  // all may be dormant
    return field_of(ask(line.globals, {"types"}), "type", "");
  const bool id = what == "ID";
  if (!id && what != "TAG" && what != "TYPE") return {};
  Question list{"list", {{"limit", kMostIds}}};
  if (id && !line.begin.empty()) list.args["contains"] = line.begin;
  return field_of(ask(line.globals, list), id ? "id" : what == "TAG" ? "tag" : "type", id ? "type" : "");
}

/// "ID MESSAGE [JSON]" -> "ID" at 0; "[ID...]" at any place.
std::string word_at(const VerbRule& verb, std::size_t place) {
  std::string rest = verb.words;
  std::erase_if(rest, [](char c) { return c == '[' || c == ']'; });
  for (;; --place) {
    const auto end = rest.find(' ');
    const auto word = rest.substr(0, end);
    if (word.ends_with("...")) return word.substr(0, word.size() - 3);
    if (place == 0 || end == std::string::npos) return place == 0 ? word : "";
    rest.erase(0, end + 1);
  }
}

/// What an option's value names, where that is not its own word.
std::string kind_of(const OptionRule& option) {
  if (option.name == "node" || option.name == "nodes") return "NODE";
  return option.value;
}

std::vector<Candidate> all_that_fit(const Line& line, const std::vector<VerbRule>& verbs,
                                    const AskSoon& ask) {
  std::vector<Candidate> out;
  if (!line.before.empty()) return values_of(kind_of(*find_option(line.verb, line.before)), line, ask);
  if (line.begin.starts_with("-")) {
    if (line.verb != nullptr)
      for (const auto& option : line.verb->options) out.push_back({"--" + option.name, option.help});
    for (const auto& option : global_rules()) out.push_back({"--" + option.name, option.help});
    return out;
  }
  if (line.verb != nullptr) return values_of(word_at(*line.verb, line.place), line, ask);
  for (const auto& verb : verbs) out.push_back({verb.name, verb.summary});
  return out;
}

Json ask_cluster(const Words& globals, const Question& question) {
  auto arguments = globals;
  arguments.emplace_back("nodes");
  const auto parsed = parse_command_line(arguments, verb_rules());
  if (!parsed || !parsed->command) return {};
  const auto& command = *parsed->command;
  ClientConfig config{command.endpoints, security_files(command), kSoon};
  config.one_node = true;
  auto client = Client::connect(std::move(config));
  auto answer = client ? ask(*client, question, kSoon) : Result<Json>(client.error());
  return answer ? *answer : Json();
}

}  // namespace

std::vector<Candidate> candidates(Words words, const std::vector<VerbRule>& verbs, const AskSoon& ask) {
  const auto line = taken_apart(std::move(words), verbs);
  auto out = all_that_fit(line, verbs, ask);
  std::erase_if(out, [&](const Candidate& one) { return !one.word.starts_with(line.begin); });
  return out;
}

int complete(const Words& words) {
  for (const auto& one : candidates(words, verb_rules(), ask_cluster))
    std::cout << one.word << "\t" << one.help << "\n";
  return 0;
}

}  // namespace processhub::hubctl
