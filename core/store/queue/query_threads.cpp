#include "core/store/queue/query_threads.hpp"

#include <system_error>
#include <utility>

#include "core/base/clock.hpp"
#include "core/base/thread_name.hpp"

namespace processhub::store {

void QueryThreads::ask(Query query, Store::Then then) {
  const auto deadline = boot_now() + query.patience;
  UniqueLock lock(mutex_);
  if (closing_) return;
  try {
    if (open_ >= threads_.size() && threads_.size() < kThreads) threads_.emplace_back([this] { serve(); });
  } catch (const std::system_error& e) {
    lock.unlock();
    return then(Query::Answer{
        .page = Error{ErrorCode::system, std::string("cannot create a thread for a query: ") + e.what()}});
  }
  ++open_;
  jobs_.push_back({std::move(query), std::move(then), deadline});
  changed_.notify_one();
}

void QueryThreads::close() {
  UniqueLock lock(mutex_);
  closing_ = true;
  for (const auto& reader : readers_) reader->interrupt();
  auto threads = std::exchange(threads_, {});
  lock.unlock();
  changed_.notify_all();
  for (auto& thread : threads) thread.join();
}

void QueryThreads::serve() {
  name_this_thread("ph-query");
  constexpr std::chrono::seconds kIdleConnection{30};
  ReaderPtr reader;
  for (;;) {
    UniqueLock lock(mutex_);
    changed_.wait_for(lock, kIdleConnection,
                      [this]() PH_REQUIRES(mutex_) { return closing_ || !jobs_.empty(); });
    if (const bool ends = closing_; ends || jobs_.empty()) {
      lock.unlock();
      replace(reader, nullptr);
      if (ends) return;
      continue;
    }
    const auto job = std::move(jobs_.front());
    jobs_.pop_front();
    lock.unlock();
    auto result = run(job, reader);
    lock.lock();
    --open_;
    lock.unlock();
    job.then(Query::Answer{.page = std::move(result)});
  }
}

/// A kept connection may have broken while it was idle, so a new one gets a second attempt.
Result<Bytes> QueryThreads::run(const Job& job, ReaderPtr& reader) {
  if (boot_now() >= job.deadline)
    return {ErrorCode::overloaded, "the query has waited too long for other queries"};
  const bool was_kept = reader != nullptr;
  try {
    if (!was_kept) replace(reader, backend_.open_reader());
    reader->deadline = job.deadline;
    return job.query.run(*reader);
  } catch (const std::exception& e) {
    replace(reader, nullptr);
    if (boot_now() >= job.deadline)
      return {ErrorCode::timeout,
              "the query took too long: its fields may lack an index, or the table of views is locked"};
    return was_kept ? run(job, reader)
                    : Error{ErrorCode::system, std::string("the query failed: ") + e.what()};
  }
}

/// The old connection is closed outside the lock.
void QueryThreads::replace(ReaderPtr& reader, ReaderPtr next) {
  reader.swap(next);
  const LockGuard lock(mutex_);
  readers_.erase(next);
  if (reader) readers_.insert(reader);
  if (reader && closing_) reader->interrupt();
}

}  // namespace processhub::store
