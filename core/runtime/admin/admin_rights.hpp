// What a request of a client does, and so which right it needs, on which children, and what is written down
// of it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/rights.hpp"
#include "core/runtime/admin/admin_json.hpp"

namespace processhub::runtime {

enum class Deed : std::uint8_t {
  look_around,  ///< tells of no child that is out of reach
  look,
  look_inside,  ///< shows contents of messages, metadata or states
  send,
  change,         ///< written down
  change_chosen,  ///< written down by its verb, which finds out on which children
};

constexpr bool is_change(Deed deed) { return deed == Deed::change || deed == Deed::change_chosen; }

struct AskedDeed {
  std::string_view verb{};
  Deed deed = Deed::change;
  std::string_view subject{};  ///< the child behind a verb's slash
  const Json& args;
};

/// Why this is not for them; nothing if it is.
std::optional<Error> refusal(const Principal& who, const AskedDeed& asked);

/// A change, as it is written down: "ops (10.0.0.7): stop prefix=shop-", and the children that it names.
struct Change {
  static constexpr std::size_t kMostChosen = 10'000;  ///< of the children that a node chooses in one piece

  std::string text{};
  std::vector<std::string> ids{};
};
Change change_of(const Principal& who, const AskedDeed& asked);

}  // namespace processhub::runtime
