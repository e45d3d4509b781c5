#include "processhub/child.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "core/api/metadata.hpp"
#include "core/base/text/strings.hpp"

namespace processhub {

namespace {

constexpr std::size_t kMaxName = 255;
constexpr std::size_t kMaxArgs = 16ULL << 20;      // a spec travels in one frame, with room to spare
constexpr std::size_t kMaxMetadata = 64ULL << 10;  // it is kept on every node

/// Everything but control characters and spaces; other languages' letters (UTF-8) are fine.
bool printable(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) {
    const auto u = static_cast<unsigned char>(c);
    return u > 0x20 && u != 0x7f;
  });
}

std::string in_quotes(std::string_view text) {
  std::string out = "'";
  for (char c : text.substr(0, 64)) out += static_cast<unsigned char>(c) < 0x20 || c == 0x7f ? '?' : c;
  return out + (text.size() > 64 ? "…'" : "'");
}

Error no_name(std::string_view field, std::string_view text) {
  if (text.empty()) return {ErrorCode::invalid, std::string(field) + " is empty"};
  return {ErrorCode::invalid,
          std::string(field) + " " + in_quotes(text) +
              (text.size() > kMaxName ? " is longer than 255 bytes" : " has spaces or control characters")};
}

Result<void> check_name(std::string_view field, std::string_view text, bool may_be_empty) {
  if (text.empty() ? may_be_empty : text.size() <= kMaxName && printable(text)) return {};
  return no_name(field, text);
}

Result<void> check_limits(const ChildSpec& spec) {
  if (spec.args.bytes().size() > kMaxArgs) return {ErrorCode::invalid, "args are larger than 16 MiB"};
  if (spec.restart > Restart::temporary) return {ErrorCode::invalid, "restart has an unknown value"};
  if (spec.executor > Executor::process) return {ErrorCode::invalid, "executor has an unknown value"};
  if (spec.hosted && spec.executor == Executor::dedicated)
    return {ErrorCode::invalid, "a hosted child cannot have a dedicated thread"};
  if (spec.max_seconds && spec.max_seconds->count() <= 0)
    return {ErrorCode::invalid, "max_seconds must be above 0"};
  if (spec.shutdown_timeout && spec.shutdown_timeout->count() < 0) {
    return {ErrorCode::invalid, "shutdown_timeout must not be negative"};
  }
  if (spec.passivate_after && spec.passivate_after->count() <= 0)
    return {ErrorCode::invalid, "passivate_after must be above 0"};
  if (spec.entity) return {ErrorCode::invalid, "an entity cannot be started: a message activates it"};
  if (spec.durable && spec.restart == Restart::temporary)
    return {ErrorCode::invalid, "a temporary child cannot be durable: it ends with its node"};
  if (spec.durable && !is_utf8(spec.id))
    return {ErrorCode::invalid, "the id of a durable child must be UTF-8: stores keep it as text"};
  return {};
}

Result<void> check_parent(const ChildSpec& spec) {
  if (auto name = check_name("parent", spec.parent, true); !name) return name;
  if (spec.parent == spec.id) return {ErrorCode::invalid, "parent is the child itself"};
  if (spec.crashes_with_parent && spec.parent.empty())
    return {ErrorCode::invalid, "crashes_with_parent needs a parent"};
  if (spec.crashes_with_parent && spec.durable)
    return {ErrorCode::invalid,
            "a crash of its parent must not erase a durable child: remove crashes_with_parent, and call "
            "erase_children_of in the parent's on_start if you want that"};
  return {};
}

template <class Children>
std::vector<Error> errors_of(const Children& children) {
  std::vector<Error> out;
  for (const auto& child : children) {
    if (!child.error) continue;
    out.push_back(*child.error);
    if (const auto id = in_quotes(child.id); out.back().message.find(id) == std::string::npos)
      out.back().message = "child " + id + ": " + out.back().message;
  }
  return out;
}

template <class Children>
std::vector<std::string> ids_without_error(const Children& children) {
  std::vector<std::string> out;
  for (const auto& child : children) {
    if (!child.error) out.push_back(child.id);
  }
  return out;
}

/// What was rolled back was undone because of another.
Error first_cause_of(const std::vector<Error>& errors) {
  if (errors.empty()) throw std::logic_error("processhub: error() was called on a successful result");
  const auto cause = std::find_if(errors.begin(), errors.end(),
                                  [](const Error& e) { return e.code != ErrorCode::rolled_back; });
  return cause == errors.end() ? errors.front() : *cause;
}

std::vector<std::string> once_each(std::vector<std::string> names) {
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

Result<void> check_nodes(const std::vector<std::string>& nodes) {
  for (const auto& node : nodes) {
    if (auto good = check_name("nodes", node, false); !good) return good;
  }
  return {};
}

}  // namespace

std::string_view to_string(Restart restart) {
  switch (restart) {
    case Restart::permanent:
      return "permanent";
    case Restart::transient:
      return "transient";
    case Restart::temporary:
      return "temporary";
  }
  return "?";
}

std::string_view to_string(Executor executor) {
  switch (executor) {
    case Executor::pooled:
      return "pooled";
    case Executor::dedicated:
      return "dedicated";
    case Executor::process:
      return "process";
  }
  return "?";
}

std::string_view to_string(Role role) {
  switch (role) {
    case Role::none:
      return "none";
    case Role::active:
      return "active";
    case Role::passive:
      return "passive";
  }
  return "?";
}

std::string_view to_string(InstanceState state) {
  switch (state) {
    case InstanceState::starting:
      return "starting";
    case InstanceState::running:
      return "running";
    case InstanceState::moving:
      return "moving";
    case InstanceState::stopping:
      return "stopping";
    case InstanceState::restarting:
      return "restarting";
    case InstanceState::failed:
      return "failed";
    case InstanceState::released:
      return "released";
  }
  return "?";
}

std::string_view to_string(StartReason reason) {
  switch (reason) {
    case StartReason::first:
      return "first";
    case StartReason::restart:
      return "restart";
    case StartReason::takeover:
      return "takeover";
    case StartReason::move:
      return "move";
    case StartReason::activation:
      return "activation";
  }
  return "?";
}

std::string_view to_string(RunReason reason) {
  switch (reason) {
    case RunReason::start:
      return "start";
    case RunReason::restart:
      return "restart";
    case RunReason::takeover:
      return "takeover";
    case RunReason::move:
      return "move";
    case RunReason::promotion:
      return "promotion";
  }
  return "?";
}

std::string_view to_string(ChildState s) {
  switch (s) {
    case ChildState::running:
      return "running";
    case ChildState::absent:
      return "absent";
    case ChildState::failed:
      return "failed";
    case ChildState::gone:
      return "gone";
  }
  return "?";
}

ChildNews news_of(const std::string& id, const std::optional<ChildInfo>& child) {
  ChildNews news;
  news.id = id;
  if (!child) return news;
  if (!child->failure.empty()) {
    news.state = ChildState::failed;
    news.why = child->failure;
  } else if (const auto* active = child->active()) {
    news.state = ChildState::running;
    news.node = active->ref.node;
    news.generation = active->generation;
  } else {
    news.state = ChildState::absent;
  }
  return news;
}

std::string_view to_string(StopReason reason) {
  switch (reason) {
    case StopReason::user:
      return "user";
    case StopReason::move:
      return "move";
    case StopReason::conflict:
      return "conflict";
    case StopReason::shutdown:
      return "shutdown";
    case StopReason::crash:
      return "crash";
    case StopReason::no_quorum:
      return "no_quorum";
    case StopReason::restart:
      return "restart";
    case StopReason::passivation:
      return "passivation";
  }
  return "?";
}

std::vector<std::string> StartResult::ids() const { return ids_without_error(children); }

std::vector<std::string> StartResult::nodes() const {
  std::vector<std::string> out;
  for (const auto& child : children) {
    for (const auto& instance : child.instances) out.emplace_back(instance.ref.node.name());
  }
  return once_each(std::move(out));
}

std::vector<Error> StartResult::errors() const { return errors_of(children); }

Error StartResult::error() const { return failure ? *failure : first_cause_of(errors()); }

Result<StartResult> all_or_error(Result<StartResult> result) {
  if (!result) return result.error();
  return result;
}

std::vector<std::string> StopResult::ids() const { return ids_without_error(children); }

std::vector<std::string> StopResult::nodes() const {
  std::vector<std::string> out;
  for (const auto& child : children) out.insert(out.end(), child.nodes.begin(), child.nodes.end());
  return once_each(std::move(out));
}

std::vector<Error> StopResult::errors() const { return errors_of(children); }

Error StopResult::error() const { return failure ? *failure : first_cause_of(errors()); }

void apply(const StartOptions& options, ChildSpec& spec) {
  if (!options.tag.empty() && spec.tag.empty()) spec.tag = options.tag;
  for (const auto& [key, value] : options.metadata) spec.metadata.try_emplace(key, value);
  if (options.quiet) spec.quiet = true;
}

Result<void> check_metadata(const Metadata& metadata) {
  std::size_t total = 0;
  for (const auto& [key, value] : metadata) {
    if (key.empty()) return {ErrorCode::invalid, "metadata has an empty key"};
    total += key.size() + value.size();
  }
  if (total > kMaxMetadata) return {ErrorCode::invalid, "metadata is larger than 64 KiB"};
  return {};
}

Result<void> validate(const ChildSpec& spec) {
  if (auto id = check_name("id", spec.id, false); !id) return id;
  for (const auto& check : {check_name("type", spec.type, false), check_name("tag", spec.tag, true),
                            check_name("requires_role", spec.requires_role, true), check_nodes(spec.nodes),
                            check_metadata(spec.metadata), check_limits(spec), check_parent(spec)}) {
    if (!check) return {check.error().code, "child " + in_quotes(spec.id) + ": " + check.error().message};
  }
  return {};
}

}  // namespace processhub
