#include "tools/hubctl/forms/input_file.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "core/config/forms/values.hpp"

namespace processhub::hubctl {

namespace {

/// It has no name, so nothing is left behind. Without a writable folder, as in many containers, it is in
/// memory.
UniqueFd open_unnamed_file() {
  std::error_code ignored;
  const auto folder = std::filesystem::temp_directory_path(ignored);
  UniqueFd file(::open(folder.c_str(), O_TMPFILE | O_RDWR | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR));
  return file ? std::move(file) : UniqueFd(::memfd_create("hubctl input", MFD_CLOEXEC));
}

/// Repeats `step(done)`, a read or write, until `size` bytes are done or the file ends. Returns the bytes
/// that are done, or -1 with errno.
template <class Step>
ssize_t transfer(std::size_t size, Step step) {
  std::size_t done = 0;
  while (done < size) {
    const ssize_t count = step(done);
    if (count == 0) break;
    if (count < 0 && errno != EINTR) return -1;
    if (count > 0) done += static_cast<std::size_t>(count);
  }
  return static_cast<ssize_t>(done);
}

}  // namespace

Result<InputFile> InputFile::open(const std::string& path, std::uint64_t largest) {
  InputFile input;
  input.name_ = path == "-" ? "standard input" : path;
  input.largest_ = largest;
  UniqueFd file(path == "-" ? ::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                            : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat about {};
  if (!file || ::fstat(file.get(), &about) != 0) return input.failure(std::strerror(errno));
  if (S_ISDIR(about.st_mode)) return input.failure("it is a folder");
  if (!S_ISREG(about.st_mode) || about.st_size == 0) {  // the files in /proc claim to be empty
    input.stream_ = std::make_shared<UniqueFd>(std::move(file));
    input.stored_ = std::make_shared<UniqueFd>(open_unnamed_file());
    if (!*input.stored_) return input.failure(std::string("no temporary file: ") + std::strerror(errno));
    return input;
  }
  input.end_ = static_cast<std::uint64_t>(about.st_size);
  const auto position = std::clamp<off_t>(::lseek(file.get(), 0, SEEK_CUR), 0, about.st_size);
  input.at_ = input.begin_ = static_cast<std::uint64_t>(position);
  if (input.end_ - input.begin_ > largest)
    return input.failure("it is larger than " + config::format_size(largest));
  input.stored_ = std::make_shared<UniqueFd>(std::move(file));
  return input;
}

Error InputFile::failure(const std::string& why) const {
  return {ErrorCode::invalid, "cannot read " + name_ + ": " + why};
}

Result<std::string> InputFile::read() { return stream_ ? read_stream() : read_stored(); }

Result<std::string> InputFile::read_stream() {
  std::string piece(kPiece, '\0');
  const auto size =
      transfer(kPiece, [&](std::size_t done) { return ::read(stream_->get(), &piece[done], kPiece - done); });
  if (size < 0) return failure(std::strerror(errno));
  piece.resize(static_cast<std::size_t>(size));
  end_ += piece.size();
  if (end_ > largest_) return failure("it is larger than " + config::format_size(largest_));
  const auto write = [&](std::size_t done) {
    return ::write(stored_->get(), &piece[done], piece.size() - done);
  };
  if (transfer(piece.size(), write) != size)
    return failure(std::string("its temporary copy in TMPDIR cannot be written: ") + std::strerror(errno));
  return piece;
}

Result<std::string> InputFile::read_stored() {
  std::string piece(std::min<std::uint64_t>(kPiece, end_ - at_), '\0');
  const auto size = transfer(piece.size(), [&](std::size_t done) {
    return ::pread(stored_->get(), &piece[done], piece.size() - done, static_cast<off_t>(at_ + done));
  });
  if (size < 0) return failure(std::strerror(errno));
  if (size < std::ssize(piece)) return failure("it was truncated while hubctl read it");
  at_ += piece.size();
  return piece;
}

void InputFile::rewind() {
  stream_.reset();
  at_ = begin_;
}

}  // namespace processhub::hubctl
