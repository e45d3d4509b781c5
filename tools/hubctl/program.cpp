// hubctl: asks a cluster, or tells it what to run. Exit codes are part of its contract; see ExitCode.
#include "tools/hubctl/program.hpp"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <iostream>
#include <sstream>

#include "core/base/text/shown_text.hpp"
#include "core/base/text/strings.hpp"
#include "tools/hubctl/ask/large_requests.hpp"
#include "tools/hubctl/ask/warnings.hpp"
#include "tools/hubctl/forms/printers.hpp"
#include "tools/hubctl/forms/tables.hpp"
#include "tools/hubctl/line/command_line.hpp"
#include "tools/hubctl/line/contexts.hpp"
#include "tools/hubctl/verbs/completion.hpp"
#include "tools/hubctl/verbs/interruptible.hpp"
#include "tools/hubctl/verbs/keygen.hpp"
#include "tools/hubctl/verbs/verbs.hpp"
#include "transport/zmq/client_poller.hpp"

namespace processhub::hubctl::program {
namespace {

enum ExitCode : int {
  kDone = 0,
  kSaidNo = 1,         ///< the cluster answered, and the answer is no
  kUsage = 2,          ///< nothing was sent
  kNobody = 3,         ///< no address answered, or the connection broke
  kInterrupted = 130,  ///< Ctrl-C; as shells say it of a program that SIGINT has ended
};

void complain(const std::string& code, const std::string& text) {
  std::cerr << "hubctl: " << code << (code.empty() ? "" : ": ") << shown_text(shortened(text, kLongestError))
            << std::endl;
}

/// Errors have one shape, whether the cluster made them or we did.
int fail(const Error& error, ExitCode exit, bool json) {
  const std::string code(to_string(error.code));
  if (json)
    std::cout << to_line({{"code", code}, {"error", shortened(error.message, kLongestError)}}) << std::endl;
  complain(exit == kUsage ? "" : code, error.message);
  return exit;
}

Result<SecurityConfig> security_of(const Command& command) {
  auto security = security_files(command);
  if (auto keys = client_options(security); !keys) return keys.error();
  return security;
}

std::string text_field(const Json& object, const char* name) {
  auto found = object.is_object() ? object.find(name) : object.end();
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

/// One line for each child that failed, or for the whole request.
void complain_of(const Json& answer, bool json) {
  std::ostringstream lines;
  if (!json) print_failures(lines, answer);
  std::istringstream in(lines.str());
  std::string line;
  bool any = false;
  for (; std::getline(in, line); any = true) complain("", line);
  const auto reason = answer.contains("reason") ? text_field(answer, "reason") + ": " : "";
  if (!any) complain(text_field(answer, "code"), reason + text_field(answer, "error"));
}

int show(const Json& answer, bool said_no, const Command& command, const Verb& verb) {
  std::ostringstream text;
  if (command.json) {
    text << to_line(answer) << "\n";
  } else if (!said_no || answer.contains("children")) {  // a start that was done in part has both
    verb.print(text, answer, command);
  }
  std::cout << text.str() << std::flush;
  if (!std::cout) return fail({ErrorCode::system, "cannot write the answer"}, kSaidNo, false);
  if (said_no) complain_of(answer, command.json);
  return said_no ? kSaidNo : kDone;
}

/// A call goes where the child is, and not through the node that is asked.
Future<Bytes> begin_call(Client& client, const Question& call, const Command& command, To to) {
  const auto& args = call.args;
  CallOptions options{command.timeout};
  options.to = to;
  const auto key = command.get("idempotency-key");
  options.idempotency_key = key;
  return client.call_raw(args.at("id").get<std::string>(), args.at("message").get<std::string>(),
                         bytes_of(args.at("body")), options, true);
}

/// {"node","answer"} or {"node","code","error","delivered"} of each instance.
int show_calls(Client& client, const Question& call, const Command& command, const Verb& verb) {
  const auto child = client.lookup(call.args.at("id").get<std::string>(), command.timeout).get();
  if (!child) return fail(child.error(), kSaidNo, command.json);
  std::vector<std::pair<std::string, Future<Bytes>>> asked;
  for (const auto& instance : child->instances) {
    const std::string node(instance.ref.node.name());
    asked.emplace_back(node, begin_call(client, call, command, To::node(node)));
  }
  Json all = Json::array();
  bool said_no = asked.empty();
  for (const auto& [node, future] : asked) {
    const auto answer = future.get();
    all.push_back({{"node", node}});
    if (!answer) {
      said_no = true;
      all.back().update(call_failure(answer.error()));
    } else if (const auto value = json_to_show(*answer)) {
      all.back()["answer"] = *value;
    }
  }
  if (command.json) return show(all, false, command, verb), said_no ? kSaidNo : kDone;
  for (const auto& one : all) std::cout << shown_text(to_line(one)) << "\n";
  return said_no ? kSaidNo : kDone;
}

int show_call(Client& client, const Question& call, const Command& command, const Verb& verb) {
  if (command.has("all")) return show_calls(client, call, command, verb);
  const auto node = command.get("node");
  const auto to = command.has("any") ? To::any : command.has("node") ? To::node(node) : To();
  const auto answer = begin_call(client, call, command, to).get();
  if (!answer) return show(call_failure(answer.error()), true, command, verb);
  const auto value = json_to_show(*answer);
  return value ? show(*value, false, command, verb) : fail(value.error(), kSaidNo, command.json);
}

int show_send(Client& client, const Question& send, const Command& command, const Verb& verb) {
  const auto& args = send.args;
  const auto key = command.get("idempotency-key");
  const SendOptions options{std::chrono::milliseconds(args.at("after_ms").get<std::int64_t>()),
                            command.timeout, key};
  const auto stored = client
                          .send_raw(args.at("id").get<std::string>(), args.at("message").get<std::string>(),
                                    bytes_of(args.at("body")), options)
                          .get();
  return show(stored ? Json() : call_failure(stored.error()), !stored, command, verb);
}

int show_publish(Client& client, const Question& publish, const Command& command, const Verb& verb) {
  const auto key = command.get("idempotency-key");
  const auto stored =
      client
          .publish_confirmed_raw(command.words[0], command.words[1], bytes_of(publish.args.at("body")),
                                 {command.has("reliable"), command.timeout, key})
          .get();
  return show(stored ? Json() : call_failure(stored.error()), !stored, command, verb);
}

/// False: the user thought better of it, or nobody can be asked.
bool confirmed(const Command& command, const Verb& verb) {
  if (verb.asks == nullptr || command.has("yes")) return true;
  if (verb.harms != nullptr && !verb.harms(command)) return true;
  const auto yes = confirm(verb.asks, verb.rule.name);
  if (!yes.ok()) fail(yes.error(), kUsage, command.json);
  return yes.ok() && *yes;
}

/// Nothing on that node may mean that its name is wrong.
Result<void> check_asked_node(const Command& command, const SecurityConfig& security) {
  if (!command.has("node")) return {};
  return check_node({command.endpoints, command.timeout, security}, command.get("node"));
}

/// However many there are, the first ones are shown at once, and no more than a page is kept.
int show_list(Client& client, const Question& list, const Command& command, const Verb& verb,
              const SecurityConfig& security) {
  ListPrinter printer(std::cout, command);
  ChildPages pages([&](const Question& page) { return ask_once(client, page, command.timeout); }, list);
  while (!pages.done()) {
    auto page = pages.next();
    if (!page) return fail(page.error(), kNobody, command.json && !printer.any());
    if (page->code != ErrorCode{}) return show(page->body, true, command, verb);
    printer.add(verb.narrow != nullptr ? verb.narrow(std::move(page->body), command) : std::move(page->body));
    if (!std::cout) return fail({ErrorCode::system, "cannot write the answer"}, kSaidNo, false);
  }
  if (!printer.any())
    if (const auto known = check_asked_node(command, security); !known)
      return fail(known.error(), kUsage, command.json);
  printer.end();
  return std::cout ? kDone : fail({ErrorCode::system, "cannot write the answer"}, kSaidNo, false);
}

/// The node walks the tree, so it comes in pages as a list does.
int show_tree(Client& client, const Question& list, const Command& command, const Verb& verb,
              const SecurityConfig& security) {
  ChildrenTree tree(command.has("wide"));
  const auto ask_behind_path = [&](Question page) {
    page.args.erase("after");
    page.args["path"] = tree.path();
    return ask_once(client, page, command.timeout);
  };
  const auto is_here = [&](const Json& instance) {
    return instance.value("node", "") == client.node().name();
  };
  ChildPages pages(ask_behind_path, {"tree", {{"parent", command.get("parent")}}});
  bool any = false;
  while (!pages.done() && std::cout) {
    const auto page = pages.next();
    if (!page) return fail(page.error(), kNobody, false);
    // A node that does not know the verb knows no parents either.
    if (page->code == ErrorCode::invalid && !any) return show_list(client, list, command, verb, security);
    if (page->code != ErrorCode{}) return show(page->body, true, command, verb);
    for (const auto& child : page->body) {
      const bool shown = !verb.narrow(Json::array({child}), command).empty() &&
                         (!command.has("local") || std::ranges::any_of(child.at("instances"), is_here));
      tree.add(child, shown);
      any = any || shown;
    }
    if (any) tree.print(std::cout);
    std::cout.flush();
  }
  if (!any)
    if (const auto known = check_asked_node(command, security); !known)
      return fail(known.error(), kUsage, false);
  tree.print(std::cout);
  return std::cout ? kDone : fail({ErrorCode::system, "cannot write the answer"}, kSaidNo, false);
}

/// In pages, too. As JSON it is one string.
int show_dump(Client& client, const Question& dump, const Command& command, const Verb& verb) {
  ChildPages pages([&](const Question& page) { return ask_once(client, page, command.timeout); }, dump);
  for (bool first = true; !pages.done() && std::cout; first = false) {
    const auto page = pages.next();
    if (!page) return fail(page.error(), kNobody, command.json && first);
    if (!page->body.is_array()) return show(page->body, page->code != ErrorCode{}, command, verb);
    std::string text;
    for (const auto& child : page->body) text += text_field(child, "text");
    text = command.json ? to_line(text) : shown_lines(text);
    if (command.json) text.pop_back();  // its quotes, but for the first
    std::cout << std::string_view(text).substr(command.json && !first ? 1 : 0) << std::flush;
  }
  std::cout << (command.json ? "\"" : "") << std::endl;
  return std::cout ? kDone : fail({ErrorCode::system, "cannot write the answer"}, kSaidNo, false);
}

std::atomic<bool> progress_shown{false};

/// A line that is written over while a person watches; nothing otherwise.
void show_progress(double done, const std::string& text) {
  constexpr int kWidth = 24;
  if (::isatty(STDERR_FILENO) == 0) return;
  progress_shown = true;
  const int full = static_cast<int>(done * kWidth);
  // Without wrapping, because only the last row of a wrapped line would be erased. One write, so that a
  // signal cannot leave the terminal in that mode.
  std::cerr << "\r\033[K\033[?7l[" + std::string(static_cast<std::size_t>(full), '#') +
                   std::string(static_cast<std::size_t>(kWidth - full), '.') + "] " + shown_text(text) +
                   "\033[?7h"
            << std::flush;
}

void end_progress() {
  if (progress_shown.exchange(false)) std::cerr << "\r\033[K" << std::flush;
}

/// What Ctrl-C has left behind, by another connection.
int tell_interrupted(const Question& request, const Command& command, const SecurityConfig& security,
                     ChangePrinter& printer) {
  auto client = connect_to(command.endpoints, command.timeout, security);
  const auto far = client ? how_far(*client, request, command.timeout) : Result<HowFar>(client.error());
  if (!far) {
    if (printer.begun()) printer.end({{"interrupted", true}});
    complain("", "interrupted: the progress is unknown (" + far.error().message + ")");
    return kInterrupted;
  }
  printer.end({{"interrupted", true}, {"asked", far->asked}, {"known", far->known}, {"running", far->run}});
  complain("", interrupted_text(request, *far));
  return kInterrupted;
}

/// A start or stop.
int show_change(Client& client, const Question& request, const Command& command, const Verb& verb,
                const SecurityConfig& security) {
  ChangePrinter printer(std::cout, command.json, request.specs.count);
  const auto take = [&](PartsAnswer part) {
    if (command.json) end_progress();
    printer.add(std::move(part.body));
  };
  const auto asked = ask_interruptibly(client, request, command, take, show_progress);
  end_progress();
  if (!asked) return tell_interrupted(request, command, security, printer);
  if (!*asked) {
    const auto& error = asked->error();
    if (!printer.begun())
      return fail(error, error.code == ErrorCode::invalid ? kUsage : kNobody, command.json);
    printer.add({{"code", to_string(error.code)}, {"error", error.message}});
  }
  const auto answer = printer.end();
  if (!command.json && printer.begun()) verb.print(std::cout, answer, command);
  if (!std::cout.flush()) return fail({ErrorCode::system, "cannot write the answer"}, kSaidNo, false);
  if (!answer.contains("code")) return kDone;
  complain_of(answer, command.json);
  if (answer["code"] == "timeout" && !command.json) complain("", time_over_text(request));
  return *asked ? kSaidNo : kNobody;
}

int run_in_cluster(const Command& command, const Verb& verb) {
  const auto request = verb.request(command);
  if (!request) return fail(request.error(), kUsage, command.json);
  if (!confirmed(command, verb)) return kUsage;
  auto security = security_of(command);
  if (!security) return fail(security.error(), kUsage, command.json);
  auto client = connect_to(command.endpoints, command.timeout, *security, request->of_node);
  if (!client) return fail(client.error(), kNobody, command.json);
  if (request->verb == "call") return show_call(*client, *request, command, verb);
  for (const auto& warning : warnings_about(*client, *request, command.timeout))
    complain("", "warning: " + warning);
  if (request->verb == "send") return show_send(*client, *request, command, verb);
  if (request->verb == "publish") return show_publish(*client, *request, command, verb);
  if (command.has("tree") && !command.json) return show_tree(*client, *request, command, verb, *security);
  if (request->verb == "tag" || request->verb == "list")
    return show_list(*client, *request, command, verb, *security);
  if (request->verb == "dump") return show_dump(*client, *request, command, verb);
  if (request->verb == "start" || request->verb == "stop" || request->verb == "erase")
    return show_change(*client, *request, command, verb, *security);

  auto reply = ask_whole(*client, *request, command.timeout);
  if (!reply && reply.error().code == ErrorCode::invalid) return fail(reply.error(), kUsage, command.json);
  if (!reply) return fail(reply.error(), kNobody, command.json);
  auto& answer = reply->body;
  const bool said_no = reply->code != ErrorCode{};
  if (verb.complete != nullptr && !said_no) verb.complete(*client, command, answer);
  return show(answer, said_no, command, verb);
}

/// A verb of several steps.
int run_steps(const Command& command, const Verb& verb) {
  if (!confirmed(command, verb)) return kUsage;
  auto security = security_of(command);
  if (!security) return fail(security.error(), kUsage, command.json);
  LookOptions options;
  options.endpoints = command.endpoints;
  options.security = *security;
  auto done = verb.run(command, options, show_progress);
  end_progress();
  if (!done) {
    const auto code = done.error().code;
    const bool nobody = code == ErrorCode::node_down;
    return fail(done.error(), code == ErrorCode::invalid ? kUsage : nobody ? kNobody : kSaidNo, command.json);
  }
  return verb.print == nullptr ? kDone : show(*done, done->contains("code"), command, verb);
}

int show_contexts(const Command& command) {
  const auto all = read_contexts();
  if (!all) return fail(all.error(), kUsage, command.json);
  Json list = Json::array();
  TextTable table({"NAME", "CONNECT", "KEY"});
  for (const auto& one : *all) {
    list.push_back(
        {{"name", one.name}, {"connect", one.connect}, {"key", one.key}, {"server_key", one.server_key}});
    table.add({shown_text(one.name), shown_text(one.connect), shown_text(one.key)});
  }
  std::ostringstream text;
  table.print(text);
  if (all->empty()) text.str("there are no contexts; define them in " + shown_text(contexts_file()) + "\n");
  std::cout << (command.json ? to_line(list) + "\n" : text.str()) << std::flush;
  return kDone;
}

int run_here(const Command& command) {
  if (command.verb == "contexts") return show_contexts(command);
  auto done = run_keygen(command);
  if (!done)
    return fail(done.error(), done.error().code == ErrorCode::invalid ? kUsage : kSaidNo, command.json);
  std::ostringstream text;
  print_fields(text, *done);
  std::cout << (command.json ? to_line(*done) + "\n" : text.str()) << std::flush;
  return kDone;
}

int run(const std::vector<std::string>& arguments) {
  if (!arguments.empty() && arguments.front() == "complete")
    return complete({arguments.begin() + 1, arguments.end()});
  ProgramText text;
  text.exit_codes = "0 success, 1 the request failed, 2 usage error, 3 no node answered, 130 interrupted.";
  auto parsed = parse_command_line(arguments, verb_rules(), text);
  const bool json = std::find(arguments.begin(), arguments.end(), "--json") != arguments.end();
  if (!parsed) return fail(parsed.error(), kUsage, json);
  if (!parsed->command) {
    std::cout << parsed->text << std::flush;
    return kDone;
  }
  const auto& verb = verb_named(parsed->command->verb);
  if (verb.run != nullptr) return run_steps(*parsed->command, verb);
  return verb.request == nullptr ? run_here(*parsed->command) : run_in_cluster(*parsed->command, verb);
}

}  // namespace

int main(int argc, char** argv) {
  try {
    return run({argv + 1, argv + argc});
  } catch (const std::exception& e) {
    std::fprintf(stderr, "hubctl: %s\n", e.what());
    return kUsage;
  }
}

}  // namespace processhub::hubctl::program
