// CallDeaths: the nodes that died while they had a call that is sent again by itself. The call may be what
// ends them, and one message must not kill node after node: so the second one is the last.
#pragma once

#include <optional>

#include "processhub/ids.hpp"
#include "processhub/result.hpp"

namespace processhub::protocol {

class CallDeaths {
 public:
  /// How the call ends; nothing: it may be sent again. A caller may hear of one death twice.
  std::optional<Error> note(NodeId died) {
    if (!first_) first_ = died;
    if (!died || died == first_) return std::nullopt;
    return Error{ErrorCode::unknown,
                 first_.str() + " and then " + died.str() +
                     " were lost with the call in flight; it may have ended them, and goes "
                     "to no third node"};
  }

 private:
  NodeId first_{};
};

}  // namespace processhub::protocol
