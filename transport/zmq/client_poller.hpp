// The connections of a Client: a DEALER to each of several nodes, waited for together. It speaks frames,
// nothing more. One thread, but for wake().
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "processhub/config.hpp"
#include "processhub/export.hpp"
#include "processhub/result.hpp"
#include "transport/zmq/security/curve_keys.hpp"

namespace processhub {

struct ClientOptions {
  /// The client's own pair and the public key the node presents; both or neither (curve_keys.hpp).
  std::optional<KeyPair> keys{};
  std::string server_public_key{};
  std::string second_server_key{};             ///< that some nodes present instead; may be empty
  std::uint64_t max_frame_size = 64ULL << 20;  ///< bytes; a node that sends more is disconnected
};

/// Reads the key files that `security` names: secret_key_file is the client's pair; server_key_file holds the
/// public key nodes present (empty: the client has the very pair that all nodes share). Without a
/// secret_key_file: no encryption.
PROCESSHUB_API Result<ClientOptions> client_options(const SecurityConfig& security);

class ClientPoller {
 public:
  using LinkId = std::uint64_t;
  enum class What : std::uint8_t {
    up,     ///< connected and, with keys, let in
    down,   ///< refused, not let in, or broken; `text` and `code` say why
    frame,  ///< `text` is one
  };
  struct Event {
    LinkId link = 0;
    What what = What::frame;
    std::string text{};
    ErrorCode code = ErrorCode::node_down;  ///< refused: the node does not accept our key
  };

  static Result<std::unique_ptr<ClientPoller>> make(const ClientOptions& options);
  ClientPoller(const ClientPoller&) = delete;
  ClientPoller& operator=(const ClientPoller&) = delete;
  ~ClientPoller();

  Result<void> connect(LinkId link, const std::string& endpoint);
  void disconnect(LinkId link);
  /// False: the node takes no more at present, or the link is unknown.
  bool send(LinkId link, std::string_view frame);
  /// Waits for events, at most so long, and adds them.
  void wait(std::chrono::microseconds timeout, std::vector<Event>& events);
  /// Any thread: ends the wait.
  void wake();

 private:
  class Impl;
  explicit ClientPoller(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace processhub

namespace processhub::zmq_detail {

struct SocketSetup;
/// Of a program that is no node.
SocketSetup client_setup(const ClientOptions& options);

}  // namespace processhub::zmq_detail
