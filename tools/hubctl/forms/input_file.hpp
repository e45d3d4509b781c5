// InputFile: a file or standard input that hubctl reads in pieces, and more than once. What cannot be read
// again, such as a pipe, is copied to a private temporary file as it is read. For one thread; after rewind(),
// each copy of this object reads by itself, on any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <processhub/result.hpp>
#include <string>

#include "core/base/unique_fd.hpp"

namespace processhub::hubctl {

class InputFile {
 public:
  static constexpr std::size_t kPiece = 64U << 10;       ///< bytes
  static constexpr std::uint64_t kLargest = 8ULL << 30;  ///< bytes, as much as a node takes in one import

  /// "-" is standard input.
  static Result<InputFile> open(const std::string& path, std::uint64_t largest = kLargest);

  /// For errors: the path, or "standard input".
  const std::string& name() const { return name_; }
  /// The next kPiece bytes; fewer only at the end. It is an error if a regular file has shrunk.
  Result<std::string> read();
  /// Only after the last piece has been read.
  void rewind();

 private:
  Error failure(const std::string& why) const;
  Result<std::string> read_stream();
  Result<std::string> read_stored();

  std::string name_{};
  std::uint64_t largest_ = 0;
  std::shared_ptr<const UniqueFd> stream_{};  ///< until the first rewind(); none for a regular file
  std::shared_ptr<const UniqueFd> stored_{};  ///< the regular file, or the copy of the stream
  std::uint64_t begin_ = 0;                   ///< of the input in stored_
  std::uint64_t end_ = 0;
  std::uint64_t at_ = 0;
};

}  // namespace processhub::hubctl
