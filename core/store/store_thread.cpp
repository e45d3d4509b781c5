#include "core/store/store_thread.hpp"

#include <algorithm>
#include <utility>

#include "core/dying.hpp"

namespace processhub::store {

namespace {
using std::chrono::milliseconds;
using std::chrono::steady_clock;
constexpr milliseconds kPause{50};  // before a batch is said again; doubles
constexpr milliseconds kLongestPause{1'000};
}  // namespace

StoreThread::StoreThread(std::unique_ptr<Backend> backend, Report report)
    : backend_(std::move(backend)), report_(std::move(report)), thread_([this] { run(); }) {}

StoreThread::~StoreThread() { close(); }

void StoreThread::ask(Request request, Then then) {
  {
    const std::lock_guard lock(mutex_);
    if (closing_) return;
    if (waiting_.empty() && under_way_ == 0) since_ = steady_clock::now();
    waiting_.emplace_back(std::move(request), std::move(then));
    if (waiting_.size() > 1) return;
  }
  changed_.notify_one();
}

void StoreThread::close() {
  {
    const std::lock_guard lock(mutex_);
    closing_ = true;
  }
  changed_.notify_one();
  backend_->interrupt();
  if (thread_.joinable()) thread_.join();
}

std::string StoreThread::trouble() const {
  const std::lock_guard lock(mutex_);
  return trouble_;
}

StoreLoad StoreThread::load() const {
  const std::lock_guard lock(mutex_);
  StoreLoad out{waiting_.size() + under_way_, done_, {}};
  if (out.waiting > 0)
    out.oldest = std::chrono::duration_cast<std::chrono::microseconds>(steady_clock::now() - since_);
  return out;
}

/// False: the end.
bool StoreThread::wait_for_work(const Batch& batch) {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [&] { return closing_ || !waiting_.empty() || !batch.requests.empty(); });
  return !closing_;
}

void StoreThread::take(Batch& batch) {
  const std::lock_guard lock(mutex_);
  for (; !waiting_.empty() && batch.requests.size() < kBatch; waiting_.pop_front(), ++under_way_) {
    batch.requests.push_back(std::move(waiting_.front().first));
    batch.thens.push_back(std::move(waiting_.front().second));
  }
}

void StoreThread::note(const std::string& trouble) {
  {
    const std::lock_guard lock(mutex_);
    if (trouble_ == trouble) return;
    trouble_ = trouble;
  }
  report_(trouble);
}

/// False: the end.
bool StoreThread::wait_for(milliseconds pause) {
  std::unique_lock lock(mutex_);
  return !changed_.wait_for(lock, pause, [this] { return closing_; });
}

/// Nothing: the end.
std::optional<std::vector<Answer>> StoreThread::carry_out(const Batch& batch) {
  const auto began = steady_clock::now();
  auto answers = backend_->carry_out(batch.requests);
  for (auto pause = kPause; !answers; pause = std::min(2 * pause, kLongestPause)) {
    note(answers.error().message);
    if (!wait_for(pause)) return std::nullopt;
    halt_if_dying();
    answers = backend_->carry_out(batch.requests);
  }
  note({});
  const std::lock_guard lock(mutex_);
  under_way_ = 0;
  done_ += batch.requests.size();
  since_ = began;  // what waits came while this was under way
  return std::move(*answers);
}

/// A server has its next batch before the answers to the last one are given, which takes a while.
void StoreThread::run() {
  Batch batch;
  Batch next;
  for (bool sent = false; wait_for_work(batch); std::swap(batch, next)) {
    if (!sent) take(batch);
    halt_if_dying();
    auto answers = carry_out(batch);
    if (!answers) return;
    take(next);
    halt_if_dying();
    sent = backend_->send_ahead(next.requests);
    for (std::size_t i = 0; i < batch.thens.size(); ++i) batch.thens[i](std::move((*answers)[i]));
    batch.requests.clear();
    batch.thens.clear();
  }
}

}  // namespace processhub::store
