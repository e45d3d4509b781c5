// One non-blocking TCP connect() to find out whether anybody listens at an address: libzmq does not tell.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "core/base/unique_fd.hpp"
#include "transport/zmq/addresses/host_names.hpp"
#include "transport/zmq/addresses/tcp_address.hpp"

namespace processhub::zmq_detail {

/// Which of the addresses behind a peer's name is connected to. Loop thread only.
class PeerTarget {
 public:
  explicit PeerTarget(TcpAddress address) : address_(std::move(address)) {}

  /// Where `host` leads now: where it was connected before, as long as that is one of the name's addresses;
  /// else another one each time. False: nowhere yet; `failure` says why, if that is known.
  bool find(HostNames& names, const std::string& host, std::string& failure) {
    auto found = names.find(host, worked_ ? address_.host : std::string());
    failure = std::move(found.failure);
    if (found.address.empty()) return false;
    worked_ = worked_ && found.address == address_.host;
    address_.host = std::move(found.address);
    choices_ = found.choices;
    return true;
  }
  /// Numeric, once it was found.
  const TcpAddress& address() const { return address_; }

  void came_up() {
    worked_ = true;
    refusals_ = 0;
  }
  /// Nobody listens here. True: nor anywhere else where this peer could be.
  bool refused_everywhere() { return worked_ || ++refusals_ >= choices_; }

 private:
  TcpAddress address_;
  bool worked_ = false;  ///< it was up at this address
  std::size_t choices_ = 1;
  std::size_t refusals_ = 0;  ///< one after the other
};

enum class ProbeOutcome : std::uint8_t {
  refused,       ///< the machine answered, and nobody listens there
  inconclusive,  ///< somebody listens, or the network does not say
};

class ReachabilityProbe {
 public:
  static constexpr std::chrono::milliseconds kPatience{250};  ///< the caller gives up after this

  /// The outcome if it is known at once; else wait until fd() is writable. Of a name nothing can be said.
  std::optional<ProbeOutcome> start(const TcpAddress& numeric);
  /// After fd() became writable.
  ProbeOutcome outcome() const;
  bool running() const { return static_cast<bool>(socket_); }
  int fd() const { return socket_.get(); }
  void cancel() { socket_.reset(); }

 private:
  UniqueFd socket_{};
};

}  // namespace processhub::zmq_detail
