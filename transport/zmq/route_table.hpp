// RouteTable: numbers the connections to the ROUTER, and finds out when each has ended. libzmq names a
// connection by an identity in its frames, but by a file descriptor in the events of its monitor, and an
// event can overtake the frames. Loop thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/api/rights.hpp"
#include "core/base/containers.hpp"
#include "processhub/transport.hpp"

namespace processhub::zmq_detail {

class RouteTable {
 public:
  /// What libzmq tells about the connection of a frame. A peer can choose the identity of an earlier
  /// connection, so all three must match.
  struct Sender {
    std::string_view identity{};
    std::string_view user_id{};
    int fd = -1;
  };
  struct Route {
    RouteId id = 0;
    std::string identity{};
    std::string user_id{};
    int fd = -1;
    PrincipalPtr who{};             ///< null until the transport sets it
    std::uint64_t quiet_since = 0;  ///< the count of frames at its last frame, or when it was closed
    bool is_closed = false;
  };

  /// Counts a frame. Null: it is the first one of its connection.
  Route* on_frame(const Sender& sender);
  /// The same without the descriptor, which is costly to get from libzmq. Null: ask on_frame().
  Route* on_frame_of_open(std::string_view identity, std::string_view user_id);
  Route& add(const Sender& sender);
  /// Empty if the route is not known (any more).
  std::string_view identity_of(RouteId route) const;

  /// The connection has ended, but libzmq may still hold frames of it.
  void close(RouteId route);
  void close_descriptor(int fd);
  bool any_closed() const { return !closed_.empty(); }
  /// Forgets and returns the closed routes that have no frames left. `is_drained`: the ROUTER has none at
  /// all.
  std::vector<RouteId> take_ended(bool is_drained);
  std::size_t size() const { return by_id_.size(); }

 private:
  RouteId last_id_ = 0;
  std::uint64_t frames_ = 0;
  std::unordered_map<RouteId, Route> by_id_{};
  std::unordered_map<std::string_view, Route*, LocalHash> by_identity_{};
  std::multimap<int, RouteId> by_descriptor_{};  ///< the routes that are not closed
  std::vector<RouteId> closed_{};
};

}  // namespace processhub::zmq_detail
