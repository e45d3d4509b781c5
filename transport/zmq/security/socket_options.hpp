// How every socket is set up. Each number has its reason beside it in the .cpp.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>
#include <zmq.hpp>

#include "transport/zmq/security/curve_keys.hpp"

namespace processhub::zmq_detail {

/// What all sockets of one transport have in common.
struct SocketSetup {
  std::int64_t max_frame = 0;            ///< bytes; a peer that sends more is disconnected
  std::optional<KeyPair> own_keys{};     ///< proved when connecting
  std::optional<KeyPair> server_keys{};  ///< presented when bound
  std::vector<std::string>
      expected{};  ///< public keys that a peer may present; one of them, if there are keys
};

/// Told to the ZAP handler: who connects to the publisher has to be a node.
inline constexpr const char* kNodesDomain = "processhub.nodes";

/// Room for envelope and headers around a message of the largest size.
inline constexpr std::int64_t kFrameOverhead = 64 * 1024;

// All throw zmq::error_t (no sockets or descriptors left). Nothing is bound or connected yet.
zmq::socket_t open_router(zmq::context_t& context, const SocketSetup& setup);
zmq::socket_t open_publisher(zmq::context_t& context, const SocketSetup& setup);
/// `key`: which of the expected ones; any number, they take turns.
zmq::socket_t open_dealer(zmq::context_t& context, const SocketSetup& setup, std::size_t key = 0);
zmq::socket_t open_subscriber(zmq::context_t& context, const SocketSetup& setup, std::size_t key = 0);

}  // namespace processhub::zmq_detail
