// What all members of a cluster must have alike: its text, which travels in every hello, and what two texts
// differ in, for people; and whose count where two nodes differ.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "processhub/config.hpp"
#include "processhub/ids.hpp"

namespace processhub::protocol {

/// One "key=value" a line: "redundancy=replication", "redundancy.factor=3".
std::string cluster_wide_options(const HubConfig& config);
/// Puts these in the place of those that `config` has.
void set_cluster_options(HubConfig& config, std::string_view options);

/// "cluster-wide options differ: redundancy.factor is '3' on a/1, '2' on b/1". Bounded, whatever the texts
/// are: one of them comes from somebody else.
std::string options_difference(NodeId a, std::string_view of_a, NodeId b, std::string_view of_b);
/// "redundancy.factor from '2' to '3'".
std::string options_change(std::string_view from, std::string_view to);

/// How firmly a node holds its options, from its hello. Of two that differ, the weaker one takes the other's.
struct OptionHold {
  std::uint64_t rank = 0;  ///< 0: not said, by an earlier version
  bool settled = false;    ///< it works with other nodes
  NodeId node{};
};
/// Its own ones are a wish, and it is alone.
inline constexpr std::uint64_t kWishes = 1;
/// They are what it was started with; one more for each change that it lived through.
inline constexpr std::uint64_t kHolds = 2;

/// `own` takes the options of `other`.
bool gives_way(const OptionHold& own, const OptionHold& other);

}  // namespace processhub::protocol
