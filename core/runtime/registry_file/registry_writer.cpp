#include "core/runtime/registry_file/registry_writer.hpp"

#include <chrono>
#include <exception>
#include <utility>

#include "core/base/thread_name.hpp"

namespace processhub::runtime {

RegistryWriter::RegistryWriter(Write write, Report report)
    : write_(std::move(write)), report_(std::move(report)), thread_([this] { run(); }) {}

void RegistryWriter::save(protocol::RegistryUpdate&& update) {
  const LockGuard lock(mutex_);
  queue_.push_back({std::move(update), std::exchange(next_replaces_all_, false)});
  changed_.notify_one();
}

void RegistryWriter::replace_with_next() {
  const LockGuard lock(mutex_);
  next_replaces_all_ = true;
}

void RegistryWriter::close() {
  {
    const LockGuard lock(mutex_);
    is_closing_ = true;
    changed_.notify_one();
  }
  if (thread_.joinable()) thread_.join();
}

std::string RegistryWriter::trouble() const {
  const LockGuard lock(mutex_);
  return trouble_;
}

void RegistryWriter::run() {
  name_this_thread("ph-registry");
  for (bool is_open = true; is_open;) {
    std::vector<Queued> updates;
    is_open = wait_for_updates(updates);
    for (const auto& [update, replaces_all] : updates) {
      if (replaces_all) unwritten_.clear();
      unwritten_replace_all_ = unwritten_replace_all_ || replaces_all;
      add_rows(update, unwritten_);
    }
    if (!unwritten_.empty()) write_unwritten();
  }
  write_ = nullptr;
}

bool RegistryWriter::wait_for_updates(std::vector<Queued>& updates) {
  constexpr std::chrono::seconds kRetryAfter{1};
  UniqueLock lock(mutex_);
  if (unwritten_.empty())
    changed_.wait(lock, [this]() PH_REQUIRES(mutex_) { return is_closing_ || !queue_.empty(); });
  else
    changed_.wait_for(lock, kRetryAfter, [this]() PH_REQUIRES(mutex_) { return is_closing_; });
  updates.swap(queue_);
  return !is_closing_;
}

void RegistryWriter::write_unwritten() {
  std::string trouble;
  try {
    write_(unwritten_, unwritten_replace_all_);
    unwritten_.clear();
    unwritten_replace_all_ = false;
  } catch (const std::exception& error) {
    trouble = error.what();
  }
  {
    const LockGuard lock(mutex_);
    if (std::exchange(trouble_, trouble) == trouble) return;
  }
  report_(trouble);
}

}  // namespace processhub::runtime
