// Standing: where a child belongs, who has it, and how far its epochs are given out. Thousands of children of
// a node stand alike, so what they share is kept once. One thread uses a pool and all that came from it.
#pragma once

#include <cstdint>
#include <utility>

#include "core/base/containers.hpp"
#include "core/base/indexes.hpp"
#include "processhub/child.hpp"
#include "processhub/ids.hpp"

namespace processhub::protocol {

/// What one node's table says of one child.
struct Entry {
  NodeId node{};
  std::uint64_t epoch = 0;
  std::uint64_t serial = 0;  ///< to be read by Child::worker()
  std::uint32_t restarts = 0;
  Role role = Role::none;
  InstanceState state = InstanceState::starting;
  RunReason reason = RunReason::start;  ///< why it runs there, or was released

  bool listed() const { return state != InstanceState::released; }
  /// And neither moves nor ends.
  bool runs() const { return state == InstanceState::running || state == InstanceState::starting; }
  /// The worker of a durable child has claimed it in the store by then.
  bool runs_as_active() const { return state == InstanceState::running && role != Role::passive; }
  Generation generation() const { return {epoch, restarts, node}; }
  friend bool operator==(const Entry&, const Entry&) = default;
  template <class State>
  friend State AbslHashValue(State hash, const Entry& e) {
    return State::combine(std::move(hash), e.node, e.epoch, e.serial, e.restarts, e.role, e.state, e.reason);
  }
};

struct Standing {
  SmallVector<Entry, 2> entries{};  ///< two while it moves
  SmallVector<NodeId, 2> owners{};  ///< under the current view, best first; kept by Placement
  std::uint64_t epoch_floor = 0;    ///< highest epoch heard of or reserved

  std::uint64_t hash() const;
  friend bool operator==(const Standing&, const Standing&) = default;
};

class StandingPool {
  struct Held {
    Standing what{};
    std::uint64_t hash = 0;
    StandingPool* pool = nullptr;
    std::uint32_t number = 0;
    std::uint32_t uses = 0;
  };

 public:
  /// A use of one. Nothing is known of what it does not refer to anything.
  class Ref {
   public:
    Ref() = default;
    Ref(Ref&& other) noexcept : held_(std::exchange(other.held_, nullptr)) {}
    Ref& operator=(Ref&& other) noexcept {
      std::swap(held_, other.held_);
      return *this;
    }
    ~Ref() {
      if (held_ != nullptr && --held_->uses == 0) held_->pool->forget(*held_);
    }
    const Standing& operator*() const { return held_ != nullptr ? held_->what : nothing(); }
    const Standing* operator->() const { return &**this; }

   private:
    friend class StandingPool;
    explicit Ref(Held& held) : held_(&held) { ++held.uses; }
    static const Standing& nothing();
    Held* held_ = nullptr;
  };

  StandingPool() = default;
  StandingPool(const StandingPool&) = delete;
  StandingPool& operator=(const StandingPool&) = delete;

  Ref share(Standing&& standing);
  /// How many different ones there are.
  std::size_t size() const { return index_.size(); }

 private:
  struct ByContent {
    const Slab<Held>* held;
    const Standing& key_at(std::uint32_t number) const { return (*held)[number].what; }
    std::size_t hash_at(std::uint32_t number) const { return (*held)[number].hash; }
    std::size_t hash(const Standing& standing) const { return standing.hash(); }
  };
  void forget(const Held& held);

  Slab<Held> held_{};
  NumberIndex<Standing, ByContent> index_{ByContent{&held_}};
};

}  // namespace processhub::protocol
