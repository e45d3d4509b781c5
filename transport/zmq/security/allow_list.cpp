#include "transport/zmq/security/allow_list.hpp"

#include <fmt/format.h>
#include <strings.h>
#include <sys/stat.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <system_error>
#include <utility>

#include "transport/zmq/security/curve_keys.hpp"

namespace processhub::zmq_detail {
namespace {

constexpr std::int64_t kSecond = 1'000'000'000;
/// Two changes within one tick of the file system's clock bear the same time, and a file that is being
/// written is half a file.
constexpr std::int64_t kJustNow = 2 * kSecond;

std::int64_t to_ns(const timespec& time) { return time.tv_sec * kSecond + time.tv_nsec; }

std::int64_t now_ns() {
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME, &now);
  return to_ns(now);
}

bool is_public_key_file(const std::string& name) {
  const auto extension = std::filesystem::path(name).extension().string();
  return ::strcasecmp(extension.c_str(), ".pub") == 0;
}

}  // namespace

Result<AllowList> AllowList::open(const std::string& directory, std::set<std::string> fixed) {
  AllowList list(directory, std::move(fixed));
  if (directory.empty()) return list;
  const auto files = list.list();
  if (!files) return files.error();
  list.read(*files);
  list.news_.added.clear();
  return list;
}

bool AllowList::allows(std::string_view public_key) {
  look();
  return fixed_.contains(std::string(public_key)) || owners_.contains(public_key);
}

Principal AllowList::owner_of(std::string_view public_key) const {
  const auto owner = owners_.find(public_key);
  if (owner == owners_.end()) return {};
  const auto& rights = owner->second.rights;
  const bool of_one_node = !rights.listed.empty() && rights.has(Right::node);
  return of_one_node || !fixed_.contains(std::string(public_key)) ? owner->second : Principal();
}

AllowList::News AllowList::take_news() { return std::exchange(news_, {}); }

void AllowList::look() {
  if (directory_.empty()) return;
  const auto files = list();
  if (!files) {  // whoever removes the folder locks all out
    note({".", 0, 0, 0}, files.error().message);
    return read({});
  }
  noted_.erase(".");
  if (!settled_ || *files != files_) read(*files);
}

Result<std::vector<AllowList::File>> AllowList::list() const {
  std::vector<File> out;
  std::error_code error;
  std::filesystem::directory_iterator entry(directory_, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    const auto name = entry->path().filename().string();
    struct stat info {};
    // Hidden files are what editors and orchestrators keep for themselves.
    if (name.starts_with('.') || ::stat(entry->path().c_str(), &info) != 0 || !S_ISREG(info.st_mode))
      continue;
    out.push_back({name, info.st_ino, info.st_size, to_ns(info.st_mtim)});
  }
  if (error)
    return {ErrorCode::system, fmt::format("cannot read directory {}: {}", directory_, error.message())};
  std::sort(out.begin(), out.end(), [](const File& a, const File& b) { return a.name < b.name; });
  return out;
}

void AllowList::read(const std::vector<File>& files) {
  const auto now = now_ns();
  std::map<std::string, AllowedKey> keys;
  for (const auto& file : files) read(file, keys);
  files_ = files;
  settled_ =
      std::none_of(files.begin(), files.end(), [&](const File& f) { return now - f.changed_ns < kJustNow; });
  keys_ = std::move(keys);
  const auto before = std::exchange(owners_, {});
  for (const auto& [file, key] : keys_)
    owners_.try_emplace(key.public_key,
                        Principal{std::filesystem::path(file).stem().string(), {}, key.rights});
  for (const auto& [key, owner] : before)
    if (!fixed_.contains(key) && !owners_.contains(key)) news_.removed.insert(key);
  for (const auto& [key, owner] : owners_) {
    if (fixed_.contains(key)) continue;
    const auto known = before.find(key);
    if (known == before.end())
      news_.added.insert(key);
    else if (known->second != owner)
      news_.changed.insert(key);
  }
}

void AllowList::read(const File& file, std::map<std::string, AllowedKey>& keys) {
  const auto path = (std::filesystem::path(directory_) / file.name).string();
  const auto key = read_allowed_key(path);
  if (!is_public_key_file(file.name)) {
    return note(file, key ? path + " holds a key, but is ignored: only files named *.pub are used"
                          : path + " is not a key file, and is ignored");
  }
  if (key) {
    noted_.erase(file.name);
    keys[file.name] = *key;
    return;
  }
  const auto before = keys_.find(file.name);
  if (before != keys_.end() && now_ns() - file.changed_ns < kSecond) {  // it is being written
    keys[file.name] = before->second;
    return;
  }
  note(file, key.error().message + "; the file grants no access");
}

void AllowList::note(const File& file, std::string text) {
  auto& said = noted_[file.name];
  if (said == text) return;
  said = text;
  news_.notes.push_back(std::move(text));
}

}  // namespace processhub::zmq_detail
