#include "tools/hubctl/verbs/interruptible.hpp"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <future>
#include <vector>

#include "core/base/containers.hpp"
#include "tools/hubctl/ask/large_requests.hpp"
#include "tools/hubctl/forms/tables.hpp"

namespace processhub::hubctl {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr milliseconds kNotices{50};           // Ctrl-C, and the answer
constexpr milliseconds kFirstProgress{1'000};  // what is done sooner needs none
constexpr int kShareOfTime = 10;  // of the wait, at most one such part goes into looking how far it is

std::atomic<bool> interrupted{false};

class CatchesInterrupt {
 public:
  CatchesInterrupt() {
    struct sigaction action {};
    action.sa_handler = [](int) { interrupted = true; };
    action.sa_flags = static_cast<int>(SA_RESTART | SA_RESETHAND);
    ::sigaction(SIGINT, &action, &before_);
  }
  CatchesInterrupt(const CatchesInterrupt&) = delete;
  CatchesInterrupt& operator=(const CatchesInterrupt&) = delete;
  ~CatchesInterrupt() {
    if (!interrupted) ::sigaction(SIGINT, &before_, nullptr);
  }

 private:
  struct sigaction before_ {};
};

bool is_stop(const Question& question) { return question.verb == "stop" || question.verb == "erase"; }

/// The ids that a request names, in eight bytes each.
class NamedIds {
 public:
  explicit NamedIds(const Question& question) {
    if (auto next = question.specs.next)
      while (const auto spec = next()) add(spec->value("id", ""));
    for (const auto& id : question.args.value("ids", Json::array())) add(id.get<std::string>());
    std::sort(hashes_.begin(), hashes_.end());
    hashes_.erase(std::unique(hashes_.begin(), hashes_.end()), hashes_.end());
  }
  std::size_t size() const { return hashes_.size(); }
  bool contains(const std::string& id) const {
    return std::binary_search(hashes_.begin(), hashes_.end(), local_hash(id));
  }
  /// What all begin with: the cluster then lists no others.
  const std::string& common_begin() const { return begin_; }

 private:
  void add(const std::string& id) {
    if (hashes_.empty()) begin_ = id;
    begin_.erase(std::mismatch(begin_.begin(), begin_.end(), id.begin(), id.end()).first, begin_.end());
    hashes_.push_back(local_hash(id));
  }
  std::vector<std::uint64_t> hashes_{};
  std::string begin_{};
};

Question listing(const Question& question, const NamedIds& ids) {
  const auto& args = question.args;
  if (args.contains("tag")) return {"tag", {{"tag", args["tag"]}}};
  if (args.contains("parent")) return {"list", {{"parent", args["parent"]}}};
  return {"list", {{"contains", args.value("prefix", ids.common_begin())}}};
}

void show_count(const Progress& progress, std::size_t done, std::size_t all) {
  if (all == 0) return progress(0, std::to_string(done) + " children");
  progress(static_cast<double>(done) / static_cast<double>(all),
           std::to_string(done) + " of " + std::to_string(all));
}

}  // namespace

Result<HowFar> how_far(Client& client, const Question& question, milliseconds patience) {
  const NamedIds ids(question);
  const auto prefix = question.args.value("prefix", "");
  HowFar out{ids.size(), 0, 0};
  ChildPages pages([&](const Question& page) { return ask_once(client, page, patience); },
                   listing(question, ids));
  while (!pages.done()) {
    const auto page = pages.next();
    if (!page) return page.error();
    if (page->code != ErrorCode{}) return Error{page->code, page->body.value("error", "")};
    for (const auto& child : page->body) {
      const auto id = child.value("id", "");
      if ((out.asked > 0 && !ids.contains(id)) || !id.starts_with(prefix)) continue;
      const auto instances = child.value("instances", Json::array());
      ++out.known;
      out.run += std::any_of(instances.begin(), instances.end(),
                             [](const Json& i) { return state_of(i) == "running"; });
    }
  }
  return out;
}

std::string interrupted_text(const Question& question, const HowFar& far) {
  const auto number = [](std::size_t n) { return std::to_string(n); };
  if (is_stop(question)) {
    const auto gone = far.asked == 0
                          ? std::string()
                          : number(far.asked - far.known) + " of " + number(far.asked) + " are stopped, ";
    return "interrupted: " + gone + number(far.known) +
           " remain; the cluster completes the requests that it has received, and the same `" +
           question.verb + "` ends the rest";
  }
  return "interrupted: " + number(far.run) + " of " + number(far.asked) + " run, " +
         number(far.known - far.run) + " are starting, " + number(far.asked - far.known) +
         " do not exist; the cluster completes the requests that it has received, and `ensure` starts the "
         "rest";
}

std::string time_over_text(const Question& question) {
  if (!is_stop(question)) return "--timeout has expired; `ensure` with a longer timeout starts the rest";
  return std::string("--timeout has expired") +
         (question.args.contains("ids") ? "" : ", and more may be left than were counted") + "; the same `" +
         question.verb + "` ends the rest";
}

std::optional<Result<void>> ask_interruptibly(Client& client, const Question& question,
                                              const Command& command,
                                              const std::function<void(PartsAnswer)>& take,
                                              const Progress& progress) {
  const CatchesInterrupt catches;
  std::atomic<std::size_t> answered{0};
  auto answer = std::async(std::launch::async, [&] {
    return ask_in_parts(client, question, [&](PartsAnswer part) {
      if (part.body.contains("children")) answered += part.body["children"].size();
      take(std::move(part));
    });
  });
  // Parts tell by themselves how far it is. For a single one the cluster is asked.
  const bool one_part = is_stop(question) ? question.args.contains("ids")
                                          : question.specs.count <= kMostInAPart || command.has("rollback");
  auto look_at = Clock::now() + kFirstProgress;
  std::optional<Client> second;
  while (answer.wait_for(kNotices) != std::future_status::ready) {
    if (interrupted) {
      client.close();  // which ends the request here
      return std::nullopt;
    }
    if (Clock::now() < look_at || ::isatty(STDERR_FILENO) == 0) continue;
    if (!one_part) {
      // JSON that goes to the same terminal would be written over.
      if (!command.json || ::isatty(STDOUT_FILENO) == 0) show_count(progress, answered, question.specs.count);
      continue;
    }
    const auto began = Clock::now();
    if (!second)
      if (auto made = connect_to(command.endpoints, kFirstProgress, security_files(command)))
        second = std::move(*made);
    const auto far = second ? how_far(*second, question, kFirstProgress) : Result<HowFar>(Error{});
    if (far) show_count(progress, is_stop(question) ? far->asked - far->known : far->run, far->asked);
    look_at =
        Clock::now() + std::max<Clock::duration>(kFirstProgress / 2, kShareOfTime * (Clock::now() - began));
  }
  return answer.get();
}

}  // namespace processhub::hubctl
