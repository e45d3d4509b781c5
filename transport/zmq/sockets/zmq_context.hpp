// ZmqContext: a ZeroMQ context that threads may create and close at the same time. libzmq sets libpgm up for
// each context and shuts it down again, and that global state has no lock of its own.
#pragma once

#include <zmq.hpp>

#include "core/base/mutex.hpp"

namespace processhub::zmq_detail {

class ZmqContext : public zmq::context_t {
 public:
  explicit ZmqContext(int io_threads, int most_sockets = ZMQ_MAX_SOCKETS_DFLT)
      : zmq::context_t(create(io_threads, most_sockets)) {}
  ZmqContext(const ZmqContext&) = delete;
  ZmqContext& operator=(const ZmqContext&) = delete;
  ~ZmqContext() { close(); }

  /// Waits for what lingers.
  void close() {
    const LockGuard lock(mutex());
    zmq::context_t::close();
  }

 private:
  static Mutex& mutex() {
    static auto& mutex = *new Mutex;  // a static client may close after the other statics are gone
    return mutex;
  }
  static zmq::context_t create(int io_threads, int most_sockets) {
    const LockGuard lock(mutex());
    return zmq::context_t(io_threads, most_sockets);
  }
};

}  // namespace processhub::zmq_detail
