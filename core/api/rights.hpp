// What the owner of a key may do, and on which children. Who comes without a key, or with one whose file says
// nothing of rights, may do all. The guide "Running a cluster" has the table for operators.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "processhub/result.hpp"

namespace processhub {

/// Each includes `read`, and `node` all others.
enum class Right : std::uint8_t {
  read,     ///< look at nodes and children
  call,     ///< send messages to children, publish and subscribe
  operate,  ///< change children and nodes; see the contents of messages, metadata and stored states
  node,     ///< be a node, of the key's own name
  query,    ///< read views, and list entities; `operate` includes it
};
std::string_view to_string(Right right);

struct Rights {
  std::vector<Right> listed{};     ///< empty: all
  std::vector<std::string> ids{};  ///< how the ids of its children begin; empty: every child

  bool has(Right right) const;
  bool reaches(std::string_view id) const;
  friend bool operator==(const Rights&, const Rights&) = default;
};

/// Who asks.
struct Principal {
  std::string key{};   ///< the name of its key; empty: it has none, or the cluster's own
  std::string from{};  ///< the address it came from; empty: not known
  Rights rights{};
  std::string_view credential = "key";  ///< what errors call `key`: "key" or "token"

  /// "ops (10.0.0.7)"
  std::string str() const;
  /// Whose idempotency keys it uses, such as "token:shop". Empty for all who have no name.
  std::string key_scope() const { return key.empty() ? key : std::string(credential) + ':' + key; }
  friend bool operator==(const Principal&, const Principal&) = default;
};
/// Null: the sender is not identified, and may do nothing.
using PrincipalPtr = std::shared_ptr<const Principal>;
/// Any sender on a transport that has no keys. It may do everything.
const PrincipalPtr& anonymous_principal();

/// Why it may not be the node of this name: a key whose rights say `node` is for the node that it is named
/// after.
std::optional<Error> node_refusal(const Principal& who, std::string_view node);
/// Why it may not do `what`, which needs this right; nothing if it may.
std::optional<Error> refusal(const Principal& who, Right needed, std::string_view what);
/// The same for what concerns these children. None: it concerns all.
std::optional<Error> refusal(const Principal& who, Right needed, std::string_view what,
                             std::span<const std::string_view> ids);

}  // namespace processhub
