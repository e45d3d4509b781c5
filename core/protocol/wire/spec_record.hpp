// SpecRecord: the part of a spec that never changes. Registry, supervisor, view and worker share one.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "core/base/containers.hpp"
#include "core/base/counted.hpp"
#include "core/protocol/wire/codec.hpp"
#include "processhub/child.hpp"
#include "processhub/ids.hpp"
#include "processhub/message.hpp"

namespace processhub::protocol {

/// A ChildSpec of which only the id is the child's own. A hundred thousand children of a few kinds
/// then keep a few specs in memory, and copying one costs no more than copying its id. Any thread.
struct SharedSpec {
  SharedSpec() : kind(no_kind()) {}
  /// Takes the kind that an equal spec uses already, if it is one of the few that this thread met last.
  explicit SharedSpec(ChildSpec&& spec);
  explicit SharedSpec(const ChildSpec& spec) : SharedSpec(ChildSpec(spec)) {}

  std::string id{};
  std::shared_ptr<const ChildSpec> kind;  ///< the rest, with an empty id; never null

  /// With the id in its place.
  ChildSpec whole() const;

 private:
  static std::shared_ptr<const ChildSpec> no_kind();
};

struct SpecRecord {
  Uid uid{};
  SharedSpec spec{};
  SmallVector<NodeId, 2> first{};  ///< may start it unseen, with epoch 1
  std::uint64_t epoch_floor = 0;   ///< reserved so far, as the sender knows
  std::uint64_t parent_hash = 0;   ///< Uid::hash() of its parent at its start; 0: none, or not known
  bool is_static = false;  ///< a config file has started it. Never set for a durable child, or up to 0.4
  PROCESSHUB_FIELDS(uid, spec, first, epoch_floor, parent_hash, is_static)
};

using SpecPtr = CountedPtr<SpecRecord>;

/// Whether `registry_file` keeps this child. The store keeps durable children, and the others that are left
/// out end with their node. All nodes must decide alike: see Registry::restored_seen().
inline bool is_ordinary(const SpecRecord& record) {
  const auto& kind = *record.spec.kind;
  return !kind.durable && !kind.entity && kind.restart != Restart::temporary && !kind.crashes_with_parent;
}

}  // namespace processhub::protocol

namespace processhub::protocol::detail {

// The wire form of a child's spec.

/// How much of a spec is written. The last fields are left out where none is set: a spec of few words is
/// written as it ever was, and has the same hash.
enum class SpecLength : std::uint8_t { basic, with_family, with_durable, with_entity, all };
inline SpecLength length_of(const ChildSpec& s) {
  if (s.hosted) return SpecLength::all;
  if (s.entity) return SpecLength::with_entity;
  if (s.durable) return SpecLength::with_durable;
  return s.parent.empty() && !s.quiet ? SpecLength::basic : SpecLength::with_family;
}

/// The public ChildSpec stays free of macros; its fields on the wire, in order, are these.
template <class Spec, class Use>
void with_spec_fields(Spec& s, SpecLength length, Use use) {
  const auto some = [&](auto&... more) {
    use(s.id, s.type, s.args, s.restart, s.executor, s.metadata, s.tag, s.max_restarts, s.max_seconds,
        s.shutdown_timeout, s.requires_role, s.nodes, s.passivate_after, more...);
  };
  if (length == SpecLength::basic) return some();
  if (length == SpecLength::with_family) return some(s.parent, s.crashes_with_parent, s.quiet);
  if (length == SpecLength::with_durable) return some(s.parent, s.crashes_with_parent, s.quiet, s.durable);
  if (length == SpecLength::with_entity)
    return some(s.parent, s.crashes_with_parent, s.quiet, s.durable, s.entity);
  some(s.parent, s.crashes_with_parent, s.quiet, s.durable, s.entity, s.hosted);
}
/// Travels as the ChildSpec it stands for.
template <>
struct Codec<SharedSpec> {
  static void put(Writer& w, const SharedSpec& v) {
    const auto& kind = *v.kind;
    with_spec_fields(kind, length_of(kind),
                     [&](const std::string&, const auto&... others) { put_fields(w, v.id, others...); });
  }
  static void get(Reader& r, SharedSpec& v) {
    ChildSpec spec;
    with_spec_fields(spec, SpecLength::all, [&](auto&... f) { get_fields(r, f...); });
    v = SharedSpec(std::move(spec));
  }
};

/// The last fields are left out if they are not set.
template <>
struct Codec<SpecRecord> {
  static void put(Writer& w, const SpecRecord& v) {
    if (v.is_static) return v.ph_fields()([&](const auto&... f) { put_fields(w, f...); });
    if (v.parent_hash != 0) return put_fields(w, v.uid, v.spec, v.first, v.epoch_floor, v.parent_hash);
    put_fields(w, v.uid, v.spec, v.first, v.epoch_floor);
  }
  static void get(Reader& r, SpecRecord& v) {
    v.ph_fields()([&](auto&... f) { get_fields(r, f...); });
  }
};

}  // namespace processhub::protocol::detail
