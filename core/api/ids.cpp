#include <array>
#include <atomic>
#include <memory>
#include <utility>

#include "core/base/containers.hpp"
#include "core/base/hash.hpp"
#include "processhub/ids.hpp"

namespace processhub {

namespace {

std::uint64_t hash_of_life(std::string_view name, std::uint64_t incarnation) {
  std::string bytes(name);
  for (int shift = 0; shift < 64; shift += 8) bytes.push_back(static_cast<char>(incarnation >> shift));
  return hash64(bytes);
}

}  // namespace

/// Loops and threads of the program both call it, so it takes no lock: the entries form a hash trie that only
/// grows.
NodeId NodeId::of(std::string_view name, std::uint64_t incarnation) {
  constexpr std::size_t kBranches = 4;
  struct Entry {
    explicit Entry(Info of) : info(std::move(of)) {}
    const Info info;
    std::array<std::atomic<Entry*>, kBranches> below{};
  };
  // Never destroyed: handles are read by other static objects and by threads that outlive main.
  static constinit std::atomic<Entry*> root{nullptr};

  auto* link = &root;
  for (auto path = local_hash(std::pair(local_hash(name), incarnation));; path /= kBranches) {
    auto* entry = link->load();
    if (entry == nullptr) {
      auto added = std::make_unique<Entry>(
          Info{std::string(name), incarnation, hash_of_life(name, incarnation), hash64(name)});
      if (link->compare_exchange_strong(entry, added.get())) return NodeId(&added.release()->info);
    }
    if (entry->info.incarnation == incarnation && entry->info.name == name) return NodeId(&entry->info);
    link = &entry->below[path % kBranches];
  }
}

std::string NodeId::str() const { return std::string(name()) + "/" + std::to_string(incarnation()); }

std::string Generation::str() const {
  return std::to_string(epoch) + "." + std::to_string(restarts) + "@" + node.str();
}

std::string WorkerRef::str() const { return node.str() + "/" + std::to_string(serial); }

}  // namespace processhub
