#include "core/runtime/hooks/spec_alterer.hpp"

#include <chrono>
#include <exception>
#include <utility>

#include "core/api/error_text.hpp"
#include "core/base/clock.hpp"
#include "core/base/thread_name.hpp"
#include "core/runtime/calls/let_go.hpp"

namespace processhub::runtime {

SpecAlterer::SpecAlterer(AlterRule rule, Duration deadline,
                         std::function<void(const std::string& id, const std::string& what)> threw)
    : rule_(std::move(rule)), deadline_(deadline), threw_(std::move(threw)), thread_([this] { work(); }) {}

SpecAlterer::~SpecAlterer() { stop(); }

void SpecAlterer::alter(std::vector<Hook> handlers, Specs specs, Done done) {
  auto job = std::make_shared<Job>();
  job->handlers = std::move(handlers);
  job->specs = std::move(specs);
  job->done = std::move(done);
  bool refused = false;
  {
    const LockGuard lock(mutex_);
    job->deadline = rule_.queue_counts || jobs_.empty() ? boot_now() + deadline_ : kNever;
    refused = stopping_;
    if (!refused) jobs_.push_back(job);
  }
  more_.notify_one();
  if (refused) job->end({ErrorCode::stopped, "the hub has stopped"});
}

std::size_t SpecAlterer::expire(Time now) {
  const auto expired = take_expired(now);
  if (expired.empty()) return 0;
  std::string slow;
  {
    const LockGuard lock(mutex_);
    slow = running_;
  }
  const auto limit = std::chrono::duration_cast<std::chrono::milliseconds>(deadline_).count();
  for (const auto& job : expired) {
    job->end({ErrorCode::timeout, "hook '" + slow + "' (" + rule_.event +
                                      ") was not done within hook_timeout (" + std::to_string(limit) +
                                      " ms): nothing was started"});
  }
  return expired.size();
}

std::vector<std::shared_ptr<SpecAlterer::Job>> SpecAlterer::take_expired(Time now) {
  std::vector<std::shared_ptr<Job>> expired;
  const LockGuard lock(mutex_);
  while (!jobs_.empty() && jobs_.front()->deadline < now) {
    expired.push_back(std::move(jobs_.front()));
    jobs_.pop_front();
    if (!jobs_.empty() && jobs_.front()->deadline == kNever) jobs_.front()->deadline = now + deadline_;
  }
  return expired;
}

void SpecAlterer::stop() {
  std::deque<std::shared_ptr<Job>> refused;
  {
    const LockGuard lock(mutex_);
    stopping_ = true;
    refused.swap(jobs_);
  }
  more_.notify_all();
  for (const auto& job : refused) job->end({ErrorCode::stopped, "the hub has stopped"});
  if (thread_.joinable()) thread_.join();
}

void SpecAlterer::work() {
  name_this_thread("ph-alter-spec");
  watch_for_exit();
  UniqueLock lock(mutex_);
  for (;;) {
    more_.wait(lock, [&]() PH_REQUIRES(mutex_) { return stopping_ || !jobs_.empty(); });
    if (stopping_) return;
    const auto job = jobs_.front();  // stays there, so that expire() finds it
    if (!rule_.queue_counts) job->deadline = boot_now() + deadline_;
    lock.unlock();
    run(*job);
    lock.lock();
    if (!jobs_.empty() && jobs_.front() == job) jobs_.pop_front();
  }
}

void SpecAlterer::run(Job& job) {
  for (auto& spec : job.specs) {
    for (const auto& handler : job.handlers) {
      if (job.ended) return;
      std::string why;
      if (!apply(handler, spec, why) && rule_.throw_refuses)
        return job.end({ErrorCode::start_failed, exception_text("hook '" + handler.id + "'", why)});
    }
  }
  job.end(std::move(job.specs));
}

bool SpecAlterer::apply(const Hook& handler, ChildSpec& spec, std::string& why) {
  {
    const LockGuard lock(mutex_);
    running_ = handler.id;
  }
  auto changed = spec;
  try {
    handler.alter(changed);
    spec = std::move(changed);
    return true;
  } catch (const std::exception& e) {
    why = e.what();
  } catch (...) {
    why = "something that is not a std::exception";
  }
  if (!rule_.throw_refuses) threw_(handler.id, why);
  return false;
}

}  // namespace processhub::runtime
