// QueryThreads: runs queries apart from the store's thread, so that a slow one delays no save. Each thread
// has a connection of its own, and starts when it is first needed. Any thread.
#pragma once

#include <condition_variable>
#include <deque>
#include <memory>
#include <set>
#include <thread>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/store/backend.hpp"

namespace processhub::store {

class QueryThreads {
 public:
  static constexpr std::size_t kThreads = 4;

  explicit QueryThreads(const Backend& backend) : backend_(backend) {}
  QueryThreads(const QueryThreads&) = delete;
  QueryThreads& operator=(const QueryThreads&) = delete;
  ~QueryThreads() { close(); }

  /// The caller bounds the number of open queries.
  void ask(Query query, Store::Then then);
  /// As Store::close().
  void close();

 private:
  struct Job {
    Query query{};
    Store::Then then{};
    Time deadline{};
  };
  using ReaderPtr = std::shared_ptr<Reader>;

  void serve();
  Result<Bytes> run(const Job& job, ReaderPtr& reader);
  void replace(ReaderPtr& reader, ReaderPtr next);

  const Backend& backend_;
  Mutex mutex_{};
  std::condition_variable changed_{};
  std::deque<Job> jobs_ PH_GUARDED_BY(mutex_){};
  std::vector<std::thread> threads_ PH_GUARDED_BY(mutex_){};
  std::set<ReaderPtr> readers_ PH_GUARDED_BY(mutex_){};
  std::size_t open_ PH_GUARDED_BY(mutex_) = 0;  ///< jobs that wait or run
  bool closing_ PH_GUARDED_BY(mutex_) = false;
};

}  // namespace processhub::store
