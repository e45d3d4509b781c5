// Views in an export. People edit exports, and an import runs no view(). So hashes show whether the rows
// still belong to their states: one in the line of each owner, and a checksum for what spans several lines. A
// view that is in doubt is imported as outdated or missing. Reading throws BadRequest. One thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/api/msgpack_json.hpp"
#include "core/store/store.hpp"

namespace processhub::runtime {

/// Covers the views, the table entries, and which owners have a view. It leaves out the states, so that an
/// edited state concerns only its own view.
struct ViewsChecksum {
  bool has_views = false;
  std::uint64_t sum = 0;
  PROCESSHUB_FIELDS(has_views, sum)

  /// Takes every line of the export.
  void add(const Json& line);
  Json line() const;
};

/// Adds "view_shape" and "state_hash" to the line of a child or entity.
void put_view_shape(Json& line, const store::Row& row, const Bytes& state, std::uint64_t shape);
/// Null: the row is damaged.
Json line_of_view(const store::View& view);

/// Collects the views of one import.
class ImportedViews {
 public:
  /// Takes every line. True: it concerns only views. Adds the memory that it keeps to `bytes`.
  bool add(const Json& line, std::uint64_t& bytes);
  /// `index`: of the line's owner in Contents::owners.
  void add_owner(const Json& line, std::size_t index);
  /// Adds the rows, and sets the shapes in the records. Returns how many views need a rebuild.
  std::uint64_t move_into(store::Contents& contents);

 private:
  struct Owner {
    std::size_t index = 0;
    std::uint64_t shape = 0;
    std::uint64_t state_hash = 0;
  };
  std::vector<Owner> owners_{};
  std::map<std::string, store::View> rows_{};  ///< by id
  ViewsChecksum checksum_{};
  std::optional<std::uint64_t> exported_sum_{};
};

}  // namespace processhub::runtime
