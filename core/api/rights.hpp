// What the holder of a key or token may do, and with which children, messages and topics. A client without a
// key, or with one whose file lists no rights, may do everything. docs/operations/security.md has the table.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/counted.hpp"
#include "processhub/caller_info.hpp"
#include "processhub/result.hpp"

namespace processhub {

/// Null: not identified.
using CallerPtr = CountedPtr<CallerInfo>;
/// "key", "token", or empty.
std::string_view to_string(CallerInfo::Kind kind);

/// Each includes `read`, and `node` all others.
enum class Right : std::uint8_t {
  read,       ///< look at nodes and children
  call,       ///< send messages to children, and publish
  operate,    ///< change children and nodes; see the contents of messages, metadata and stored states
  node,       ///< be a node, of the key's own name
  query,      ///< read views, and list entities; `operate` includes it
  subscribe,  ///< `call` includes it
};
std::string_view to_string(Right right);

/// In the ids and topics of a token, it stands for the name of the user.
inline constexpr std::string_view kUserPlaceholder = "{user}";

struct Rights {
  std::vector<Right> listed{};           ///< empty: all
  std::vector<std::string> ids{};        ///< how the ids of its children begin
  std::vector<std::string> whole_ids{};  ///< without these and `ids`, it reaches every child
  std::vector<std::string> messages{};   ///< empty: all
  std::vector<std::string> topics{};     ///< patterns; empty: all topics if it reaches every child, else none
  std::vector<std::string> publishes{};  ///< patterns; a token publishes only on these, whatever its rights

  bool has(Right right) const;
  bool only_subscribes() const { return listed == std::vector{Right::subscribe}; }
  bool reaches_all() const { return ids.empty() && whole_ids.empty(); }
  bool reaches(std::string_view id) const;
  bool may_send(std::string_view message) const;
  /// Replaces each kUserPlaceholder with escape_key() of the name, and with the name itself. A form that
  /// would reach what belongs to other users is left out; if both would, the name is refused. In topics it
  /// also stands for escape_topic_part() of the name, and in `publishes` for nothing else.
  Result<Rights> for_user(std::string_view user) const;
  friend bool operator==(const Rights&, const Rights&) = default;
};

/// Who asks.
struct Principal {
  std::string key{};   ///< the name of its key or token; empty: it has none, or the cluster's own
  std::string from{};  ///< the address it came from; empty: not known
  Rights rights{};
  CallerInfo::Kind credential = CallerInfo::Kind::key;
  std::string user{};  ///< whom a trusted proxy has named

  /// "ops (10.0.0.7)"
  std::string str() const;
  /// Whose idempotency keys it uses: "key:ops", "token:shop" or "user:shop:ada". Empty if it has no name.
  std::string key_scope() const;
  /// What handlers see of it.
  CallerPtr caller() const { return key.empty() ? nullptr : counted(CallerInfo{credential, key, user}); }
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
/// Why it may not send the message of this name to anybody.
std::optional<Error> message_refusal(const Principal& who, std::string_view message);
/// Why it may not publish or subscribe. It must be allowed every topic that the pattern matches.
std::optional<Error> topic_refusal(const Principal& who, Right needed, std::string_view what,
                                   std::string_view pattern);
/// Why it may not publish on this topic.
std::optional<Error> publish_refusal(const Principal& who, std::string_view topic);

}  // namespace processhub
