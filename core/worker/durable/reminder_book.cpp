#include "core/worker/durable/reminder_book.hpp"

#include <algorithm>
#include <string_view>

#include "core/api/sending.hpp"

namespace processhub::runtime {

namespace {

constexpr std::string_view kRunning = "ph.running/";
constexpr std::uint64_t kMicrosecondsPerSecond = 1'000'000;

/// "ph.running/DUE/NAME"
std::string private_name(const ReminderBook::Key& key) {
  return std::string(kRunning) + std::to_string(key.first) + '/' + key.second;
}

ReminderBook::Key key_of(const Reminder& reminder) {
  const auto& name = reminder.name;
  return {reminder.due, name.starts_with(kRunning) ? name.substr(name.find('/', kRunning.size()) + 1) : name};
}

}  // namespace

bool ReminderBook::is_reserved(std::string_view name) { return name.starts_with(kRunning); }

void ReminderBook::load(std::vector<Reminder> stored) {
  std::stable_partition(stored.begin(), stored.end(),
                        [](const Reminder& one) { return !one.name.starts_with(kRunning); });
  for (auto& reminder : stored) {
    if (auto name = key_of(reminder).second; !all_.contains(name) && reminder.failures < kMostFailures)
      reminder.name = std::move(name);
    set(std::move(reminder));
  }
}

ReminderBook::Key ReminderBook::set(Reminder reminder) {
  auto key = key_of(reminder);
  const bool is_private = reminder.name == private_name(key);
  if (!is_private) all_.erase(reminder.name);
  while (find(key) != nullptr) ++key.first;
  reminder.due = key.first;
  if (is_private) reminder.name = private_name(key);
  auto name = reminder.name;
  all_.emplace(std::move(name), std::move(reminder));
  return key;
}

bool ReminderBook::is_running(const Reminder& reminder) const {
  return !running_.empty() && reminder.name.starts_with(kRunning) && running_.contains(key_of(reminder));
}

std::optional<std::uint64_t> ReminderBook::next() const {
  std::optional<std::uint64_t> first;
  for (const auto& [name, reminder] : all_)
    if (!is_running(reminder)) first = std::min(first.value_or(UINT64_MAX), next_attempt(reminder));
  return first;
}

std::uint64_t ReminderBook::earliest() const {
  const auto first =
      std::ranges::min_element(all_, {}, [this](const auto& one) { return next_attempt(one.second); });
  return first != all_.end() ? std::max<std::uint64_t>(next_attempt(first->second), 1) : 0;
}

std::vector<ReminderBook::Key> ReminderBook::due(std::uint64_t now) const {
  std::vector<Key> keys;
  for (const auto& [name, reminder] : all_)
    if (next_attempt(reminder) <= now && !is_running(reminder)) keys.push_back(key_of(reminder));
  std::ranges::sort(keys);
  return keys;
}

const Reminder* ReminderBook::find(const Key& key) const {
  auto found = all_.find(private_name(key));
  if (found == all_.end()) found = all_.find(key.second);
  return found != all_.end() && found->second.due == key.first ? &found->second : nullptr;
}

std::optional<Reminder> ReminderBook::take(const Key& key) {
  running_.erase(key);
  skipped_until_.erase(key);
  const auto* found = find(key);
  if (found == nullptr) return std::nullopt;
  return std::move(all_.extract(all_.find(found->name)).mapped());
}

/// Under its own name, by which the worker can cancel it, unless a successor has that.
void ReminderBook::put_back(Reminder reminder, const std::string& name) {
  reminder.name = all_.contains(name) ? private_name({reminder.due, name}) : name;
  set(std::move(reminder));
}

void ReminderBook::begin(const Key& key) {
  auto reminder = take(key).value();
  reminder.name = private_name(key);
  set(std::move(reminder));
  running_.insert(key);
}

bool ReminderBook::has_successor(const Key& key) const {
  return all_.contains(private_name(key)) && all_.contains(key.second);
}

void ReminderBook::end(const Key& key) { take(key); }

std::uint32_t ReminderBook::fail(const Key& key, std::uint64_t now, const std::string& why) {
  auto reminder = take(key);
  if (!reminder) return 0;
  if (reminder->id == 0) reminder->id = reminder->due + 1;
  const auto failures = ++reminder->failures;
  if (failures < kMostFailures) {
    reminder->due = now + (kMicrosecondsPerSecond << (failures - 1));
    put_back(std::move(*reminder), key.second);
  } else {
    reminder->due = now;
    reminder->error = storable_text(why);
    reminder->name = private_name({now, key.second});
    set(std::move(*reminder));
  }
  return failures;
}

/// The pause grows with the wait, so that an entity can become dormant.
void ReminderBook::skip(const Key& key, std::uint64_t now) {
  put_back(take(key).value(), key.second);
  skipped_until_[key] = now + std::clamp((now - std::min(now, key.first)) / 4, kMicrosecondsPerSecond,
                                         600 * kMicrosecondsPerSecond);
}

bool ReminderBook::is_retried(const Reminder& reminder, std::uint64_t now) const {
  const auto is_same = [&](const Reminder& known) {
    return known.failures > 0 && key_of(known).second == reminder.name && known.message == reminder.message &&
           known.body == reminder.body && reminder.due <= std::max(known.due, now + kMicrosecondsPerSecond);
  };
  for (auto at = all_.lower_bound(std::string(kRunning)); at != all_.end() && at->first.starts_with(kRunning);
       ++at)
    if (is_same(at->second)) return true;
  const auto named = all_.find(reminder.name);
  return named != all_.end() && is_same(named->second);
}

bool ReminderBook::has_skipped() const {
  return std::ranges::any_of(skipped_until_, [this](const auto& one) { return find(one.first) != nullptr; });
}

std::uint64_t ReminderBook::next_attempt(const Reminder& reminder) const {
  const auto skipped = skipped_until_.empty() ? skipped_until_.end() : skipped_until_.find(key_of(reminder));
  return skipped != skipped_until_.end() ? skipped->second : reminder.due;
}

}  // namespace processhub::runtime
