// Requests: the open start, stop and metadata requests of this node's users, from validation to the answer. A
// request is done when the owners have acted and `spec_copies` other nodes have confirmed the fact, or when
// its deadline rolls it back.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/children/quarantine.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/durable/durables.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/placement/placement.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/registry_sync.hpp"

namespace processhub::protocol {

class Requests {
 public:
  Requests(Context& context, Registry& registry, Membership& membership, RegistrySync& registry_sync,
           OwnerSelector& owners, Placement& placement, Durables& durables, Quarantine& quarantine);

  void on(event::StartChildren start);
  void on(event::StopChildren stop);
  void on(event::UpdateMetadata update);
  void on(event::RestartChild restart);
  void on(event::MigrateChild migrate);
  /// The owner could not start it.
  void on_start_failed(const Uid& uid, const std::string& why);
  /// Called for every change of a child that an open request waits for.
  void on_child_changed(Child& child);
  /// Whether a request waits for this child.
  bool waits_for(const Child& child) const {
    return child.op != 0 || (!followers_.empty() && followers_.contains(child.uid));
  }
  /// A stop of this node ends it, after what belongs to it.
  bool is_stopping(const Child& child) const;
  /// It has ended for good: what belongs to it is stopped, then it is removed.
  void end_family(const std::string& id);
  /// A stop that nobody waits for, and that takes no durable child along; its number.
  std::uint32_t end_all(std::vector<std::string> ids);
  /// That request has found the child of each of its ids.
  bool has_begun(std::uint32_t op) const { return !ops_.contains(op) || ops_.at(op).begun; }
  /// The store has told what it knows of the ids that were looked for.
  void on_looked_for();
  void on_acknowledged() { recheck_acks_ = true; }
  void on_view_changed();
  /// The answer to OwnerSelector::ask_for_places() with this number.
  void on_load_told(std::uint32_t op);
  bool work(std::size_t budget);
  void tick();
  Time next_deadline() const;
  /// Everything open ends with this error.
  void fail_all(const Error& error);

  /// Makes a spec and its dot; the caller has checked it. Null if no node may own it;
  /// then the spec is not taken.
  Child* create(ChildSpec&& spec, std::uint32_t op, bool here = false);
  /// What keeps every node from running it; of a child that create() has not taken.
  Uid new_uid() { return {ctx_.self(), ++last_counter_}; }
  std::string why_nobody(const ChildSpec& spec) const;
  bool idle() const { return ops_.empty(); }

 private:
  static constexpr Time kNoAnswer{};  ///< none is awaited
  enum class Kind : std::uint8_t { start, stop, change, move };
  /// One child of a request. What is said of it stands in the answer, at the same place.
  struct Item {
    Uid uid{};
    bool done = false;
    bool followed = false;   ///< it lives by another request, which it keeps
    bool announced = false;  ///< pre_children_start has named it
  };
  /// Of a stop that takes along what belongs to a child, by item. Each is removed when nothing is below it.
  struct Family {
    std::vector<std::pair<std::size_t, Slot>> todo{};  ///< whose children are looked for, from which slot on
    std::map<std::size_t, std::size_t> above{};
    std::map<std::size_t, std::size_t> below{};  ///< how many are left; one more while they are looked for
    std::vector<std::size_t> ready{};            ///< to be removed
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
    std::map<std::size_t, ChildSpec> kept{};  ///< of followed items: started anew if that child ends
    std::vector<std::size_t> again{};         ///< of these, to be done at once
    /// If it begins in slices: so many items are complete with this publication.
    std::vector<std::pair<std::size_t, std::uint64_t>> published{};
    StartResult result{};
  };
  struct Stop {
    event::Select select = event::Select::ids;
    std::vector<std::string> ids{};     ///< or the prefix, the tag, the parent
    bool spares_durable = false;        ///< of what belongs to them
    std::vector<std::size_t> unsure{};  ///< items without a child, which the store may still have
    Family family{};
    StopResult result{};
  };
  struct Op {
    Kind kind = Kind::start;
    Token token = 0;
    Time deadline{};
    Start start{};
    Stop stop{};
    NodeId target{};  ///< of a move
    Uid changed{};    ///< of a change
    TextSet seen{};   ///< ids that were met
    std::vector<Item> items{};
    UidIndex index{};               ///< the item of a child
    bool begun = false;             ///< all items exist
    bool late = false;              ///< the deadline has passed
    std::size_t open = 0;           ///< items that are not done
    std::size_t failed = 0;         ///< items with an error
    std::uint64_t publication = 0;  ///< what must be confirmed; 0: not flushed yet
    Passes pass{};
  };

  std::uint32_t open_op(Kind kind, Token token, std::chrono::milliseconds timeout);
  bool advance(std::uint32_t id, Op& op, std::size_t& budget);
  bool check_specs(std::uint32_t id, Op& op, std::size_t& budget);
  bool awaits_places(std::uint32_t id, Op& op);
  void announce_starts(Op& op, std::size_t& budget);
  void begin_starts(std::uint32_t id, Op& op, std::size_t& budget);
  void begin_start(std::uint32_t id, Op& op, ChildSpec&& spec);
  void create_item(std::uint32_t id, Op& op, std::size_t item, ChildSpec&& spec);
  std::optional<Error> parent_problem(const ChildSpec& spec) const;
  void follow(std::uint32_t id, Op& op, std::size_t item, Child& child);
  void unfollow(std::uint32_t id, const Uid& uid);
  void ensure_again(std::uint32_t id, Op& op);
  void look_at(std::uint32_t id, Child& child);
  void on_starting_changed(Op& op, std::size_t item, const Child& child);
  void on_stopping_changed(Op& op, std::size_t item, const Child& child);
  void begin_stops(std::uint32_t id, Op& op, std::size_t& budget);
  void begin_stop(std::uint32_t id, Op& op, const std::string& child);
  void stop_missing(Op& op, std::size_t item);
  std::size_t add_stop(std::uint32_t id, Op& op, Child& child);
  void gather_family(std::uint32_t id, Op& op, std::size_t& budget);
  static bool is_above(const Op& op, std::size_t item, std::size_t of);
  static void release(Op& op, std::size_t item);
  void stop_ready(Op& op);
  void begin_stops_of(std::uint32_t id, Op& op, std::size_t& budget);
  Item& add_item(Op& op, std::string id);
  std::optional<Error>& error_of(Op& op, std::size_t item);
  const std::string& id_of(const Op& op, std::size_t item) const;
  void item_done(Op& op, std::size_t item, std::optional<Error> error);
  std::uint64_t confirmed() const;
  bool copies_confirmed(const Op& op) const;
  static std::uint64_t publication_of(const Op& op, std::size_t item);
  void let_go(Op& op);
  void recheck(Op& op, std::size_t& budget);
  bool time_out(Op& op, std::size_t& budget);
  bool roll_back(Op& op, std::size_t& budget);
  static void forget_stop(Op& op, std::size_t item);
  bool tell(std::uint32_t id, Op& op, std::size_t& budget);
  void tell_start(Op& op, std::size_t item, hook::ChildrenStarted& started, hook::PostChildrenStart& ended);
  void give_up(Op& op, const Error& error);
  void finish(std::uint32_t id, Op& op);
  void detach(std::uint32_t id, const Item& item);
  bool stopped_everywhere(const Child& child) const;
  Result<NodeId> move_target(const event::MigrateChild& migrate, const Child* child) const;
  void on_moving_changed(Op& op, std::size_t item, const Child& child);
  void change_value(Token token, const std::string& id,
                    const std::function<SpecValue(const SpecValue&)>& edit);

  Context& ctx_;
  Registry& registry_;
  Membership& membership_;
  RegistrySync& registry_sync_;
  OwnerSelector& owners_;
  Placement& placement_;
  Durables& durables_;
  Quarantine& quarantine_;
  std::map<std::uint32_t, Op> ops_{};
  HashMap<Uid, SmallVector<std::uint32_t, 1>, UidHash> followers_{};  ///< requests by what they follow
  std::vector<std::uint32_t> touched_{};
  std::uint32_t last_op_ = 0;
  std::uint64_t last_counter_ = 0;
  bool recheck_acks_ = false;
};

}  // namespace processhub::protocol
