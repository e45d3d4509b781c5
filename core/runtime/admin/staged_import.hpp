// StagedImport: the lines of an export that a client sends in parts. The store gets them in one transaction,
// because half of a transfer must never be visible. A node stages one import at a time. Any thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "core/api/msgpack_json.hpp"
#include "core/base/mutex.hpp"
#include "core/runtime/admin/export_views.hpp"
#include "core/store/store.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

class AdminHub;

class StagedImport {
 public:
  static constexpr std::uint64_t kMostBytes = 8ULL << 30;

  /// `first`: the index of the first of these lines; 0 begins the import `name`. Returns null, or the mistake
  /// as first_mistake() does; a mistake ends the import. Throws BadRequest.
  Json add(const AdminHub& hub, std::uint64_t name, std::uint64_t first, const Json& lines, bool lenient);
  struct Whole {
    std::shared_ptr<store::Contents> contents{};
    std::uint64_t outdated_views = 0;
  };
  /// Throws BadRequest.
  Whole take(std::uint64_t name, std::uint64_t lines);
  /// Frees an import whose client has been silent for a minute.
  void expire(Time now);

 private:
  struct Draft {
    store::Contents contents{};
    NodeId origin{};
    std::map<std::pair<bool, std::string>, std::size_t> owners{};  ///< by whether it is an entity, and its id
    std::set<std::string> tags{};
    std::set<std::tuple<std::string, bool, KeyName>>
        keys{};  ///< with the receiver, and whether it is of a send
    ImportedViews views{};
    std::uint64_t lines = 0;
    std::uint64_t bytes = 0;
    Time used{};

    Result<void> add(const AdminHub& hub, const Json& line, bool lenient);
  };
  std::unique_ptr<Draft> take_draft(std::uint64_t name, std::uint64_t lines);

  Mutex mutex_{};
  std::unique_ptr<Draft> draft_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::runtime
