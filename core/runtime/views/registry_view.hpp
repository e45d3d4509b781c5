// What any thread may read of the registry, without ever waiting for the loop. One writer: the loop thread
// calls apply(); the changes it publishes are those of HubCore::take_registry_changes().
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <memory_resource>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/rights.hpp"
#include "core/base/indexes.hpp"
#include "core/protocol/hub/hub_core.hpp"
#include "core/runtime/views/id_filter.hpp"
#include "core/runtime/views/published_state.hpp"
#include "core/runtime/views/read_section.hpp"
#include "processhub/child.hpp"
#include "processhub/ids.hpp"

namespace processhub::runtime {

/// No node: anywhere, or nowhere.
template <class Instances>
bool runs_on(const Instances& instances, NodeId node) {
  return !node ||
         std::any_of(instances.begin(), instances.end(), [&](const auto& i) { return i.ref.node == node; });
}

/// A record as users see it.
ChildInfo to_info(const protocol::ChildRecord& record);

/// Its lines of a dump: one for each instance.
std::string dump_lines(const ChildInfo& child);

/// Which children a list has: all, unless told otherwise.
struct ListFilter {
  NodeId only_on{};        ///< with an instance on this node
  std::string after{};     ///< those behind this id
  std::string contains{};  ///< in the id
  Rights reach{};          ///< of who asks
  std::string parent{};    ///< those that name it as theirs
  std::size_t limit = 0;   ///< the first so many; 0: all
  std::string prefix{};    ///< of the id
  std::string tag{};       ///< those that have it; not with `parent`
  bool on_top = false;     ///< those whose parent is none, gone, or out of reach; not with `parent`
  Metadata metadata{};     ///< those that have all these pairs
  bool skips_entities = false;
  bool operator==(const ListFilter&) const = default;
  bool wants(std::string_view id) const {
    return id.starts_with(prefix) && id.find(contains) != std::string_view::npos && reach.reaches(id);
  }
};

class RegistryView {
 public:
  explicit RegistryView(NodeId self = {});
  ~RegistryView();  ///< no reader may be left
  RegistryView(const RegistryView&) = delete;
  RegistryView& operator=(const RegistryView&) = delete;

  /// Loop thread only. Also frees what was replaced earlier, so an empty call is of use.
  void apply(std::vector<protocol::RegistryChange> changes);

  // Any thread.
  /// The running active instance, with the highest generation if there are several.
  std::optional<WorkerRef> active_of(std::string_view id) const { return active_of(id, hash_of(id)); }
  /// The same for callers that need the hash themselves.
  std::optional<WorkerRef> active_of(std::string_view id, std::uint64_t hash) const;
  struct Active {
    WorkerRef ref{};  ///< none: there is none
    bool durable = false;
  };
  /// The same for who hands it a message.
  Active direct_to(std::string_view id, std::uint64_t hash) const;
  /// False: the active instance is not on this node. Much cheaper than a lookup.
  bool may_be_local(std::uint64_t hash) const { return local_.may_contain(hash); }
  static std::uint64_t hash_of(std::string_view id);  ///< never 0
  std::optional<ChildInfo> lookup(std::string_view id) const;
  std::vector<Instance> instances(std::string_view id) const;
  /// All, or those with an instance on one node; sorted by id.
  std::vector<ChildInfo> list(NodeId only_on = {}) const;
  /// Only the ids, sorted. Looks at all, or at a family and then at no instances; copies no more than the
  /// limit.
  std::vector<std::string> ids(const ListFilter& filter) const;
  std::vector<ChildInfo> by_tag(std::string_view tag) const;
  std::vector<ChildInfo> by_metadata(const Metadata& wanted) const;
  /// Those that name it as their parent, sorted by id. Costs what they are.
  std::vector<ChildInfo> children_of(std::string_view parent) const;
  /// One line per instance, sorted by id.
  std::string dump() const;
  std::size_t size() const { return size_.load(std::memory_order_relaxed); }

 private:
  struct Row;
  struct Entry;
  struct FreeEntry {
    std::pmr::memory_resource* from;
    void operator()(const Entry* entry) const;
  };
  using EntryPtr = std::unique_ptr<const Entry, FreeEntry>;
  struct Slot;
  struct Table;
  using Families = std::map<std::string, std::set<std::string>, std::less<>>;  ///< ids by parent

  static constexpr std::size_t kParts = 256;
  static std::size_t part_of(std::uint64_t hash) { return UnevenParts<kParts>::of(hash); }

  const Entry* find(std::string_view id, std::uint64_t hash) const;  // inside a ReadSection
  void apply_some(std::span<protocol::RegistryChange> changes);
  void put(const std::string& id, std::uint64_t hash, protocol::ChildRecord&& record);
  void erase(const std::string& id, std::uint64_t hash);
  Table& with_room(std::uint64_t hash);
  std::vector<std::string> family(const ListFilter& filter) const;
  void note_parent(const std::string& id, const std::string& before, const std::string& now);
  template <class Keep>
  std::vector<const Entry*> pick(Keep keep, std::size_t limit) const;
  template <class Keep>
  std::vector<protocol::ChildRecord> collect(Keep keep) const;

  const NodeId self_;
  IdFilter local_{};
  const std::unique_ptr<std::pmr::memory_resource> memory_;
  const FreeEntry free_{memory_.get()};
  /// By the first bits of the hash, and owned. Each grows by itself: one table of a million ids would hold up
  /// the loop.
  std::array<std::atomic<Table*>, kParts> tables_{};
  std::atomic<std::size_t> size_{0};
  PublishedState<Families> families_{};
  Retired<EntryPtr> retired_entries_;
  Retired<std::unique_ptr<Table>> retired_tables_;
};

}  // namespace processhub::runtime
