// Verbs that need no cluster.
#include "tools/hubctl/verbs/verbs.hpp"

namespace processhub::hubctl {

std::vector<Verb> local_verbs() {
  return {
      {{"contexts", "", "lists the clusters that --context knows", 0, 0, {}, {}}},
      {{"keygen",
        "NAME",
        "writes a new CURVE key pair",
        1,
        1,
        {{"dir", "DIR", "folder to write to; created if missing (default: the current one)"}},
        {"keygen cluster --dir keys"}}},
  };
}

}  // namespace processhub::hubctl
