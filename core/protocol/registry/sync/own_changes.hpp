// OwnChanges: what this node changes in specs and in its own table. Stored at once, published in batches.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/links/publications.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/registry_sync_events.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

/// About what a spec takes on the wire.
std::size_t size_guess(const SpecRecord& spec);

class OwnChanges {
 public:
  OwnChanges(Context& context, Registry& registry, Publications& publications, RegistrySyncEvents& events)
      : ctx_(context), registry_(registry), pubs_(publications), events_(events) {}

  void add_spec(SpecPtr spec);
  void remove_spec(const Uid& uid, Removal cause);
  void set_value(const Uid& uid, const SpecValue& value);
  void set_static(const StaticValue& value);
  void set_crash(const CrashMark& mark);
  void set_row(const TableRow& row);

  /// The number of the publication that completes the specs.
  std::uint64_t flush_specs();
  /// The number of the last publication with a value.
  std::uint64_t value_publication() const { return value_publication_; }
  void flush_rows();
  bool has_rows() const { return !rows_.empty(); }
  /// Of the table, as published.
  std::uint64_t version() const { return published_version_; }
  std::uint64_t digest() const { return published_digest_; }

 private:
  Context& ctx_;
  Registry& registry_;
  Publications& pubs_;
  RegistrySyncEvents& events_;
  SpecDelta specs_{};
  std::size_t specs_size_ = 0;
  std::uint64_t spec_publication_ = 0;
  std::uint64_t value_publication_ = 0;
  std::vector<Uid> rows_{};  ///< one for each version after the published one
  std::uint64_t version_ = 0;
  std::uint64_t published_version_ = 0;
  std::uint64_t published_digest_ = 0;
};

}  // namespace processhub::protocol
