// Whose public keys may connect: some fixed ones, and those in the *.pub files of a folder, as it is now.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/rights.hpp"
#include "processhub/result.hpp"
#include "transport/zmq/security/curve_keys.hpp"

namespace processhub::zmq_detail {

/// One thread.
class AllowList {
 public:
  /// `directory` may be empty. Error: it cannot be read.
  static Result<AllowList> open(const std::string& directory, std::set<std::string> fixed);

  /// Reads the folder again if a file in it changed, came or went.
  void look();
  /// `public_key` in Z85. Looks first.
  bool allows(std::string_view public_key);
  /// Of a key that is allowed: the name of its file, and the rights there. The fixed ones have no name and
  /// all rights, unless a file makes them one node's.
  Principal owner_of(std::string_view public_key) const;

  struct News {
    std::vector<std::string> notes{};  ///< each file that is no key, once
    std::set<std::string> removed{};   ///< keys that counted and do no more
    std::set<std::string> changed{};   ///< keys that count, with another name or other rights
    std::set<std::string> added{};
    bool empty() const { return notes.empty() && removed.empty() && changed.empty() && added.empty(); }
  };
  /// Since the last time.
  News take_news();

 private:
  struct File {
    std::string name{};
    std::uint64_t inode = 0;
    std::int64_t size = 0;
    std::int64_t changed_ns = 0;
    friend bool operator==(const File&, const File&) = default;
  };

  AllowList(std::string directory, std::set<std::string> fixed)
      : directory_(std::move(directory)), fixed_(std::move(fixed)) {}
  Result<std::vector<File>> list() const;
  void read(const std::vector<File>& files);
  void read(const File& file, std::map<std::string, AllowedKey>& keys);
  void note(const File& file, std::string text);

  std::string directory_;
  std::set<std::string> fixed_;
  std::vector<File> files_{};                 ///< as they were read
  bool settled_ = false;                      ///< none of them was changed just before it was read
  std::map<std::string, AllowedKey> keys_{};  ///< by file
  std::map<std::string, Principal, std::less<>> owners_{};  ///< by key
  std::map<std::string, std::string> noted_{};              ///< what was said of a file
  News news_{};
};

}  // namespace processhub::zmq_detail
