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

void put_all(protocol::Writer& w, const Reminders& all) {
  w.array(all.size());
  for (const auto& [name, reminder] : all) put_reminder(w, reminder);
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
  if (!is_private) forget(reminder.name);
  while (find(key) != nullptr) ++key.first;
  reminder.due = key.first;
  if (is_private) reminder.name = private_name(key);
  insert(std::move(reminder));
  waiting_.insert(attempt_of(key));
  return key;
}

void ReminderBook::insert(Reminder reminder) {
  encoded_.clear();
  auto name = reminder.name;
  all_.emplace(std::move(name), std::move(reminder));
}

bool ReminderBook::forget(const std::string& name) {
  const auto found = all_.find(name);
  if (found == all_.end()) return false;
  remove(found);
  return true;
}

Reminder ReminderBook::remove(Reminders::const_iterator at) {
  encoded_.clear();
  auto key = key_of(at->second);
  if (running_.erase(key) == 0) waiting_.erase(attempt_of(std::move(key)));
  return std::move(all_.extract(at).mapped());
}

/// Null for a small book, which is not worth a second copy.
const Bytes* ReminderBook::encoded() const {
  constexpr std::size_t kMany = 64;
  if (all_.size() < kMany) {
    Bytes().swap(encoded_);
    return nullptr;
  }
  if (protocol::Writer w(encoded_); encoded_.empty()) put_all(w, all_);
  return &encoded_;
}

std::size_t ReminderBook::encoded_size() const {
  const auto* bytes = encoded();
  return bytes != nullptr ? bytes->size() : 0;
}

void ReminderBook::put(protocol::Writer& w) const {
  const auto* bytes = encoded();
  bytes != nullptr ? w.raw(*bytes) : put_all(w, all_);
}

std::optional<std::uint64_t> ReminderBook::next() const {
  return waiting_.empty() ? std::nullopt : std::optional(waiting_.begin()->first);
}

std::uint64_t ReminderBook::earliest() const {
  if (all_.empty()) return 0;
  const auto running = running_.empty() ? UINT64_MAX : running_.begin()->first;
  return std::max<std::uint64_t>(std::min(next().value_or(UINT64_MAX), running), 1);
}

std::vector<ReminderBook::Key> ReminderBook::due(std::uint64_t now, std::size_t most) const {
  std::vector<Key> keys;
  for (const auto& [time, key] : waiting_) {
    if (time > now || keys.size() == most) break;
    keys.push_back(key);
  }
  std::ranges::sort(keys);
  return keys;
}

const Reminder* ReminderBook::find(const Key& key) const {
  auto found = all_.find(private_name(key));
  if (found == all_.end()) found = all_.find(key.second);
  return found != all_.end() && found->second.due == key.first ? &found->second : nullptr;
}

std::optional<Reminder> ReminderBook::take(const Key& key) {
  const auto* found = find(key);
  auto taken = found != nullptr ? std::optional(remove(all_.find(found->name))) : std::nullopt;
  skipped_until_.erase(key);
  return taken;
}

/// Under its own name, by which the worker can cancel it, unless a successor has that.
void ReminderBook::put_back(Reminder reminder, const std::string& name) {
  reminder.name = all_.contains(name) ? private_name({reminder.due, name}) : name;
  set(std::move(reminder));
}

void ReminderBook::begin(const Key& key) {
  auto reminder = take(key).value();
  reminder.name = private_name(key);
  insert(std::move(reminder));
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
  auto reminder = take(key).value();
  skipped_until_[key] = now + std::clamp((now - std::min(now, key.first)) / 4, kMicrosecondsPerSecond,
                                         600 * kMicrosecondsPerSecond);
  put_back(std::move(reminder), key.second);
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

ReminderBook::Attempt ReminderBook::attempt_of(Key key) const {
  const auto skipped = skipped_until_.find(key);
  const auto time = skipped != skipped_until_.end() ? skipped->second : key.first;
  return {time, std::move(key)};
}

}  // namespace processhub::runtime
