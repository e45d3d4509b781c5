#include "core/runtime/crash/crash_site.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string_view>
#include <utility>

#include "core/base/dying.hpp"
#include "core/protocol/wire/crash_publication.hpp"
#include "core/protocol/wire/note_text.hpp"
#include "core/runtime/crash/crash_note.hpp"

namespace processhub::runtime {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view kReporter = "processhub-report";

std::string absolute_path(const std::string& path) {
  std::error_code ignored;
  return path.empty() ? path : fs::absolute(path, ignored).string();
}

std::string place_of_notes(const HubConfig& config) {
  constexpr std::string_view kSqlite = "sqlite:";
  if (config.crash_file.empty() && !config.store.starts_with(kSqlite)) return config.store;
  return std::string(kSqlite) +
         absolute_path(config.crash_file.empty() ? config.store.substr(kSqlite.size()) : config.crash_file);
}

/// The folder of the file that contains this code. dladdr() would give a path as the loader got it, which may
/// be relative to an earlier working directory.
fs::path folder_of_library() {
  const auto here = reinterpret_cast<std::uintptr_t>(&folder_of_library);
  std::ifstream maps("/proc/self/maps");
  for (std::string line; std::getline(maps, line);) {
    std::size_t digits = 0;
    const auto begin = std::stoull(line, &digits, 16);
    const auto path = line.find('/');
    if (begin <= here && here < std::stoull(line.substr(digits + 1), nullptr, 16) &&
        path != std::string::npos)
      return fs::path(line.substr(path)).parent_path();
  }
  return {};
}

/// -1 if there is no descriptor or no memory left.
int in_memory_file(const CrashContacts& contacts) {
  const auto bytes = protocol::encode_body(contacts);
  const int fd = ::memfd_create("processhub-contacts", MFD_CLOEXEC);
  if (fd < 0 || ::write(fd, bytes.data(), bytes.size()) == static_cast<ssize_t>(bytes.size())) return fd;
  ::close(fd);
  return -1;
}

}  // namespace

CrashSite::CrashSite(const HubConfig& config, NodeId node, bool keeps_notes,
                     std::vector<std::string> workflow_types)
    : process_(::getpid()),
      node_(node.str() + " of hub '" + config.hub_id + "'"),
      contacts_{config.hub_id,
                node,
                keeps_notes ? place_of_notes(config) : std::string(),
                absolute_path(config.security.secret_key_file),
                absolute_path(config.security.server_key_file),
                absolute_path(config.security.second_key_file),
                {},
                config.on_native_crash == "isolate",
                std::move(workflow_types)},
      fd_(in_memory_file(contacts_)) {
  if (fd_ < 0) problem_ = std::string("memfd_create: ") + std::strerror(errno);
  publication_.reserve(protocol::kCrashPublicationCapacity);
  static const auto folder = folder_of_library();
  // In a build tree, or installed.
  for (const auto& path : {folder / kReporter, folder / PROCESSHUB_REPORTER_FOLDER / kReporter})
    if (reporter_.empty() && path.is_absolute() && ::access(path.c_str(), X_OK) == 0) reporter_ = path;
  if (reporter_.empty())
    problem_ = "the program " + std::string(kReporter) + " is neither in " + folder.string() +
               " nor in its folder " + PROCESSHUB_REPORTER_FOLDER;
}

CrashSite::~CrashSite() {
  if (fd_ >= 0) ::close(fd_);
}

void CrashSite::set_members(const std::vector<NodeInfo>& nodes) {
  const auto listens = [&](const NodeInfo& one) {
    return one.id != contacts_.node && one.state != NodeState::down && one.state != NodeState::left;
  };
  std::size_t count = 0;
  bool same = true;
  for (const auto& one : nodes) {
    if (!listens(one)) continue;
    same = same && count < contacts_.members.size() && contacts_.members[count] == one.endpoint;
    ++count;
  }
  if (fd_ < 0 || (same && count == contacts_.members.size())) return;
  auto next = contacts_;
  next.members.clear();
  for (const auto& one : nodes)
    if (listens(one)) next.members.push_back(one.endpoint);
  // dup3() replaces the file atomically, so a crash never finds half of it.
  const int fd = in_memory_file(next);
  if (fd < 0) return;  // tried again with the next snapshot
  if (::dup3(fd, fd_, O_CLOEXEC) >= 0) contacts_.members = std::move(next.members);
  ::close(fd);
}

void CrashSite::set_publisher(CrashPublisher* publisher) {
  publisher_ = publisher;
  if (process_is_dying) wait_for_process_end();  // the faulting thread may be using the previous publisher
}

bool CrashSite::publish(const CrashNote& note) const {
  auto* publisher = publisher_.load();
  if (publisher == nullptr) return false;
  protocol::write_crash_publication(
      publication_, contacts_.hub_id,
      {contacts_.node, note.child.view(), note.fingerprint_value, note.cause.view(), note.place.view(),
       note.time_us, contacts_.isolates_type(note.type.view()) ? note.type.view() : std::string_view(),
       note.uid_value});
  return publisher->publish_crash(publication_);
}

}  // namespace processhub::runtime
