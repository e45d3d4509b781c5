// ClientAddresses: where a client may find a node: the addresses that it was given, then those learnt. Which
// one is tried next, how long it may be silent, and what became of each.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "processhub/ids.hpp"
#include "processhub/result.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

/// For how long a client has not heard one of its nodes. The connection to a frozen node stands,
/// for its kernel answers. Counted in polls, not by the clock: a client that was frozen itself blames nobody.
class NodeSilence {
 public:
  static constexpr Duration kLookEvery = std::chrono::seconds(1);

  void heard() {
    heard_ = true;
    quiet_ = unconfirmed_ = 0;
  }
  /// `owes`: it has not confirmed all that was sent to it.
  void look(bool owes) {
    if (std::exchange(heard_, false)) return;
    ++quiet_;
    if (owes) ++unconfirmed_;
  }
  /// Since the last look.
  bool speaks() const { return heard_; }
  bool silent() const { return unconfirmed_ >= kSilent; }
  /// Whether it is time to ask it something. `awaited`: it matters now whether it is there.
  bool is_due(bool awaited) const { return quiet_ >= (awaited ? 1 : kKeepAlive); }

 private:
  static constexpr std::uint32_t kSilent = 3;
  static constexpr std::uint32_t kKeepAlive = 30;  // a node forgets a client that is quiet for two minutes
  bool heard_ = false;
  std::uint32_t quiet_ = 0;
  std::uint32_t unconfirmed_ = 0;
};

/// A node of the cluster, as a client sees it.
struct ClientMember {
  std::string endpoint{};
  bool stays = false;  ///< neither leaving nor gone
};

class ClientAddresses {
 public:
  explicit ClientAddresses(std::vector<std::string> given) : given_(std::move(given)), known_(given_) {}

  void learn(const std::map<NodeId, ClientMember>& members);
  /// The next one that is neither barred now nor linked(endpoint). Null: there is none.
  template <class Linked>
  const std::string* next(Time now, Linked linked) {
    for (std::size_t i = 0; i < known_.size(); ++i) {
      const auto& endpoint = known_[next_++ % known_.size()];
      if (!linked(endpoint) && !barred(endpoint, now)) return &endpoint;
    }
    return nullptr;
  }
  void bar(const std::string& endpoint, Time until) { not_before_[endpoint] = until; }
  bool barred(const std::string& endpoint, Time now) const {
    const auto until = not_before_.find(endpoint);
    return until != not_before_.end() && until->second > now;
  }
  void failed(const std::string& endpoint, Error why) { failures_[endpoint] = std::move(why); }
  /// How long it may be silent this time: who was silent may be behind a slow line, and has longer the next
  /// time.
  Duration patience(const std::string& endpoint);
  void answered(const std::string& endpoint) { patience_.erase(endpoint); }
  /// Of the addresses that were given. refused: none will ever let us in, timeout: one is there and says
  /// nothing.
  Error failure() const;

 private:
  const std::vector<std::string> given_;
  std::vector<std::string> known_;
  std::size_t next_ = 0;
  std::map<std::string, Error> failures_{};     ///< the last one of each address
  std::map<std::string, Time> not_before_{};    ///< addresses that were out of reach
  std::map<std::string, Duration> patience_{};  ///< with each address, until it answers
};

}  // namespace processhub::protocol
