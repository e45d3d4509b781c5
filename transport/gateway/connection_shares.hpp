// ConnectionShares: keeps one user or token from taking all connections of the gateway. A connection counts
// for whoever has made its last request, whether it streams, waits, uploads or is idle. The server's thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>
#include <unordered_map>

namespace processhub::gateway {

class ConnectionShares {
 public:
  struct Holder {
    std::string name{};
    /// It gets another connection while it has fewer than this many for each free one. 0: always.
    std::size_t weight = 0;
  };

  explicit ConnectionShares(std::size_t connections) : connections_(connections) {}

  bool contains(int socket) const { return by_socket_.contains(socket); }
  /// False, and nothing changes: the holder has its share.
  bool give(int socket, const Holder& holder) {
    const auto known = by_socket_.find(socket);
    if (known != by_socket_.end() && known->second->first == holder.name) return true;
    const auto others = by_socket_.size() - (known != by_socket_.end() ? 1 : 0);
    const auto free = connections_ > others ? connections_ - others : 0;
    const auto held = counts_.find(holder.name);
    // A proxy passes its idle connections from user to user, which takes no room.
    const auto share = std::max(holder.weight * free, known != by_socket_.end() ? kPassedOn : 0);
    if (holder.weight != 0 && held != counts_.end() && held->second >= share) return false;
    take_back(socket);
    ++by_socket_.emplace(socket, counts_.try_emplace(holder.name).first).first->second->second;
    return true;
  }
  /// False: nobody had it.
  bool take_back(int socket) {
    const auto known = by_socket_.extract(socket);
    if (known && --known.mapped()->second == 0) counts_.erase(known.mapped());
    return !known.empty();
  }

 private:
  using Counts = std::map<std::string, std::size_t>;
  static constexpr std::size_t kPassedOn = 6;  ///< as many as a browser opens

  const std::size_t connections_;
  Counts counts_{};
  std::unordered_map<int, Counts::iterator> by_socket_{};
};

}  // namespace processhub::gateway
