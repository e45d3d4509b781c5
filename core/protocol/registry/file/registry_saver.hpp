// RegistrySaver: collects the changes of the registry that belong in `registry_file`, and turns them into one
// update at a time. The driver writes the updates on another thread. Loop thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/base/containers.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/registry/file/registry_update.hpp"
#include "core/protocol/registry/registry.hpp"

namespace processhub::protocol {

class RegistrySaver {
 public:
  RegistrySaver(const Context& context, Registry& registry) : ctx_(context), registry_(registry) {}

  /// After the file's content is in the registry. Earlier changes are not saved.
  void start(std::vector<std::string> former_names);
  void on_child_changed(Child& child) {
    if (is_on_) note_changed(child);
  }
  void on_child_going(const Child& child);
  void on_static(const StaticValue& value);

  /// Looks at up to `budget` children. True: the current update needs more.
  bool work(std::size_t budget);
  Time next_deadline() const { return round_ ? ctx_.now : due_; }
  /// The update that work() has completed.
  std::optional<RegistryUpdate> take_update() { return std::exchange(complete_, std::nullopt); }
  /// For a node that stops: everything that has not been taken yet.
  std::optional<RegistryUpdate> take_last_update();

 private:
  /// An update that is being built. Its seen dots are those of its beginning, so they cover no child that a
  /// later round saves.
  struct Round {
    RegistryUpdate update{};
    Fifo<Uid> changed{};
  };

  void note_changed(Child& child);
  bool has_changes() const;
  std::uint64_t seen_digest() const;
  void begin_round();
  void continue_round(std::size_t budget);

  const Context& ctx_;
  Registry& registry_;
  bool is_on_ = false;
  bool lacks_store_ = false;
  std::vector<std::string> names_{};
  Fifo<Uid> changed_{};  ///< the children that have `unsaved` set, unless they are in the round
  SpecDelta others_{};   ///< removals and static values
  std::uint64_t saved_seen_digest_ = 0;
  Time due_ = kNever;
  std::optional<Round> round_{};
  std::optional<RegistryUpdate> complete_{};
};

}  // namespace processhub::protocol
