#include "core/store/queue/store_thread.hpp"

#include <algorithm>
#include <atomic>
#include <utility>

#include "core/base/check.hpp"
#include "core/base/clock.hpp"
#include "core/base/dying.hpp"
#include "core/base/thread_name.hpp"

namespace processhub::store {

namespace {
using std::chrono::milliseconds;
using std::chrono::steady_clock;
constexpr milliseconds kPause{50};  // before a batch is said again; doubles
constexpr milliseconds kRenewalIsLate{900};
constexpr milliseconds kLongestPause{1'000};

bool is_late(const Request& request) {
  const auto* reset = std::get_if<Reset>(&request);
  return reset != nullptr && steady_clock::now() > reset->not_after;
}

/// A reset of no id changes nothing, and is answered `unknown`.
void disarm_late_resets(std::vector<Request>& batch) {
  for (auto& request : batch)
    if (is_late(request)) request = Reset{};
}

/// The main connection reports an outage, and watch_renewal() a failure of this one alone.
std::unique_ptr<StoreThread> thread_for_leases(const Backend& backend) {
  auto own = backend.open_for_leases();
  return own ? std::make_unique<StoreThread>(
                   std::move(own), [](const std::string&) {}, "ph-lease")
             : nullptr;
}
}  // namespace

StoreThread::StoreThread(std::unique_ptr<Backend> backend, Report report, const char* thread_name)
    : backend_(std::move(backend)),
      report_(std::move(report)),
      leases_(thread_for_leases(*backend_)),
      thread_([this, thread_name] {
        name_this_thread(thread_name);
        run();
      }) {}

StoreThread::~StoreThread() { close(); }

/// It may be asked on both connections. The first answer counts.
struct StoreThread::Renewal {
  Renewal(Request keep, Then reply) : request(std::move(keep)), then(std::move(reply)) {}
  void answer(Answer&& given) {
    if (!is_answered.exchange(true)) then(std::move(given));
  }

  const Request request;
  const Then then;
  const Time asked = boot_now();
  std::atomic<bool> is_answered{false};
};

void StoreThread::ask_any(Request request, Then then) {
  if (auto* query = std::get_if<Query>(&request))
    return format() < 3 ? then(Query::Answer{.page = Error{ErrorCode::refused, kNeedsFormat3}})
                        : queries_.ask(std::move(*query), std::move(then));
  if (leases_ && std::holds_alternative<KeepLease>(request))
    return renew_lease(std::move(request), std::move(then));
  if (!leases_ || !std::holds_alternative<Look>(request)) return push(std::move(request), std::move(then));
  push(std::move(request), [this, then = std::move(then)](Answer look) {
    watch_renewal(answer_to<Look>(look));
    then(std::move(look));
  });
}

void StoreThread::renew_lease(Request&& request, Then&& then) {
  UniqueLock lock(mutex_);
  if (renewal_) {
    lock.unlock();
    return push(std::move(request), std::move(then));
  }
  renewal_ = std::make_shared<Renewal>(request, std::move(then));
  leases_->push(std::move(request), [this, renewal = renewal_](Answer answer) {
    {
      const LockGuard again(mutex_);
      renewal_ = nullptr;
    }
    renewal->answer(std::move(answer));
  });
}

/// This connection has just answered a poll. It stands in while the lease's own one is refused or hangs.
void StoreThread::watch_renewal(Look::Answer& look) {
  UniqueLock lock(mutex_);
  const auto renewal = renewal_;
  lock.unlock();
  if (!renewal || boot_now() - renewal->asked < kRenewalIsLate) return;
  if (!renewal->is_answered)
    return push(Request(renewal->request), [renewal](Answer answer) { renewal->answer(std::move(answer)); });
  const auto why = leases_->trouble();
  look.findings.push_back({"store_lease_connection",
                           "the lease shares the node's main connection to the store, because its own one " +
                               (why.empty() ? "does not answer" : "fails: " + why),
                           "allow each node two connections, in the server and in the pooler"});
}

void StoreThread::push(Request&& request, Then&& then) {
  const auto now = boot_now();
  {
    const LockGuard lock(mutex_);
    if (closing_) return;
    queue_.push(std::move(request), std::move(then), now);
    if (!std::exchange(is_idle_, false)) return;
  }
  changed_.notify_one();
}

void StoreThread::close() {
  {
    const LockGuard lock(mutex_);
    closing_ = true;
  }
  changed_.notify_one();
  backend_->interrupt();
  if (leases_) leases_->close();
  queries_.close();
  if (thread_.joinable()) thread_.join();
}

std::string StoreThread::trouble() const {
  const LockGuard lock(mutex_);
  return trouble_;
}

Result<Answer> StoreThread::read_snapshot(std::uint64_t& snapshot, const Request& request) try {
  auto open = snapshots_.take(snapshot);
  if (!open && snapshot != 0) return {ErrorCode::timeout, "the snapshot has ended: it was idle for a minute"};
  if (!open && snapshots_.full())
    return {ErrorCode::overloaded,
            std::to_string(OpenSnapshots::kMost) + " exports run at this node already"};
  if (!open) {
    auto opened = backend_->open_snapshot();
    if (!opened) return opened.error();
    open = std::move(*opened);
  }
  auto answer = open->read(request);
  snapshot = snapshots_.put(snapshot, std::move(open));
  return answer;
} catch (const std::exception& e) {
  return {ErrorCode::system, std::string("the snapshot cannot be read: ") + e.what()};
}

StoreLoad StoreThread::load() const {
  const LockGuard lock(mutex_);
  return queue_.load(boot_now());
}

/// False: the end.
bool StoreThread::wait_for_work(Batch& batch, bool is_sent) {
  UniqueLock lock(mutex_);
  if (is_sent) return !closing_;
  while (!closing_) {
    queue_.fill(batch, began_ = boot_now());
    if (!batch.requests.empty() || !batch.dropped.empty()) return true;
    is_idle_ = true;
    if (const auto due = queue_.next_due(); due != kNever)
      changed_.wait_for(lock, due - began_);
    else
      changed_.wait(lock);
  }
  return false;
}

void StoreThread::note(const std::string& trouble) {
  {
    const LockGuard lock(mutex_);
    if (closing_ || trouble_ == trouble) return;  // close() interrupts the backend, which then fails
    trouble_ = trouble;
  }
  report_(trouble);
}

/// False: the end.
bool StoreThread::wait_for(milliseconds pause) {
  UniqueLock lock(mutex_);
  return !changed_.wait_for(lock, pause, [this]() PH_REQUIRES(mutex_) { return closing_; });
}

void StoreThread::begin_attempt(std::vector<Request>& batch) {
  halt_if_dying();
  disarm_late_resets(batch);
  ++attempts_;
  for (auto& request : batch) stamp(request, attempts_);
}

/// Until it is done or refused. Nothing: the end. A node that cannot poll has no store, whatever the reason.
std::optional<Result<std::vector<Answer>>> StoreThread::carry_out(std::vector<Request>& batch, bool is_sent) {
  if (batch.empty()) return std::vector<Answer>();
  const bool is_poll = batch.size() == 1 && std::holds_alternative<Look>(batch.front());
  for (auto pause = kPause;; pause = std::min(2 * pause, kLongestPause)) {
    if (!std::exchange(is_sent, false)) begin_attempt(batch);
    auto answers = backend_->carry_out(batch);
    PH_CHECK(!answers || answers->size() == batch.size());
    if (answers) note({});
    if (answers || (answers.error().code != ErrorCode::unknown && !is_poll)) return answers;
    note(answers.error().message);
    if (!wait_for(pause)) return std::nullopt;
    began_ = boot_now();
  }
}

/// A server has its next batch before the answers to the last one are given, which takes a while.
void StoreThread::run() {
  Batch batch;
  Batch next;
  Time previous_end{};
  for (bool is_sent = false; wait_for_work(batch, is_sent); std::swap(batch, next)) {
    // In a backlog, giving the answers is a part of what each batch costs.
    if (previous_end != Time()) began_ = previous_end;
    auto answers = carry_out(batch.requests, is_sent);
    if (!answers) return;
    const auto now = boot_now();
    {
      const LockGuard lock(mutex_);
      queue_.finish(batch, std::move(*answers), now - began_, now);
      queue_.fill(next, now);
    }
    previous_end = next.requests.empty() ? Time() : now;
    begin_attempt(next.requests);
    is_sent = backend_->send_ahead(next.requests);
    batch.reply();
    snapshots_.end_idle(steady_clock::now());
  }
}

}  // namespace processhub::store
