#include "transport/zmq/security/curve_keys.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zmq.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <string_view>
#include <utility>

#include "core/base/unique_fd.hpp"
#include "core/config/forms/ini_file.hpp"
#include "core/config/forms/text.hpp"
#include "core/config/forms/written_value.hpp"
#include "core/config/rights_text.hpp"

namespace processhub {
namespace {

constexpr std::size_t kKeyLength = 40;  // Z85
constexpr std::size_t kMaxFileSize =
    4'096;  // a key file is not larger; refuse to read what was named by mistake
constexpr mode_t kOthers = S_IRWXG | S_IRWXO;

using KeyText = std::array<char, kKeyLength + 1>;

Error system_error(std::string_view what, const std::string& path) {
  return {ErrorCode::system, fmt::format("{} {}: {}", what, path, std::strerror(errno))};
}

Error bad_file(const std::string& path, std::string_view why) {
  return {ErrorCode::invalid, fmt::format("key file {}: {}", path, why)};
}

bool is_key(std::string_view text) {
  std::array<std::uint8_t, 32> binary{};
  return text.size() == kKeyLength && zmq_z85_decode(binary.data(), std::string(text).c_str()) != nullptr;
}

struct FileText {
  std::string text{};
  bool open_to_others = false;
};

/// Root's file that a group may read is taken: Kubernetes hands a secret to another user in that way.
bool is_open_to_others(const struct stat& info) {
  return (info.st_mode & kOthers & ~(info.st_uid == 0 ? mode_t{S_IRGRP} : mode_t{0})) != 0;
}

Result<FileText> read_text(const std::string& path) {
  const UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return bad_file(path, fmt::format("cannot be opened: {}", std::strerror(errno)));
  struct stat info {};
  if (::fstat(file.get(), &info) != 0) return system_error("cannot read key file", path);
  if (!S_ISREG(info.st_mode)) return bad_file(path, "not a regular file");
  FileText result{std::string(kMaxFileSize + 1, '\0'), is_open_to_others(info)};
  std::size_t size = 0;
  while (size < result.text.size()) {
    const auto count = ::read(file.get(), result.text.data() + size, result.text.size() - size);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return system_error("cannot read key file", path);
    if (count == 0) break;
    size += static_cast<std::size_t>(count);
  }
  if (size > kMaxFileSize) return bad_file(path, "too large for a key file");
  result.text.resize(size);
  return result;
}

struct Contents {
  KeyPair keys{};
  config::WrittenRights rights{};
  bool limits_rights = false;

  std::string* named(std::string_view name) {
    return name == "public"     ? &keys.public_key
           : name == "secret"   ? &keys.secret_key
           : name == "rights"   ? &rights.rights
           : name == "ids"      ? &rights.ids
           : name == "messages" ? &rights.messages
           : name == "topics"   ? &rights.topics
                                : nullptr;
  }
};

/// Takes what a line says. The reason never repeats the line: it may hold a secret.
Result<void> take_line(Contents& contents, std::string_view line) {
  auto entry = config::entry_of(line);
  if (!entry) return {ErrorCode::invalid, "expected name = value"};
  const auto name = config::lower_case(entry->key);
  std::string* const place = contents.named(name);
  if (place == nullptr)
    return {ErrorCode::invalid,
            "only `public` and `secret` are known, and `rights`, `ids`, `messages` and `topics` beside a "
            "public key"};
  if (!place->empty()) return {ErrorCode::invalid, fmt::format("`{}` is given twice", name)};
  const auto value = config::read_value(entry->value, config::Reading::unexpanded);
  const bool is_half = name == "public" || name == "secret";
  if (value && (is_half ? is_key(*value) : !value->empty())) {
    *place = *value;
    contents.limits_rights = contents.limits_rights || !is_half;
    return {};
  }
  return {ErrorCode::invalid,
          fmt::format("`{}` {}", name, is_half ? "is not a key of 40 Z85 characters" : "is empty")};
}

/// All is optional here; keys that are there are well-formed.
Result<Contents> parse(const std::string& path, std::string_view bytes) {
  Contents contents;
  const auto text = config::decoded(bytes);
  std::string_view rest = text;
  for (std::size_t number = 1; !rest.empty(); ++number) {
    const auto end = std::min(rest.find('\n'), rest.size());
    const auto line = config::trimmed(rest.substr(0, end));
    rest.remove_prefix(std::min(end + 1, rest.size()));
    if (config::is_silent(line)) continue;
    if (auto taken = take_line(contents, line); !taken)
      return bad_file(path, fmt::format("line {}: {}", number, taken.error().message));
  }
  return contents;
}

Result<Contents> read_public_file(const std::string& path) {
  const auto file = read_text(path);
  if (!file) return file.error();
  auto contents = parse(path, file->text);
  if (contents && contents->keys.public_key.empty()) return bad_file(path, "it has no `public`");
  return contents;
}

Result<void> write_new(const std::string& path, std::string_view text, mode_t mode) {
  const UniqueFd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode));
  if (!file) return system_error("cannot create", path);
  // The umask may only take rights away from `mode`; the owner's are set in any case.
  if (::fchmod(file.get(), mode) == 0 &&
      ::write(file.get(), text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
      ::fsync(file.get()) == 0) {
    return {};
  }
  auto error = system_error("cannot write", path);
  ::unlink(path.c_str());
  return error;
}

}  // namespace

Result<KeyPair> generate_key_pair() {
  KeyText public_key{};
  KeyText secret_key{};
  if (zmq_curve_keypair(public_key.data(), secret_key.data()) != 0) {
    return {ErrorCode::system, "this libzmq is built without CURVE"};
  }
  return KeyPair{public_key.data(), secret_key.data()};
}

Result<void> write_key_pair(const std::string& path_prefix, const KeyPair& keys) {
  const std::string pair_path = path_prefix + ".key";
  const auto pair = fmt::format("public = {}\nsecret = {}\n", keys.public_key, keys.secret_key);
  if (auto written = write_new(pair_path, pair, S_IRUSR | S_IWUSR); !written) return written;
  const auto public_half = fmt::format("public = {}\n", keys.public_key);
  auto written = write_new(path_prefix + ".pub", public_half, S_IRUSR | S_IWUSR | S_IRGRP | S_IROTH);
  if (!written) ::unlink(pair_path.c_str());
  return written;
}

Result<KeyPair> read_key_file(const std::string& path) {
  const auto file = read_text(path);
  if (!file) return file.error();
  auto contents = parse(path, file->text);
  const auto* const keys = contents ? &contents->keys : nullptr;
  if (keys != nullptr && keys->secret_key.empty() && !keys->public_key.empty())
    return bad_file(path, "it has no `secret`: this is a public key; the key pair (NAME.key) is needed here");
  if (file->open_to_others) {
    return bad_file(path, "users other than its owner can read or change it; chmod 600 " + path);
  }
  if (!contents) return contents.error();
  if (contents->limits_rights)
    return bad_file(path,
                    "`rights`, `ids`, `messages` and `topics` belong in the public key's file in allow_dir");
  if (keys->secret_key.empty()) return bad_file(path, "it has no `secret`; a key pair is needed here");
  KeyText derived{};
  if (zmq_curve_public(derived.data(), keys->secret_key.c_str()) != 0)
    return bad_file(path, "unusable `secret`");
  if (keys->public_key != derived.data()) return bad_file(path, "`public` does not belong to `secret`");
  return std::move(contents->keys);
}

Result<std::string> read_public_key(const std::string& path) {
  auto contents = read_public_file(path);
  if (!contents) return contents.error();
  return std::move(contents->keys.public_key);
}

Result<AllowedKey> read_allowed_key(const std::string& path) {
  auto contents = read_public_file(path);
  if (!contents) return contents.error();
  auto rights = config::read_rights(contents->rights);
  if (!rights) return bad_file(path, rights.error().message);
  return AllowedKey{std::move(contents->keys.public_key), std::move(*rights)};
}

}  // namespace processhub
