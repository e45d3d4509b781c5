// Answers libzmq's question whether a CURVE client may connect (ZeroMQ RFC 27), for all sockets of one
// context, and watches the folder of keys.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <zmq.hpp>

#include "core/api/rights.hpp"
#include "core/base/mutex.hpp"
#include "transport/zmq/security/allow_list.hpp"
#include "transport/zmq/sockets/repeats.hpp"

namespace processhub::zmq_detail {

/// Which key each of those who came to the ROUTER has proved, and which keys count no more. Loop
/// thread only.
class ProvenKeys {
 public:
  /// Who came with this descriptor proved `key`. False: it counts no more.
  bool prove(int fd, const std::string& key) {
    proven_[fd] = key;
    return !removed_.contains(key);
  }
  /// The connection with this descriptor has ended.
  void forget(int fd) { proven_.erase(fd); }
  /// This key counts, perhaps again.
  void allow(const std::string& key) { removed_.erase(key); }
  /// These count no more.
  void remove(const std::set<std::string>& keys) { removed_.insert(keys.begin(), keys.end()); }
  /// The descriptors of those who proved one of these.
  std::set<int> who_proved(const std::set<std::string>& keys) const {
    std::set<int> theirs;
    for (const auto& [fd, key] : proven_)
      if (keys.contains(key)) theirs.insert(fd);
    return theirs;
  }

 private:
  std::map<int, std::string> proven_{};  ///< by descriptor
  std::set<std::string> removed_{};      ///< that counted once
};

/// Listens from the constructor on: make it before the first socket is bound, for without a handler libzmq
/// lets every client in. Its thread ends with the context: zmq_ctx_shutdown() before the destructor.
/// All messages of an admitted connection carry ZeroMQ's User-Id: its key, a space, and a unique number.
class ZapHandler {
 public:
  /// `on_news` is called on the handler's thread. Throws zmq::error_t.
  ZapHandler(zmq::context_t& context, AllowList allowed, std::function<void()> on_news);
  ZapHandler(const ZapHandler&) = delete;
  ZapHandler& operator=(const ZapHandler&) = delete;
  ~ZapHandler();

  std::uint64_t denied() const { return denied_.load(std::memory_order_relaxed); }
  /// "key ... from 10.0.0.7"; empty: nobody was.
  std::string last_denied() const;
  bool has_news() const { return has_news_.load(std::memory_order_relaxed); }
  /// Of the folder, and who was refused.
  AllowList::News take_news();
  /// Who proved this key, if it was let in.
  std::optional<Principal> owner_of(const std::string& key) const;
  static std::string key_in(std::string_view user_id) {
    return std::string(user_id.substr(0, user_id.find(' ')));
  }

 private:
  void run();
  void note_let_in(const std::string& key, Principal owner);
  void note_denied(const std::string& who, const std::string& why);
  void pass_on_news();

  zmq::socket_t socket_;  ///< the thread's own
  AllowList allowed_;     ///< the thread's own
  Repeats refusals_{};    ///< the thread's own
  const std::function<void()> on_news_;
  std::atomic<std::uint64_t> denied_{0};
  std::atomic<bool> has_news_{false};
  mutable Mutex mutex_{};
  std::string last_denied_ PH_GUARDED_BY(mutex_){};
  AllowList::News news_ PH_GUARDED_BY(mutex_){};
  std::map<std::string, Principal> let_in_ PH_GUARDED_BY(mutex_){};  ///< by key
  std::thread thread_{};
};

}  // namespace processhub::zmq_detail
