// processhub-report: started by a node whose worker has crashed it, while that node waits. It sends the crash
// mark with its stack to the other nodes and the store, so that nobody starts the child again even if the
// node's own publication of the mark is lost. It is a fresh process because the node's memory may be corrupt
// and its locks held.
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <future>
#include <span>
#include <sstream>
#include <thread>

#include "core/base/text/shown_text.hpp"
#include "core/protocol/wire/note_text.hpp"
#include "core/runtime/crash/crash_site.hpp"
#include "core/store/row_text.hpp"
#include "processhub/client.hpp"
#include "transport/assembly/open_store.hpp"

namespace processhub::reporter {
namespace {

using namespace runtime;
using protocol::CrashMark;

/// It may outlive its node: a store can be locked until the node has died.
constexpr unsigned kLifetimeSeconds = 20;
constexpr std::chrono::milliseconds kPatience{2'000};
constexpr std::size_t kMostConnections = 16;

void complain(const std::string& text) {
  std::fprintf(stderr, "processhub-report: %s\n", shown_text(text).c_str());
}

std::optional<CrashContacts> read_contacts() {
  Bytes bytes;
  std::array<char, 4096> part{};
  for (ssize_t size = 0; (size = ::pread(STDIN_FILENO, part.data(), part.size(), std::ssize(bytes))) > 0;)
    bytes.append(part.data(), static_cast<std::size_t>(size));
  return protocol::decode_body<CrashContacts>(bytes);
}

CrashMark mark_of(const CrashContacts& contacts, std::span<char*> argv) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  CrashMark mark{
      contacts.node,
      argv[kChildArgument],
      std::strtoull(argv[kFingerprintArgument], nullptr, 16),
      argv[kCauseArgument],
      shown_text(argv[kPlaceArgument]),
      static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(now).count())};
  if (argv.size() > kUidArgument) mark.uid = store::uid_of(argv[kUidArgument]);
  if (argv.size() > kTimeArgument) mark.time_us = std::strtoull(argv[kTimeArgument], nullptr, 10);
  if (contacts.isolates_type(argv[kTypeArgument])) mark.isolated_type = argv[kTypeArgument];
  std::istringstream frames(argv[kStackArgument]);
  for (std::string frame; std::getline(frames, frame);) mark.stack.push_back(shown_text(frame));
  return mark;
}

void store_mark(const CrashContacts& contacts, const CrashMark& mark) {
  const auto not_stored = [](const std::string& why) {
    if (!why.empty()) complain("the crash is not stored: " + why);
  };
  std::promise<void> stored;
  const auto store = store::open_store(contacts.notes, contacts.hub_id, not_stored);
  if (!store) return not_stored(store.error().message);
  (*store)->ask(mark.note(), [&](const auto&) { stored.set_value(); });
  stored.get_future().wait();
}

Result<void> notify(const CrashContacts& contacts, const std::string& member, const Bytes& report) {
  const SecurityConfig keys{.secret_key_file = contacts.secret_key_file,
                            .server_key_file = contacts.server_key_file,
                            .second_key_file = contacts.second_key_file};
  auto client =
      Client::connect({.nodes = {member}, .security = keys, .connect_timeout = kPatience, .one_node = true});
  if (!client) return client.error();
  const auto answer = client->ask(protocol::kCrashedVerb, report, kPatience).get();
  if (!answer) return answer.error();
  if (answer->code == ErrorCode{}) return {};
  return {answer->code,
          "it answers '" + std::string(to_string(answer->code)) + "'; is it of an earlier version?"};
}

void report(const CrashContacts& contacts, const CrashMark& mark) {
  const auto body = protocol::encode_body(mark);
  const auto& members = contacts.members;
  std::atomic<std::size_t> next{0};
  const auto notify_some = [&] {
    for (auto at = next++; at < members.size(); at = next++)
      if (const auto done = notify(contacts, members[at], body); !done)
        complain(members[at] + " is not notified: " + done.error().message);
  };
  std::vector<std::jthread> threads;
  while (threads.size() < std::min(members.size(), kMostConnections)) threads.emplace_back(notify_some);
  if (!contacts.notes.empty()) store_mark(contacts, mark);
}

/// The node's threads block all signals, and its descriptors must close when it dies.
void leave_node_behind() {
  ::syscall(SYS_close_range, STDERR_FILENO + 1, ~0U, 0);
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGALRM, SIG_DFL);
  sigset_t none{};
  ::sigemptyset(&none);
  ::pthread_sigmask(SIG_SETMASK, &none, nullptr);
  ::alarm(kLifetimeSeconds);
}

int run(std::span<char*> argv) {
  leave_node_behind();
  // A package upgrade replaces this program under running nodes, so their arguments may be fewer or more.
  const auto contacts = argv.size() > kTypeArgument ? read_contacts() : std::nullopt;
  if (!contacts) {
    complain("this program is started by a crashing ProcessHub node, not by hand");
    return 2;
  }
  report(*contacts, mark_of(*contacts, argv));
  return 0;
}

}  // namespace
}  // namespace processhub::reporter

int main(int argc, char** argv) { return processhub::reporter::run({argv, static_cast<std::size_t>(argc)}); }
