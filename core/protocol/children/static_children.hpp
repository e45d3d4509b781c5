// StaticChildren: children declared in config files. In an agreed view the lowest-named node that declares an
// id starts it, unless a value of that id says it was stopped or ended by itself since the file was last
// edited.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/protocol/children/requests.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/registry_sync.hpp"
#include "core/protocol/report.hpp"

namespace processhub::protocol {

class StaticChildren {
 public:
  StaticChildren(Context& context, Registry& registry, Membership& membership, RegistrySync& registry_sync,
                 Requests& requests, Durables& durables);

  /// Hashes of the declared ids, sorted.
  const std::vector<std::uint64_t>& declared() const { return declared_; }
  void merge(const StaticValue& value);
  std::vector<StaticValue> values() const;
  std::uint64_t digest() const { return digest_; }
  /// A stop by hand or a normal end of `id`.
  void on_removed(std::string_view id);
  /// The same, of a durable one, before any node of this cluster was there: `by` had started it.
  void on_stopped_before(const ChildSpec& spec, NodeId by);
  /// Something happened that one may have waited for.
  void look_again() { changed_ = true; }
  /// The same if these, which came or went, concern a file.
  void look_again(const std::vector<std::string>& ids);
  /// Looks at the next ones and starts those that are missing, while the cluster is agreed and tables are
  /// current. True: there are more to look at.
  bool work(std::size_t count);
  bool looking() const { return looking_; }
  /// What runs otherwise than the files say.
  FileChanges changes() const;
  std::size_t differing() const { return differing_; }
  static void list(const FileChanges& found, std::vector<Concern>& out);
  /// Ends it; what a file declares then starts as it is written there.
  void apply();

 private:
  void set(const std::string& id, std::uint64_t spec_hash, bool stopped);
  bool ours_to_start(const std::string& id) const;
  bool awaits_parent(const ChildSpec& spec);
  bool somebody_declares(const std::string& id) const;
  bool is_first_node() const;
  void begin();
  void start_if_missing(std::size_t index);
  bool runs_otherwise(std::size_t index) const;
  bool runs_without_file(const StaticValue& value) const;
  void tell_changes();
  bool renew(std::size_t index);

  Context& ctx_;
  Registry& registry_;
  Membership& membership_;
  RegistrySync& registry_sync_;
  Requests& requests_;
  Durables& durables_;
  std::vector<std::uint64_t> declared_{};
  std::vector<std::uint64_t> spec_hashes_{};  ///< of the children in the file, in its order
  // All are looked at anew after each change, a slice at a time: first those of the file, then the values.
  bool changed_ = true;  ///< since that was begun
  bool looking_ = false;
  std::size_t next_ = 0;      ///< of the file
  std::string last_value_{};  ///< the id of the one looked at last
  FileChanges found_{};
  std::size_t differing_ = 0;  ///< when all had been looked at last
  std::map<std::string, StaticValue, std::less<>> values_{};
  std::map<std::string, StaticValue>
      stopped_before_{};                         ///< unless it lives again, which is known a little later
  std::set<std::string, std::less<>> unable_{};  ///< reported: no node can run them, or no parent is there
  std::uint64_t digest_ = 0;
};

}  // namespace processhub::protocol
