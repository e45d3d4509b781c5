#include "core/store/store_thread.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/check.hpp"
#include "core/base/dying.hpp"

namespace processhub::store {

namespace {
using std::chrono::milliseconds;
using std::chrono::steady_clock;
constexpr milliseconds kPause{50};  // before a batch is said again; doubles
constexpr milliseconds kLongestPause{1'000};

std::size_t bytes_of(const Changes& changes) {
  auto bytes = changes.record->size();
  for (const auto& entry : changes.entries)
    bytes += entry.key.size() + (entry.value ? entry.value->size() : 0);
  for (const auto& message : changes.sent) bytes += message.receiver.size() + message.body.size();
  return bytes;
}

std::size_t bytes_of(const Request& request) {
  return std::visit(
      [](const auto& r) -> std::size_t {
        if constexpr (requires { r.record; }) return r.record ? r.record->size() : 0;
        if constexpr (requires { r.spec; }) return r.spec ? r.spec->size() : 0;
        if constexpr (requires { r.changes; }) return bytes_of(*r.changes);
        if constexpr (requires { r.message->body; }) return r.message->body.size();
        return 0;
      },
      request);
}

bool is_late(const Request& request) {
  const auto* reset = std::get_if<Reset>(&request);
  return reset != nullptr && steady_clock::now() > reset->not_after;
}

/// A reset of no id changes nothing, and is answered `unknown`.
void disarm_late_resets(std::vector<Request>& batch) {
  for (auto& request : batch)
    if (is_late(request)) request = Reset{};
}
}  // namespace

StoreThread::StoreThread(std::unique_ptr<Backend> backend, Report report)
    : backend_(std::move(backend)), report_(std::move(report)), thread_([this] { run(); }) {}

StoreThread::~StoreThread() { close(); }

void StoreThread::ask(Request request, Then then) {
  {
    const LockGuard lock(mutex_);
    if (closing_) return;
    if (waiting_.empty() && under_way_ == 0) since_ = steady_clock::now();
    waiting_.push_back({std::move(request), std::move(then)});
    if (waiting_.size() > 1) return;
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
  StoreLoad out{waiting_.size() + under_way_, done_, {}};
  if (out.waiting > 0)
    out.oldest = std::chrono::duration_cast<std::chrono::microseconds>(steady_clock::now() - since_);
  return out;
}

/// False: the end.
bool StoreThread::wait_for_work(const Batch& batch) {
  UniqueLock lock(mutex_);
  const auto has_work = [&]() PH_REQUIRES(mutex_) {
    return closing_ || !waiting_.empty() || !batch.requests.empty();
  };
  if (parked_.empty())
    changed_.wait(lock, has_work);
  else
    changed_.wait_until(lock, parked_.next_retry(), has_work);
  return !closing_;
}

void StoreThread::take(Batch& batch) {
  const LockGuard lock(mutex_);
  PH_CHECK(under_way_ == batch.requests.size());  // no other batch is in flight
  PH_CHECK(most_ >= 1 && most_ <= kBatch);
  std::size_t bytes = 0;
  for (const auto& request : batch.requests) bytes += bytes_of(request);
  for (; !waiting_.empty() && batch.requests.size() < most_; waiting_.pop_front()) {
    auto& next = waiting_.front();
    if (parked_.hold_if_behind(next)) continue;
    bytes += bytes_of(next.request);
    if (bytes > kBatchBytes && !batch.requests.empty()) break;
    batch.requests.push_back(std::move(next.request));
    batch.thens.push_back(std::move(next.then));
    ++under_way_;
  }
}

void StoreThread::put_back(std::deque<Asked> first) {
  const LockGuard lock(mutex_);
  waiting_.insert(waiting_.begin(), std::make_move_iterator(first.begin()),
                  std::make_move_iterator(first.end()));
  under_way_ = 0;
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

/// Until it is done or refused. Nothing: the end. A node that cannot poll has no store, whatever the reason.
std::optional<Result<std::vector<Answer>>> StoreThread::carry_out(std::vector<Request>& batch) {
  PH_CHECK(!batch.empty());
  const bool is_poll = batch.size() == 1 && std::holds_alternative<Look>(batch.front());
  for (auto pause = kPause;; pause = std::min(2 * pause, kLongestPause)) {
    halt_if_dying();
    disarm_late_resets(batch);
    ++attempts_;
    for (auto& request : batch) stamp(request, attempts_);
    auto answers = backend_->carry_out(batch);
    PH_CHECK(!answers || answers->size() == batch.size());
    if (answers) note({});
    if (answers || (answers.error().code == ErrorCode::refused && !is_poll)) return answers;
    note(answers.error().message);
    if (!wait_for(pause)) return std::nullopt;
    began_ = Clock::now();
  }
}

void StoreThread::on_done(Batch& batch, std::vector<Answer>& answers, Clock::time_point began) {
  const auto now = Clock::now();
  most_ = std::min(2 * most_, kBatch);
  slowest_ = std::max(slowest_, now - began_);
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (!std::holds_alternative<Look>(batch.requests[i])) continue;
    answers[i].slowest = std::chrono::duration_cast<std::chrono::microseconds>(std::exchange(slowest_, {}));
    answers[i].refused = parked_.lasting(now);
    snapshots_.end_idle(now);
  }
  const LockGuard lock(mutex_);
  PH_CHECK(under_way_ == answers.size() && batch.thens.size() == answers.size());
  under_way_ = 0;
  done_ += answers.size();
  since_ = began;  // what waits came while this was under way
}

void StoreThread::on_refused(Batch& batch, std::string why) {
  std::deque<Asked> all;
  for (std::size_t i = 0; i < batch.requests.size(); ++i)
    all.push_back({std::move(batch.requests[i]), std::move(batch.thens[i])});
  batch = {};
  most_ = std::max<std::size_t>(all.size() / 2, 1);
  if (all.size() == 1) {
    const auto now = Clock::now();
    parked_.park(std::move(all.front()), std::move(why), now, now - began_);
    all.clear();
  }
  put_back(std::move(all));
}

/// False: the end.
bool StoreThread::retry_parked() {
  began_ = Clock::now();
  std::vector<Request> one{parked_.to_retry().request};
  auto answers = carry_out(one);
  if (!answers) return false;
  if (!*answers) {
    const auto now = Clock::now();
    parked_.on_refused_again(answers->error().message, now, now - began_);
    return true;
  }
  const auto then = std::move(parked_.to_retry().then);
  put_back(parked_.release());
  then(std::move((*answers)->front()));
  return true;
}

/// A server has its next batch before the answers to the last one are given, which takes a while.
void StoreThread::run() {
  const auto retry_is_due = [this] { return !parked_.empty() && Clock::now() >= parked_.next_retry(); };
  Batch batch;
  Batch next;
  for (bool sent = false; wait_for_work(batch); std::swap(batch, next)) {
    PH_CHECK(next.requests.empty());
    PH_CHECK(!sent || !batch.requests.empty());  // no retry overtakes a batch that was sent ahead
    if (batch.requests.empty() && retry_is_due() && !retry_parked()) return;
    if (!std::exchange(sent, false)) take(batch);
    if (batch.requests.empty()) continue;
    const auto began = began_ = Clock::now();
    auto answers = carry_out(batch.requests);
    if (!answers) return;
    if (!*answers) {
      on_refused(batch, answers->error().message);
      continue;
    }
    on_done(batch, **answers, began);
    if (!retry_is_due()) take(next);
    halt_if_dying();
    sent = backend_->send_ahead(next.requests);
    for (std::size_t i = 0; i < batch.thens.size(); ++i) batch.thens[i](std::move((**answers)[i]));
    batch.requests.clear();
    batch.thens.clear();
  }
}

}  // namespace processhub::store
