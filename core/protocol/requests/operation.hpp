// Operation: the progress of one open start, stop, change or move. OpenOperations holds all of them. Loop
// thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/containers.hpp"
#include "core/base/indexes.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/removal.hpp"

namespace processhub::protocol {

struct Operation {
  static constexpr Time kNoAnswer{};  ///< none is awaited
  enum class Kind : std::uint8_t { start, stop, change, move };
  /// One child of a request. Its result has the same index in the answer.
  struct Item {
    Uid uid{};
    bool done = false;
    bool followed = false;   ///< it lives by another request, which it keeps
    bool announced = false;  ///< pre_children_start has named it
    // Of a stop.
    bool in_transit = false;  ///< a node may run the child without a row here
    bool is_durable = false;
    bool has_run = false;
  };
  /// Of a stop that takes along what belongs to a child, by item. Each is removed when nothing is below it.
  struct Family {
    std::vector<std::pair<std::size_t, Slot>> todo{};  ///< whose children are looked for, from which slot on
    std::map<std::size_t, std::size_t> above{};
    std::map<std::size_t, std::size_t> below{};  ///< how many are left; one more while they are looked for
    std::vector<std::size_t> ready{};            ///< to be removed
    std::vector<std::size_t> behind_others{};    ///< wait for children that were removed before
  };
  static constexpr std::size_t kNoPass = ~std::size_t{0};
  /// How far each pass has come: all are made in slices.
  struct Passes {
    std::size_t checked = 0;    ///< specs validated: nothing starts before all are
    std::size_t announced = 0;  ///< specs that pre_children_start has named before they became items
    std::size_t next = 0;       ///< what begins next
    std::size_t rechecked = kNoPass;
    std::size_t timed_out = 0;
    std::size_t rolled_back = 0;
    std::size_t told = 0;
  };
  /// What a start asks for, and what came of it.
  struct Start {
    std::vector<ChildSpec> specs{};
    StartOptions options{};  ///< which each spec takes over when it is validated
    bool valid = false;      ///< who asks has seen to that
    std::map<std::string, event::Brought> brought{};
    bool asked = false;  ///< where its children go
    Time answer_until{kNoAnswer};
    std::map<std::size_t, ChildSpec> kept{};        ///< of followed items: started again if that child ends
    std::vector<std::size_t> again{};               ///< of these, to be done at once
    std::map<std::size_t, std::string> failures{};  ///< why the first starts of durable children failed
    std::vector<Uid> marked_failed{};               ///< before they ran; to be removed in the next slice
    bool awaits_stop = false;                       ///< of the child that has the next id, or of its parent
    bool awaits_store = false;                      ///< to learn whether a removed child has a rival
    /// If it begins in slices: so many items are complete with this publication.
    std::vector<std::pair<std::size_t, std::uint64_t>> published{};
    StartResult result{};
  };
  struct Stop {
    event::Select select = event::Select::ids;
    std::vector<std::string> ids{};     ///< or the prefix, the tag, the parent
    bool spares_durable = false;        ///< of what belongs to them
    std::vector<std::size_t> unsure{};  ///< items without a child, which the store may still have
    bool with_parent = false;           ///< their parent has crashed or is gone; static ones may start again
    Removal cause = Removal::stopped;
    Time began{};
    std::vector<std::size_t> unpolled{};  ///< items that wait for a poll of the store
    SmallVector<NodeId, 2> witnesses{};   ///< whose rows the items in transit wait for
    Family family{};
    StopResult result{};
  };
  Item& add_item(std::string id);
  std::optional<Error>& error_of(std::size_t item);
  const std::string& id_of(std::size_t item) const;
  void item_done(std::size_t item, std::optional<Error> error);
  std::uint64_t publication_of(std::size_t item) const;
  bool is_above(std::size_t item, std::size_t of) const;
  void release(std::size_t item);
  void forget_stop(std::size_t item);
  bool counts_are_right() const;

  Kind kind = Kind::start;
  Token token = 0;
  Time deadline{};
  Start start{};
  Stop stop{};
  NodeId target{};  ///< of a move
  Uid changed{};    ///< of a change
  TextSet seen{};   ///< ids that were met
  std::vector<Item> items{};
  UidIndex index{};                   ///< the item of a child
  bool begun = false;                 ///< all items exist
  bool late = false;                  ///< the deadline has passed
  std::size_t open = 0;               ///< items that are not done
  std::size_t failed = 0;             ///< items with an error
  std::uint64_t publication = 0;      ///< what must be confirmed; 0: not flushed yet
  Time awaits_members_until{kNever};  ///< kNever: only `spec_copies` nodes must confirm it
  Passes pass{};
};

struct OpenOperations {
  /// Returns the id of the new operation.
  std::uint32_t add(Operation::Kind kind, Token token, Time deadline);
  void unfollow(std::uint32_t id, const Uid& uid);
  /// A stop that follows this removed child takes it over, so that the registry keeps it. 0: there is none.
  std::uint32_t promote_stop(const Uid& uid);

  std::map<std::uint32_t, Operation> all{};
  /// Operations that wait for a child which another operation started or is stopping.
  HashMap<Uid, SmallVector<std::uint32_t, 1>> followers{};
  std::vector<std::uint32_t> touched{};  ///< have work to do in the next slice
  std::uint32_t last_id = 0;
};

}  // namespace processhub::protocol
