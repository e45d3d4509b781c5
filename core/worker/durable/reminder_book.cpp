#include "core/worker/durable/reminder_book.hpp"

#include <algorithm>
#include <string_view>

namespace processhub::runtime {

namespace {

constexpr std::string_view kRunning = "ph.running/";

/// "ph.running/DUE/NAME"
std::string private_name(const ReminderBook::Key& key) {
  return std::string(kRunning) + std::to_string(key.first) + '/' + key.second;
}

ReminderBook::Key key_of(const Reminder& reminder) {
  const auto& name = reminder.name;
  return {reminder.due, name.starts_with(kRunning) ? name.substr(name.find('/', kRunning.size()) + 1) : name};
}

}  // namespace

void ReminderBook::load(std::vector<Reminder> stored) {
  std::stable_partition(stored.begin(), stored.end(),
                        [](const Reminder& one) { return !one.name.starts_with(kRunning); });
  for (auto& reminder : stored) {
    if (auto name = key_of(reminder).second; !all_.contains(name)) reminder.name = std::move(name);
    set(std::move(reminder));
  }
}

void ReminderBook::set(Reminder reminder) {
  auto name = reminder.name;
  all_[std::move(name)] = std::move(reminder);
}

bool ReminderBook::is_running(const Reminder& reminder) const {
  return !running_.empty() && reminder.name.starts_with(kRunning) && running_.contains(key_of(reminder));
}

std::optional<std::uint64_t> ReminderBook::next() const {
  std::optional<std::uint64_t> first;
  for (const auto& [name, reminder] : all_)
    if (!is_running(reminder)) first = std::min(first.value_or(reminder.due), reminder.due);
  return first;
}

std::uint64_t ReminderBook::earliest() const {
  const auto first = std::ranges::min_element(all_, {}, [](const auto& one) { return one.second.due; });
  return first != all_.end() ? std::max<std::uint64_t>(first->second.due, 1) : 0;
}

std::vector<ReminderBook::Key> ReminderBook::due(std::uint64_t now) const {
  std::vector<Key> keys;
  for (const auto& [name, reminder] : all_)
    if (reminder.due <= now && !is_running(reminder)) keys.push_back(key_of(reminder));
  std::ranges::sort(keys);
  return keys;
}

const Reminder* ReminderBook::begin(const Key& key) {
  const auto name = private_name(key);
  if (const auto found = all_.find(key.second); found != all_.end() && found->second.due == key.first) {
    auto reminder = std::move(all_.extract(found).mapped());
    reminder.name = name;
    set(std::move(reminder));
  }
  const auto found = all_.find(name);
  if (found == all_.end()) return nullptr;
  running_.insert(key);
  return &found->second;
}

bool ReminderBook::has_successor(const Key& key) const {
  return all_.contains(private_name(key)) && all_.contains(key.second);
}

void ReminderBook::end(const Key& key) {
  running_.erase(key);
  all_.erase(private_name(key));
}

ReminderBook::Failed ReminderBook::fail(const Key& key, std::uint64_t now) {
  auto found = all_.find(private_name(key));
  const bool is_private = found != all_.end();
  if (!is_private) found = all_.find(key.second);
  if (found == all_.end() || found->second.due != key.first) return {};
  auto reminder = std::move(all_.extract(found).mapped());
  const bool was_retry = reminder.failures > 0;
  if (++reminder.failures >= kMostFailures) {
    reminder.name = key.second;
    return {was_retry, std::move(reminder)};
  }
  reminder.due = now + (std::uint64_t{1'000'000} << (reminder.failures - 1));
  if (is_private) reminder.name = private_name({reminder.due, key.second});
  set(std::move(reminder));
  return {was_retry, {}};
}

}  // namespace processhub::runtime
