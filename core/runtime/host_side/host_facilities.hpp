// What the worker objects of one host share. It lives as long as the process.
#pragma once

#include <atomic>
#include <cstdint>
#include <set>
#include <string>

#include "core/runtime/host_side/blocking_watch.hpp"
#include "core/runtime/host_side/host_platform.hpp"
#include "core/runtime/host_side/node_connection.hpp"

namespace processhub::runtime {

struct HostFacilities {
  /// From the frame `welcome`.
  HostFacilities(NodeConnection& connection, HostPlatform& process, host::Frame& welcome)
      : node(connection),
        platform(process),
        hub_id(welcome.text()),
        self(read_node(welcome)),
        mailbox_limit(welcome.next<std::uint32_t>()),
        blocking_threads(welcome.next<std::uint32_t>()),
        blocking_queue(welcome.next<std::uint32_t>()),
        blocking_watch(connection, welcome.flag() ? blocking_threads : 0),
        stored_messages(read_stored_messages(welcome)) {}

  NodeConnection& node;
  HostPlatform& platform;
  const std::string hub_id;
  const NodeId self;
  const std::uint32_t mailbox_limit;
  const std::uint32_t blocking_threads;
  const std::uint32_t blocking_queue;
  BlockingWatch blocking_watch;
  const std::vector<std::string> stored_messages;  ///< the names in the node's durable subscriptions
  std::atomic<std::uint64_t> blocking_jobs{0};

 private:
  static std::vector<std::string> read_stored_messages(host::Frame& welcome) {
    static_cast<void>(welcome.flag());  // takes_keys
    return welcome.next<std::vector<std::string>>();
  }
  static NodeId read_node(host::Frame& welcome) {
    const auto name = welcome.text();
    return NodeId::of(name, welcome.number());
  }
};

}  // namespace processhub::runtime
