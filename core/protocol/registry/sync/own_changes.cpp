#include "core/protocol/registry/sync/own_changes.hpp"

#include <utility>

namespace processhub::protocol {

namespace {
// A delta of this size is a frame of its own, which its readers take in one turn.
constexpr std::size_t kDeltaBytes = 12 * 1024;
constexpr std::size_t kRowsPerDelta = 300;  // about 30 bytes each
}  // namespace

std::size_t size_guess(const SpecRecord& s) {
  const auto& kind = *s.spec.kind;
  std::size_t n = 64 + s.spec.id.size() + kind.type.size() + kind.args.bytes().size() + kind.tag.size();
  for (const auto& [k, v] : kind.metadata) n += 4 + k.size() + v.size();
  return n;
}

void OwnChanges::add_spec(SpecPtr spec) {
  specs_size_ += size_guess(*spec);
  specs_.added.push_back(spec);
  auto uid = spec->uid;
  registry_.add_spec(std::move(spec));
  if (auto* child = registry_.find(uid)) events_.on_spec_added(*child);
  if (specs_size_ >= kDeltaBytes) flush_specs();
}

void OwnChanges::remove_spec(const Uid& uid, Removal cause) {
  if (const auto* child = registry_.find(uid); child != nullptr && child->spec)
    events_.on_removing(*child, cause);
  registry_.remove_spec(uid);
  specs_.removed.push_back(uid);
  specs_size_ += 20;
  if (specs_size_ >= kDeltaBytes) flush_specs();
}

void OwnChanges::set_value(const Uid& uid, const SpecValue& value) {
  if (!registry_.merge_value(uid, value)) return;
  specs_.values.push_back({uid, value});
  specs_size_ += 128;
}

void OwnChanges::set_static(const StaticValue& value) {
  specs_.statics.push_back(value);
  specs_size_ += 64 + value.id.size();
}

void OwnChanges::set_crash(const CrashMark& mark) {
  specs_.crashes.push_back(mark);
  specs_size_ += 256;
}

void OwnChanges::set_row(const TableRow& row) {
  registry_.put_row(ctx_.self(), row, ++version_);
  registry_.table(ctx_.self()).version = version_;
  rows_.push_back(row.uid);
}

std::uint64_t OwnChanges::flush_specs() {
  if (specs_size_ > 0) {
    pubs_.publish(specs_);
    spec_publication_ = pubs_.last_seq();
    if (!specs_.values.empty()) value_publication_ = spec_publication_;
    specs_ = {};
    specs_size_ = 0;
    pubs_.flush();
  }
  return spec_publication_;
}

/// In the order of their versions, each row where it changed last: so every delta leads from one version to
/// another by itself, and whoever missed one asks for what is newer than the last that it has.
void OwnChanges::flush_rows() {
  HashSet<Uid> later;
  later.reserve(rows_.size());
  std::vector<std::uint64_t> versions;
  versions.reserve(rows_.size());
  for (auto at = rows_.size(); at-- > 0;)
    if (later.insert(rows_[at]).second) versions.push_back(published_version_ + 1 + at);
  const auto first = published_version_ + 1;
  while (!versions.empty()) {
    TableDelta delta{ctx_.self(), published_version_, 0, {}};
    for (; !versions.empty() && delta.rows.size() < kRowsPerDelta; versions.pop_back()) {
      delta.to = versions.back();
      delta.rows.push_back(registry_.row(ctx_.self(), rows_[delta.to - first]));
    }
    published_version_ = delta.to;
    pubs_.publish(delta);
    if (delta.rows.size() == kRowsPerDelta) pubs_.flush();
  }
  published_digest_ = registry_.table(ctx_.self()).digest;
  rows_.clear();
}

}  // namespace processhub::protocol
