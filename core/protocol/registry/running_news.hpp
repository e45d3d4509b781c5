// Where children run, told once for each change: what the hook child_running says on one node.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/base/containers.hpp"
#include "core/protocol/published.hpp"
#include "processhub/hooks.hpp"

namespace processhub::protocol {

class RunningNews {
 public:
  /// The instances that readers know of a child before these changes.
  using Known = std::function<std::vector<Instance>(const std::string& id)>;

  /// Of children whose active instance is another one than was told last, or, if none was, than is known.
  std::vector<hook::ChildRunning> take(const std::vector<RegistryChange>& changes, const Known& known);

 private:
  HashMap<std::string, Generation> told_{};
};

}  // namespace processhub::protocol
