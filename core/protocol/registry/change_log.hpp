// ChangeLog: which rows of a table changed with which version, as far back as it is kept.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/base/containers.hpp"
#include "processhub/ids.hpp"

namespace processhub::protocol {

class ChangeLog {
 public:
  using Change = std::pair<std::uint64_t, Uid>;  ///< version and row

  std::size_t size() const { return size_; }
  void add(std::uint64_t version, const Uid& row);
  /// Forgets the oldest changes, until no more than so many are left.
  void keep(std::size_t most);
  /// What was before this version is not known.
  void restart(std::uint64_t version);
  /// All changes after this version are known.
  bool reaches(std::uint64_t version) const { return version >= complete_after_; }
  /// Changes after a version that it reaches, in order: at most so many, without the first `skip`.
  std::vector<Change> since(std::uint64_t version, std::size_t skip, std::size_t most) const;

 private:
  using Block = std::vector<Change>;
  /// A log of a million that is copied to grow would hold up the loop.
  static constexpr std::size_t kBlock = 4096;

  Fifo<Block> blocks_{};
  std::size_t forgotten_ = 0;  ///< of the first block
  std::size_t size_ = 0;
  std::uint64_t complete_after_ = 0;
};

}  // namespace processhub::protocol
