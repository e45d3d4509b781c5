#include "tools/hubctl/verbs/view_verbs.hpp"

#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <list>
#include <map>
#include <thread>

#include "core/api/views.hpp"
#include "core/base/clock.hpp"
#include "core/base/text/shown_text.hpp"
#include "core/base/text/strings.hpp"
#include "tools/hubctl/ask/large_requests.hpp"
#include "tools/hubctl/forms/printers.hpp"

namespace processhub::hubctl {

Result<Json> find_page(Client& client, const FindRequest& request, std::chrono::milliseconds timeout) {
  const auto page =
      client.call_raw(find_id(request.type), kFindMessage, encode(request), timeout, true).get();
  return page ? json_to_show(*page) : page.error();
}

std::string id_before(std::string prefix) {
  if (prefix.empty()) return prefix;
  const auto last = static_cast<unsigned char>(prefix.back());
  prefix.pop_back();
  while (!is_utf8(prefix)) prefix.pop_back();
  if (last > '!') prefix += static_cast<char>(std::min<int>(last - 1, '~'));
  return prefix;
}

namespace {

Result<std::vector<FieldEquals>> conditions_of(const Command& command) {
  std::vector<FieldEquals> all;
  if (!command.has("where")) return all;
  for (const auto& text : command.repeated.at("where")) {
    const auto equals = text.find('=');
    const auto field = text.substr(0, equals);
    if (field.empty()) return {ErrorCode::invalid, "entities: --where '" + text + "' is not FIELD=VALUE"};
    if (std::ranges::count(all, field, &FieldEquals::field) != 0)
      return {ErrorCode::invalid, "entities: --where names the field '" + field + "' twice"};
    all.push_back(equals == std::string::npos ? FieldEquals(field, nullptr)
                                              : FieldEquals(field, text.substr(equals + 1)));
  }
  return all;
}

/// Overload, the loss of a node, or an unavailable store.
bool is_transient(const Error& error) {
  using enum ErrorCode;
  const auto codes = {overloaded,  timeout, node_down, unknown, moved,
                      partitioned, stopped, discarded, system};
  return std::ranges::count(codes, error.code) != 0;
}

/// The retries of one request, with growing pauses.
struct Backoff {
  Time ends{};
  Time next_attempt{};
  Duration pause = std::chrono::milliseconds(50);

  bool allows_retry(const Error& error) {
    pause = std::min<Duration>(2 * pause, std::chrono::seconds(2));
    next_attempt = boot_now() + pause;
    return is_transient(error) && next_attempt < ends;
  }
};

/// One run of `views rebuild`. It lists the ids first, so that the progress has a total.
class ViewRebuild {
 public:
  ViewRebuild(Client& client, const Command& command, const Progress& progress)
      : client_(client), command_(command), progress_(progress) {}

  /// `interval`: between two workers.
  Result<Json> run(Duration interval) {
    auto ids = entity_ids(FindRequest::Form::outdated);  // also with --all: it fails if the type has no view
    if (ids && command_.has("all")) ids = entity_ids(FindRequest::Form::ids);
    if (!ids) return ids.error();
    const auto children = with_retries([&] { return child_ids(); });
    if (!children) return children.error();
    ids->insert(ids->end(), children->begin(), children->end());
    std::ranges::sort(*ids);  // for a type without entities, the query has listed the children too
    ids->erase(std::unique(ids->begin(), ids->end()), ids->end());
    rebuild(*ids, interval);
    const auto remaining = ids->size() - finished();
    if (remaining != 0 || ids->empty() || is_blocked()) return summary(remaining);
    const auto outdated = entity_ids(FindRequest::Form::outdated);
    if (!outdated) return outdated.error();
    for (const auto& id : *outdated)
      failures_.try_emplace(
          id, Error{ErrorCode::refused, "its view is still outdated; all nodes must have the same class"});
    return summary(0);
  }

 private:
  using Ids = std::vector<std::string>;
  static constexpr std::size_t kMostOpen = 64;

  /// It keeps its place while it waits for a retry, so overload slows the rebuild down.
  struct OpenCall {
    std::string id{};
    Backoff backoff{};
    std::optional<Future<Bytes>> answer{};
  };

  const std::string& type() const { return command_.words[1]; }
  std::size_t finished() const { return rebuilt_ + gone_ + failures_.size(); }
  /// The cause is not in single workers, so the others would fail too.
  bool is_blocked() const { return unreached_ >= kMostOpen; }
  Backoff new_backoff() const { return {boot_now() + 6 * command_.timeout}; }

  template <class Attempt>
  std::invoke_result_t<Attempt> with_retries(Attempt attempt) const {
    for (auto backoff = new_backoff();; std::this_thread::sleep_for(backoff.pause))
      if (auto result = attempt(); result || !backoff.allows_retry(result.error())) return result;
  }

  Result<Ids> entity_ids(FindRequest::Form form) {
    Ids ids;
    FindRequest request{.type = type(), .limit = kMaxFindLimit, .form = form};
    for (std::size_t examined = 0;;) {
      const auto page = with_retries([&] { return find_page(client_, request, command_.timeout); });
      if (!page) return page.error();
      for (const auto& row : page->at("rows")) ids.push_back(row.at("id"));
      examined += page->value("examined", page->at("rows").size());
      request.after = page->value("next", "");
      if (request.after.empty()) return ids;
      if (is_report_due()) report(finished() == 0 ? 0 : 1, std::to_string(examined) + " entities examined");
    }
  }

  Result<Ids> child_ids() const {
    Ids ids;
    ChildPages pages([&](const Question& page) { return ask_once(client_, page, command_.timeout); },
                     {"list"});
    while (!pages.done()) {
      const auto page = pages.next();
      if (!page) return page.error();
      if (page->code != ErrorCode{}) return {page->code, page->body.value("error", "")};
      for (const auto& child : page->body)
        if (child.value("type", "") == type() && child.value("durable", false) && !child.contains("entity"))
          ids.push_back(child.at("id"));
    }
    return ids;
  }

  void rebuild(const Ids& ids, Duration interval) {
    constexpr std::chrono::milliseconds kPoll{2};
    std::list<OpenCall> open;
    auto next = ids.begin();
    for (auto due = boot_now(); finished() < ids.size() && !is_blocked();
         std::this_thread::sleep_for(kPoll)) {
      const auto now = boot_now();
      due = std::max<Time>(due, now - 10 * kPoll);  // no burst after a stall
      for (; next != ids.end() && open.size() < kMostOpen && due <= now; due += interval)
        open.push_back({*next++, new_backoff()});
      open.remove_if([&](OpenCall& call) { return advance(call); });
      if (is_report_due())
        report(static_cast<double>(finished()) / static_cast<double>(ids.size()),
               std::to_string(finished()) + " of " + std::to_string(ids.size()) + " views, " +
                   std::to_string(failures_.size()) + " failed");
    }
  }

  /// True: it has ended.
  bool advance(OpenCall& call) {
    if (!call.answer && boot_now() >= call.backoff.next_attempt)
      call.answer = client_.call_raw(call.id, kRebuildView, {}, command_.timeout);
    if (!call.answer || !call.answer->ready()) return false;
    const auto saved = std::exchange(call.answer, std::nullopt)->get();
    if (!saved && call.backoff.allows_retry(saved.error())) return false;
    const bool is_unreached =
        !saved && (is_transient(saved.error()) || saved.error().code == ErrorCode::refused);
    unreached_ = is_unreached ? unreached_ + 1 : 0;
    if (saved)
      ++rebuilt_;
    else if (saved.error().code == ErrorCode::no_such_child)
      ++gone_;
    else
      failures_.try_emplace(call.id, saved.error());
    return true;
  }

  bool is_report_due() const { return boot_now() >= next_report_; }
  /// A rebuild can take hours, so a log file gets lines too.
  void report(double done, const std::string& text) {
    const bool is_terminal = ::isatty(STDERR_FILENO) != 0;
    next_report_ = boot_now() + std::chrono::milliseconds(is_terminal ? 100 : 5'000);
    if (is_terminal) return progress_(done, text);
    std::cerr << "hubctl: " << text << std::endl;
  }

  Json summary(std::size_t remaining) const {
    Json out{{"rebuilt", rebuilt_},
             {"gone", gone_},
             {"failed", failures_.size()},
             {"remaining", remaining},
             {"children", Json::array()}};
    for (const auto& [id, error] : failures_)
      out["children"].push_back({{"id", id}, {"code", to_string(error.code)}, {"error", error.message}});
    if (failures_.empty()) return out;
    const auto& [id, error] = *failures_.begin();
    out.update({{"code", to_string(error.code)}, {"error", id + ": " + error.message}});
    return out;
  }

  Client& client_;
  const Command& command_;
  const Progress& progress_;
  std::size_t rebuilt_ = 0;
  std::size_t gone_ = 0;       ///< stopped since they were listed
  std::size_t unreached_ = 0;  ///< consecutive failures that did not come from a worker
  std::map<std::string, Error> failures_{};
  Time next_report_{};
};

Result<Json> run_views(const Command& command, const LookOptions& options, const Progress& progress) {
  if (command.words[0] != "rebuild") return {ErrorCode::invalid, "views takes: rebuild TYPE"};
  const auto rate = parse_number(command.get("rate", "200"), "--rate", 100'000);
  if (!rate || *rate == 0) return {ErrorCode::invalid, "views: --rate must be a number from 1 to 100000"};
  auto client = connect_to(options.endpoints, command.timeout, options.security, false);
  if (!client) return client.error();
  return ViewRebuild(*client, command, progress)
      .run(Duration(std::chrono::seconds(1)) / static_cast<std::int64_t>(*rate));
}

void print_rebuilt(std::ostream& out, const Json& answer, const Command& /*command*/) {
  out << answer.at("rebuilt") << " rebuilt";
  for (const auto* count : {"gone", "failed", "remaining"})
    if (answer.at(count) != 0) out << ", " << answer.at(count) << ' ' << count;
  out << '\n';
}

}  // namespace

Result<Json> list_views(const Command& command, const LookOptions& options) {
  if (command.has("state"))
    return {ErrorCode::invalid, "entities: --state does not go with --where or --view"};
  const auto conditions = conditions_of(command);
  if (!conditions) return conditions.error();
  auto client = connect_to(options.endpoints, command.timeout, options.security);
  if (!client) return client.error();
  const auto prefix = command.has("prefix") ? command.words[0] + '/' + command.get("prefix") : "";
  FindRequest request{command.words[0], *conditions, id_before(prefix), kMaxFindLimit};
  ListPrinter as_json(std::cout, command);
  TextTable table({"ID", "VIEW"});
  do {
    auto page = find_page(*client, request, command.timeout);
    if (!page) return page;
    auto& rows = page->at("rows");
    std::erase_if(rows.get_ref<Json::array_t&>(),
                  [&](const Json& row) { return !row.value("id", "").starts_with(prefix); });
    if (command.json) {
      as_json.add(rows);
    } else {
      for (const auto& row : rows)
        table.add(
            {shown_text(row.value("id", "")), row.contains("view") ? shown_text(to_line(row["view"])) : "-"});
      table.print(std::cout);
    }
    if (!std::cout.flush()) return {ErrorCode::system, "cannot write the answer"};
    request.after = page->value("next", "");
  } while (!request.after.empty() && request.after.substr(0, prefix.size()) <= prefix);
  if (command.json) as_json.end();
  return Json();
}

Verb views_verb() {
  return {.rule = {"views",
                   "rebuild TYPE",
                   "saves the outdated and missing views of a type again",
                   2,
                   2,
                   {{"all", "", "every entity: for a view() that has changed, but has the same fields"},
                    {"rate", "N", "at most N workers a second (default: 200)"}},
                   {"views rebuild order --rate 1000"}},
          .print = print_rebuilt,
          .run = run_views};
}

}  // namespace processhub::hubctl
