// The progress of StaticChildren through a million sections and values, which it visits in slices. Loop
// thread.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/indexes.hpp"
#include "core/protocol/registry/registry.hpp"

namespace processhub::protocol {

/// First the sections of the file, then the values.
struct SectionPass {
  std::size_t next = 0;      ///< of the file
  std::string last_value{};  ///< its id
};

/// One `apply`: it chooses children, marks their values, and stops them.
struct Applying {
  std::optional<SectionPass> pass = SectionPass{};  ///< none: all are chosen
  std::vector<std::string> chosen{};
  std::deque<std::string> ending{};  ///< the chosen, and their descendants
  TextSet met{};                     ///< of `ending`
  std::size_t next = 0;              ///< of `ending`
  Slot next_child = 0;               ///< of that parent
  std::uint32_t stop = 0;            ///< the request that ends them; 0: it is not made yet

  void end(std::string id) {
    if (!met.insert(ending.emplace_back(std::move(id)))) ending.pop_back();
  }
};

/// How long the members have been the same.
struct ViewAge {
  std::uint64_t digest = 0;
  Time since{};
  bool is_new = false;        ///< in this pass
  Time check_again = kNever;  ///< a judgement waits for that
};

}  // namespace processhub::protocol
