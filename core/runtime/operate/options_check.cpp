#include "core/runtime/operate/options_check.hpp"

#include "core/protocol/cluster_options.hpp"

namespace processhub::runtime {

std::string refused_options(const HubConfig& ours, NodeId node, std::string_view theirs) {
  const auto own = protocol::cluster_wide_options(ours);
  if (own == theirs) return {};
  const auto here = NodeId::of("here", 0);  // no node yet
  auto text = protocol::options_difference(here, own, node, theirs);
  const auto mark = " on " + here.str();
  for (auto at = text.find(mark); at != std::string::npos; at = text.find(mark, at))
    text.replace(at, mark.size(), " here");
  return text;
}

}  // namespace processhub::runtime
