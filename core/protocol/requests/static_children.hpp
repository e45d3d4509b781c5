// StaticChildren: children declared in config files. In an agreed view the lowest-named node that declares an
// id starts it, unless a value of that id says it was stopped or ended by itself since the file was last
// edited.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/registry_sync.hpp"
#include "core/protocol/report.hpp"
#include "core/protocol/requests/requests.hpp"
#include "core/protocol/requests/section_pass.hpp"
#include "core/protocol/requests/sections.hpp"

namespace processhub::protocol {

class StaticChildren {
 public:
  StaticChildren(Context& context, Registry& registry, Membership& membership, RegistrySync& registry_sync,
                 Requests& requests, Durables& durables);

  /// Hashes of the declared ids, sorted.
  const std::vector<std::uint64_t>& declared() const { return sections_.ids(); }
  void merge(const StaticValue& value);
  void restore(const RegistryUpdate& file);
  /// A value from a file says nothing about a child that was started after the file was written.
  void on_restored();
  /// Under which this node has written values that its `registry_file` has.
  const std::vector<std::string>& former_names() const { return former_names_; }
  std::vector<StaticValue> values_after(const std::string& id, std::size_t most) const;
  std::uint64_t digest() const { return digest_; }
  /// A stop by hand of `id`, which also counts if the file's child has not been started yet.
  void on_stopped(std::string_view id);
  /// A stop by hand or a normal end of the child.
  void on_removed(const SpecRecord& child);
  /// The same, of a durable one, before any node of this cluster was there: `by` had started it. False:
  /// this node's file does not declare it. `section`: the spec hash that its tombstone names, or 0.
  bool on_stopped_before(const ChildSpec& spec, std::uint64_t section, NodeId by);
  /// The spec hash of the static child of this id, if that child is stopped; else 0.
  std::uint64_t stopped_section(std::string_view id) const;
  /// The store shows that a durable child which lived here has been removed. Across a network partition the
  /// value that says why arrives later, and until then it is not started again.
  void on_erased_elsewhere(const std::string& id);
  /// A file has declared it, and nobody has stopped it.
  bool is_wanted(std::string_view id) const;
  /// Something happened that one may have waited for.
  void look_again() { changed_ = true; }
  /// The same if these, which came or went, concern a file.
  void look_again(const std::vector<std::string>& ids);
  /// Looks at the next ones and starts those that are missing, while the cluster is agreed and tables are
  /// current. True: there are more to look at.
  bool work(std::size_t count);
  /// It has looked at all since the last change.
  bool is_through() const { return !changed_ && !look_ && !applying_; }
  /// What ran otherwise than the files say when it was through last.
  const FileChanges& changes() const { return told_; }
  void list(std::vector<Concern>& out) const;
  /// Ends what does so now; what a file declares then starts as it is written there. A durable child that
  /// would lose its state by that keeps running.
  void apply();
  /// The next slice of that. True: there is more.
  bool go_on_applying(std::size_t count);

 private:
  struct Look {
    SectionPass pass{};
    FileChanges found{};
  };
  /// What became of the section of a child that no node which is up declares.
  enum class Section : std::uint8_t { irrelevant, absent, replaced, removed };

  /// Calls in_file(index) and without_file(value, former declarers) for the next ones. True: the pass is
  /// complete.
  template <class InFile, class WithoutFile>
  bool go_through(SectionPass& pass, std::size_t count, InFile in_file, WithoutFile without_file);
  void choose(const std::string& id);
  bool forget_values(Applying& applying, std::size_t count);
  void set(const std::string& id, std::uint64_t spec_hash, bool stopped, NodeId awaits = {});
  bool declares(std::string_view id) const { return sections_.find(id) != nullptr; }
  bool ours_to_start(const std::string& id) const;
  bool awaits_parent(const ChildSpec& spec);
  bool somebody_declares(const std::string& id) const;
  bool is_first_node() const;
  /// This node reports and stops that child. Only it knows the former names of its registry file.
  bool lists_removed(const StaticValue& value) const {
    return is_first_node() || std::ranges::count(former_names_, value.writer.name()) != 0;
  }
  void merge_tombstones();
  void begin();
  void start_if_missing(std::size_t index);
  const StaticValue* value_of(std::string_view id) const;
  bool runs_otherwise(std::size_t index) const;
  void check_section(std::size_t index);
  void check_value(const StaticValue& value, const FormerDeclarers& former,
                   std::vector<std::string>& revived);
  Section section_behind(const StaticValue& value, const FormerDeclarers& former);
  void tell_changes(FileChanges found);
  bool renew(std::size_t index);

  Context& ctx_;
  Registry& registry_;
  Membership& membership_;
  RegistrySync& registry_sync_;
  Requests& requests_;
  Durables& durables_;
  const Sections sections_{ctx_.config.static_children};
  // All are looked at anew after each change, a slice at a time.
  bool changed_ = true;  ///< since that was begun
  std::optional<Look> look_{};
  FileChanges told_{};
  ViewAge view_{};
  HashSet<std::uint64_t>
      unapplied_{};      ///< the hashes of the ids whose children differ from their sections here
  Time absent_since_{};  ///< of `told_.absent`
  std::optional<Applying> applying_{};
  std::map<std::string, StaticValue, std::less<>> values_{};
  std::map<std::string, StaticValue>
      stopped_before_{};                         ///< unless it lives again, which is known a little later
  std::set<std::string> erased_elsewhere_{};     ///< since their values last changed
  std::set<std::string, std::less<>> unable_{};  ///< reported: no node can run them, or no parent is there
  std::vector<std::string> former_names_{};
  std::set<std::string>
      from_file_{};  ///< their values, which say nothing of a child that the file has not seen
  std::map<std::string, StaticValue> overruled_{};  ///< by another value, while this node restores its file
  std::uint64_t digest_ = 0;
};

}  // namespace processhub::protocol
