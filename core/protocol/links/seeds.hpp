// Seeds: the addresses at which this node looks for others, and what became of each. A name may stand for
// many nodes, this one among them, so its answer today says nothing about tomorrow's.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "processhub/ids.hpp"

namespace processhub::protocol {

/// The host of an address is to be looked up: no digits and dots, and nothing in brackets.
inline bool has_name(std::string_view endpoint) {
  const auto begin = endpoint.find("//");
  const auto host = endpoint.substr(begin == std::string_view::npos ? 0 : begin + 2);
  return !host.starts_with('[') && !host.starts_with("localhost:") &&
         host.substr(0, host.rfind(':')).find_first_not_of("0123456789.") != std::string_view::npos;
}

/// `endpoint` has led to the node at `router`, and cannot lead elsewhere: it is that port on the loopback.
/// Any other address may be a load balancer's.
inline bool is_loopback_of(std::string_view endpoint, std::string_view router) {
  const auto host = endpoint.substr(std::min(endpoint.size(), endpoint.find("//") + 2));
  const bool loopback =
      host.starts_with("127.") || host.starts_with("localhost:") || host.starts_with("[::1]");
  return loopback && router.ends_with(host.substr(host.rfind(':')));
}

struct Seed {
  std::string endpoint{};
  NodeId led_to{};       ///< who answered there last
  bool itself = false;   ///< this node did
  bool barred = false;   ///< this node's key is not accepted there
  bool refuses = false;  ///< connections: nobody listens there
  bool shared = false;   ///< it led to this node, and may lead to others

  /// So far only this node has answered at this numeric address.
  bool is_own() const { return itself && !led_to && !has_name(endpoint); }
};

class Seeds {
 public:
  /// False: it is one already.
  bool add(const std::string& endpoint) {
    if (find(endpoint) != nullptr) return false;
    all_.push_back({endpoint, {}, false, false});
    return true;
  }
  void remove(const std::string& endpoint) {
    std::erase_if(all_, [&](const Seed& seed) { return seed.endpoint == endpoint; });
  }
  void clear() { all_.clear(); }
  void let_in(NodeId by) {
    for (auto& seed : all_) seed.barred = seed.barred && seed.led_to != by;
  }
  Seed* find(const std::string& endpoint) {
    const auto at =
        std::find_if(all_.begin(), all_.end(), [&](const Seed& seed) { return seed.endpoint == endpoint; });
    return at == all_.end() ? nullptr : &*at;
  }
  const std::vector<Seed>& all() const { return all_; }
  /// Those that are to lead to somebody else, in one line.
  std::string others() const {
    std::string out;
    for (const auto& seed : all_)
      if (!seed.is_own()) out += (out.empty() ? "" : ", ") + seed.endpoint;
    return out;
  }

 private:
  std::vector<Seed> all_{};
};

}  // namespace processhub::protocol
