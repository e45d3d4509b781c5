#include "tools/hub-sim/programs/model/program.hpp"

#include <algorithm>
#include <charconv>
#include <sstream>

#include <fmt/format.h>

namespace processhub::programs {

namespace {

constexpr std::string_view kFaultVerbs =
    "faults crash vanish pause isolate cut_store full_stop copy_file flood cut_listener";
constexpr std::string_view kOtherVerbs =
    "cluster config worker on_start on_stop on_role wait join leave drain undrain heal repeat inspect "
    "call call_all cast send ask publish broadcast remind forget_reminder subscribe unsubscribe "
    "start ensure stop restart migrate metadata lock operate look find "
    "after every cancel post spawn monitor unmonitor open busy put "
    "sleep await saved blocking completion gate error throw drop finish stop_self "
    "crowd spoil workflow run receive first_of loop patch now status begin signal cancel_workflow result "
    "deploy listen";

/// Of all steps but those that pass theirs to the simulator or the hub.
constexpr std::string_view kOptions =
    "durable entity reentrant restart max_restarts tagged parent crashes_with_parent state idle executor "
    "view "
    "defers_moves timer subscribes to via at_home awaited client with_store again only ms far node ordinary "
    "timeout rollback by foreign children unanswered dropped form mark key retry any all lossy shared misfit "
    "user traced old storeless file attempts cancellable fails each other sent unread "
    "keep expire index large busy size one_seed routed twice unsubscribed erase moved pad";

bool is_option(const std::string& name, const std::string& value) {
  static const std::map<std::string_view, std::string_view> kChoices{
      {"form", "task reply sure read const_task raw"},
      {"mark", "transactional exclusive reentrant inline"},
      {"restart", "transient temporary"},
      {"state", "table omitted"},
      {"executor", "process dedicated"},
      {"by", "ids prefix parent tag"},
      {"far", "delay date"},
      {"file", "old missing"},
      {"misfit", "name body"}};
  if (const auto choices = kChoices.find(name); choices != kChoices.end())
    return Step{value}.is(choices->second);
  return Step{name}.is(kOptions) &&
         (name == "user" || value.find_first_not_of("0123456789") == std::string::npos);
}

void write_body(const Step& parent, const std::string& indent, std::string& out) {
  for (const auto& step : parent.body) {
    out += indent + step.head() + (step.body.empty() ? "\n" : " {\n");
    write_body(step, indent + "  ", out);
    if (!step.body.empty()) out += indent + "}\n";
  }
}

}  // namespace

bool Step::is(std::string_view verbs) const {
  for (auto at = verbs.find(verb); at != std::string_view::npos && !verb.empty();
       at = verbs.find(verb, at + 1)) {
    const auto end = at + verb.size();
    if ((at == 0 || verbs[at - 1] == ' ') && (end == verbs.size() || verbs[end] == ' ')) return true;
  }
  return false;
}

std::string Step::text(std::string_view option, std::string_view otherwise) const {
  const auto found = options.find(option);
  return found != options.end() ? found->second : std::string(otherwise);
}

int Step::number(std::string_view option, int otherwise) const {
  const auto value = text(option);
  std::from_chars(value.data(), value.data() + value.size(), otherwise);
  return otherwise;
}

const Step& Step::part(std::string_view wanted) const {
  static const Step kNone;
  const auto found = std::ranges::find(body, wanted, &Step::verb);
  return found != body.end() ? *found : kNone;
}

std::string Step::head() const {
  auto out = verb;
  for (const auto& [name, value] : options) out += ' ' + name + (value.empty() ? "" : '=' + value);
  return out;
}

Result<Program> Program::parse(std::string_view text) {
  Program program;
  std::vector<Step*> open{&program.root};
  std::istringstream lines{std::string(text)};
  int number = 0;
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line.substr(0, line.find('#')));
    Step step{.line = ++number};
    if (!(words >> step.verb)) continue;
    if (step.verb == "}" && open.size() > 1) {
      open.pop_back();
      continue;
    }
    if (!step.is(kFaultVerbs) && !step.is(kOtherVerbs))
      return {ErrorCode::invalid, fmt::format("line {}: '{}' is no step", number, step.verb)};
    std::string word;
    while (words >> word && word != "{") {
      const auto equals = word.find('=');
      const auto value = equals == std::string::npos ? "" : word.substr(equals + 1);
      if (!step.is("cluster config faults") && !is_option(word.substr(0, equals), value))
        return {ErrorCode::invalid, fmt::format("line {}: '{}' is no option", number, word)};
      step.options[word.substr(0, equals)] = value;
    }
    auto& added = open.back()->body.emplace_back(std::move(step));
    if (word == "{") open.push_back(&added);
    if (words >> word) return {ErrorCode::invalid, fmt::format("line {}: '{{' must end its line", number)};
  }
  if (open.size() == 1) return program;
  return {ErrorCode::invalid, fmt::format("line {}: its '{{' is not closed", open.back()->line)};
}

std::string Program::str() const {
  std::string out;
  write_body(root, "", out);
  return out;
}

std::vector<const Step*> Program::declared(std::string_view verb) const {
  std::vector<const Step*> all;
  for (const auto& step : root.body)
    if (step.verb == verb) all.push_back(&step);
  return all;
}

bool Program::is_calm() const {
  return std::ranges::none_of(root.body, [](const Step& step) {
    return step.is(kFaultVerbs) || step.has("storeless") || step.has("busy") || step.has("size");
  });
}

}  // namespace processhub::programs
