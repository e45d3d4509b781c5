// A worker that uses every way to other threads, and the outside world that it is given. For tests on threads
// and in virtual time.
#pragma once

#include <atomic>
#include <condition_variable>
#include <coroutine>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <stdexcept>
#include <string>

#include "processhub/processhub.hpp"

namespace io_worker {

namespace ph = processhub;

/// A library whose operations end when the test says so, on the test's thread.
class Outside {
 public:
  using Callback = std::function<void(const std::string&)>;
  void begin(Callback callback) {
    const std::lock_guard lock(mutex_);
    open_.push_back(std::move(callback));
  }
  bool has_open() {
    const std::lock_guard lock(mutex_);
    return !open_.empty();
  }
  Callback take() {
    const std::lock_guard lock(mutex_);
    auto first = std::move(open_.front());
    open_.pop_front();
    return first;
  }
  /// Returns once unblock() has been called.
  void block() {
    ++blocked;
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return unblocked_; });
  }
  void unblock() {
    const std::lock_guard lock(mutex_);
    unblocked_ = true;
    changed_.notify_all();
  }
  ph::WorkerHandle handle() {
    const std::lock_guard lock(mutex_);
    return handle_;
  }
  void set_handle(ph::WorkerHandle handle) {
    const std::lock_guard lock(mutex_);
    handle_ = std::move(handle);
  }

  std::atomic<int> objects{0};  ///< workers that exist
  std::atomic<int> blocked{0};  ///< functions that have called block()
  ph::Promise<std::string> promise{};

 private:
  std::mutex mutex_{};
  std::condition_variable changed_{};
  bool unblocked_ = false;
  std::deque<Callback> open_{};
  ph::WorkerHandle handle_{};
};

/// The library's awaitable. It writes into itself, and into a buffer of the coroutine.
struct ReadInto {
  Outside& outside;
  std::string& buffer;
  std::size_t size = 0;

  bool await_ready() const noexcept { return false; }
  void await_suspend(std::coroutine_handle<> waiting) {
    outside.begin([this, waiting](const std::string& text) {
      size = (buffer = text).size();
      waiting.resume();
    });
  }
  std::size_t await_resume() const noexcept { return size; }
};

enum class Way { foreign, completion, completion_with_timeout, future, blocking, waiting_blocking, throwing };

struct Fetch {
  using ph_answer = std::string;
  Way way{};
  PROCESSHUB_FIELDS(way)
};
/// Gives out a handle, and answers with the count.
struct Subscribe {
  using ph_answer = int;
  PROCESSHUB_FIELDS()
};

class IoWorker : public ph::Worker {
 public:
  explicit IoWorker(Outside& outside) : outside_(outside) { ++outside_.objects; }
  IoWorker(const IoWorker&) = delete;
  IoWorker& operator=(const IoWorker&) = delete;
  ~IoWorker() override { --outside_.objects; }

  static void handlers(ph::Handlers<IoWorker>& h) { h.on<&IoWorker::fetch>().on<&IoWorker::subscribe>(); }
  int& state() { return count_; }

 private:
  int subscribe(const Subscribe&) {
    outside_.set_handle(ctx().handle());
    return count_;
  }
  ph::Task<ph::Result<std::string>> fetch(Fetch m) {
    auto text = co_await get(m.way);
    if (!ph::detail::inside_worker()) throw std::logic_error("resumed outside of a turn");
    ++count_;
    co_return text;
  }
  ph::Task<ph::Result<std::string>> get(Way way) {
    std::string buffer(100, '.');  // on the heap, so that a sanitizer sees a use after its end
    const auto start = [this](auto done) { outside_.begin(done); };
    switch (way) {
      case Way::foreign:
        co_await ReadInto{outside_, buffer};
        break;
      case Way::completion:
        co_return co_await ctx().completion<std::string>(start);
      case Way::completion_with_timeout:
        co_return co_await ctx().completion<std::string>(start, std::chrono::milliseconds(50));
      case Way::future:
        co_return co_await outside_.promise.future();
      case Way::blocking:
        co_return co_await ctx().blocking(
            [&] { return buffer.substr(0, ph::detail::inside_worker() ? 0 : 3); });
      case Way::waiting_blocking:
        co_return co_await ctx().blocking([&] {
          outside_.block();
          return buffer = name_;
        });
      case Way::throwing:
        try {
          co_await ctx().blocking([] { throw std::runtime_error("no route"); });
        } catch (const std::runtime_error& e) {
          buffer = e.what();
        }
    }
    co_return buffer;
  }

  Outside& outside_;
  const std::string name_ = std::string(50, 'n');
  int count_ = 0;
};

inline ph::WorkerTypes types_for(Outside& outside) {
  return ph::WorkerTypes{}.add<IoWorker>("io", [&outside] { return std::make_unique<IoWorker>(outside); });
}

}  // namespace io_worker
