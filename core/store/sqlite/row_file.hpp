// RowFile: the SQLite file behind `registry_file`. It maps keys to bytes, belongs to one hub and is used by
// one process. A checksum over all rows detects damage that SQLite does not, such as a changed or missing
// row. One thread at a time; every failure is an exception whose text follows the file's path in a message.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace processhub::store {

class RowFile {
 public:
  /// By key. No value: the row is deleted.
  using Changes = std::map<std::string, std::optional<std::string>>;
  /// False: the row cannot be decoded.
  using ReadRow = std::function<bool(std::string_view key, std::string_view value)>;

  /// Reads the file if it exists. It creates and changes nothing, and works beside the process that has it.
  static void check(const std::string& path, const std::string& hub_id, const ReadRow& read_row);

  /// Creates the file if there is none, locks it, and reads all rows.
  RowFile(const std::string& path, const std::string& hub_id, const ReadRow& read_row);
  ~RowFile();
  RowFile(const RowFile&) = delete;
  RowFile& operator=(const RowFile&) = delete;

  /// One transaction, which is on the disk when this returns. `replaces_all`: the other rows are deleted.
  void write(const Changes& changes, bool replaces_all);

 private:
  struct Open;
  std::unique_ptr<Open> open_;
};

}  // namespace processhub::store
