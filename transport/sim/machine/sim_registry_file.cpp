#include "transport/sim/machine/sim_registry_file.hpp"

#include "core/base/check.hpp"

namespace processhub::sim {

void SimRegistryFile::save(const protocol::RegistryUpdate& update) {
  commit_until(scheduler_.now());
  add_rows(update,
           writes_.emplace_back(scheduler_.now() + rng_.between({}, kLongestWrite), protocol::RegistryRows())
               .second);
}

void SimRegistryFile::commit_until(Time time) {
  for (; !writes_.empty() && writes_.front().first <= time; writes_.pop_front())
    for (auto& [key, value] : writes_.front().second) {
      if (value)
        rows_[key] = std::move(value);
      else
        rows_.erase(key);
    }
}

void SimRegistryFile::close(bool finishes) {
  commit_until(finishes ? kNever : scheduler_.now());
  writes_.clear();
}

std::shared_ptr<protocol::RegistryUpdate> SimRegistryFile::read() const {
  auto content = std::make_shared<protocol::RegistryUpdate>();
  for (const auto& [key, value] : rows_) {
    const bool is_readable = value && read_row(key, *value, *content);
    PH_CHECK(is_readable);
  }
  return content;
}

protocol::RegistryRows& SimRegistryFile::rows() {
  commit_until(scheduler_.now());
  return rows_;
}

}  // namespace processhub::sim
