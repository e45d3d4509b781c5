#include "tools/hub-sim/programs/crowd.hpp"

#include "tools/hub-sim/programs/interpreter/guest.hpp"

namespace processhub::programs {

/// It limits its open calls, so that only a `size` or `busy` guests overload a node.
void Crowd::visit(const std::vector<std::string>& nodes) {
  constexpr std::size_t kToFillNode = 12;
  const std::size_t size = step_.number("size", step_.has("busy") ? kToFillNode : 0);
  const auto most_open = nodes.size() * std::max(size, visits_ == 0 ? kToFillNode : 1);
  for (auto open = visits_ - *answers_; open < most_open; ++open, ++visits_)
    world_.call(nodes[visits_ % nodes.size()], "guest/" + std::to_string(visits_),
                std::string(message_name<Visit>()), encode(Visit{step_.has("busy")}),
                [answers = answers_](const Result<Bytes>&) { ++*answers; });
}

}  // namespace processhub::programs
