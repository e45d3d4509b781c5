#include "tools/zmq-monitor/view/asking.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <random>
#include <thread>

#include "tools/hubctl/ask/large_requests.hpp"
#include "tools/zmq-monitor/load/load_views.hpp"

namespace processhub::monitor {

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds kSecondLook{1'000};
constexpr std::uint32_t kJournalEvents = 4000;  // all that a node keeps

std::function<Result<Json>()> pages_of(const NodeLook& node, const LookOptions& options) {
  auto connected = hubctl::connect_to({node.endpoint}, options.patience, options.security);
  if (!connected) return [error = connected.error()] { return Result<Json>(error); };
  const auto client = std::make_shared<Client>(std::move(*connected));
  const auto ask = [client, patience = options.patience](const Question& page) {
    return hubctl::ask_once(*client, page, patience);
  };
  const auto pages = std::make_shared<hubctl::ChildPages>(ask, Question{"list", {{"specs", true}}});
  return [pages]() -> Result<Json> {
    auto page = pages->next();
    if (!page) return page.error();
    if (page->code != ErrorCode{})
      return Error{page->code, page->body.value("error", "the node refused the request")};
    return std::move(page->body);
  };
}

}  // namespace

Question journal_question(const std::string& subject) {
  return {"events", {{"limit", kJournalEvents}, {"child", subject}}};
}

std::vector<Question> look_questions_and(const std::vector<Question>& more) {
  auto all = look_questions();
  all.insert(all.end(), more.begin(), more.end());
  return all;
}

ByNode answers_of(const ClusterLook& look, std::size_t index) {
  ByNode out;
  for (const auto& node : look.nodes)
    if (node.answered()) out.emplace_back(node.name, node.answer(index));
  return out;
}

std::vector<Listing> listings_of(const ClusterLook& look, const LookOptions& options) {
  std::vector<Listing> out;
  for (const auto& node : look.nodes)
    if (node.answered()) out.push_back({node.name, pages_of(node, options)});
  return out;
}

std::vector<Question> explain_questions(const std::string& id) {
  auto journal = journal_question(id);
  journal.dispensable = true;
  return {{"explain/" + id}, journal};
}

Json explanation_of(const std::string& id, const ClusterLook& look, std::size_t first) {
  auto child = explain_view(id, answers_of(look, first));
  child["events"] = timeline_view(id, answers_of(look, first + 1));
  return child;
}

Result<Json> explain(const LookOptions& options, const std::string& id) {
  auto look = hubctl::look_at(options, explain_questions(id));
  if (!look) return look.error();
  return explanation_of(id, *look, 0);
}

Result<Json> find_hottest(const LookOptions& options, const std::string& what, const std::string& by) {
  const auto watcher = std::random_device()();
  const auto begun =
      hubctl::look_at(options, {{"hot-begin", {{"watcher", watcher}, {"measure_states", by == "state"}}}});
  if (!begun) return begun.error();
  const auto opened = answers_of(*begun, 0);
  const auto busy =
      std::ranges::find_if(opened, [](const auto& one) { return !one.second.value("is_open", true); });
  if (busy == opened.end()) std::this_thread::sleep_for(kSecondLook);
  // Also after a refusal, because it closes the windows that other nodes have opened.
  const auto look =
      hubctl::look_at(options, {{"hot", {{"watcher", watcher}, {"by", by}, {"most", kMostHotRows}}}});
  if (!look) return look.error();
  if (busy != opened.end())
    return {ErrorCode::overloaded, "too many `hot` commands are running on the node " + busy->first};
  return hot_view(answers_of(*look, 0), what, by);
}

Result<Json> measure(const LookOptions& options, const Question& question, RateView view) {
  const auto began = Clock::now();
  const auto before = hubctl::look_at(options, {question});
  if (!before) return before.error();
  std::this_thread::sleep_until(began + kSecondLook);
  const std::chrono::duration<double> seconds = Clock::now() - began;
  const auto now = hubctl::look_at(options, {question});
  if (!now) return now.error();
  return view(*before, *now, seconds.count(), 0);
}

Result<Examination> look_twice(const LookOptions& options) {
  const auto began = Clock::now();
  auto before = hubctl::look_at(options, look_questions());
  if (!before) return before.error();
  // A look that had to wait for a silent node took that long already.
  std::this_thread::sleep_until(began + kSecondLook);
  auto now = hubctl::look_at(options, look_questions_and({journal_question()}));
  if (!now) return now.error();
  const auto seconds = std::chrono::duration<double>(Clock::now() - began).count();
  return examination_of(std::move(*before), std::move(*now), seconds);
}

Result<Diagnosis> find_out(const LookOptions& options) {
  constexpr int kStartTakes = 4;  // looks, with thousands of children
  auto of = look_twice(options);
  if (!of) return of.error();
  auto found = diagnose(*of);
  const auto lost = [&] {
    return std::any_of(found.begin(), found.end(),
                       [](const Finding& f) { return f.check == "runs_nowhere"; });
  };
  for (int look = 0; look < kStartTakes && lost(); ++look) {
    const auto began = Clock::now();
    std::this_thread::sleep_for(kSecondLook);
    auto now = hubctl::look_at(options, look_questions_and({journal_question()}));
    if (!now) return now.error();
    const std::chrono::duration<double> seconds = Clock::now() - began;
    of = examination_of(std::move(of->now), std::move(*now), seconds.count());
    found = diagnose(*of);
  }
  return Diagnosis{std::move(found), entities_view(of->now)};
}

Examination examination_of(ClusterLook before, ClusterLook now, double seconds) {
  Examination out;
  out.journals = answers_of(now, look_questions().size());
  out.before = std::move(before);
  out.now = std::move(now);
  out.seconds = seconds;
  out.now_us = hubctl::wall_us();
  return out;
}

}  // namespace processhub::monitor
