#include "core/protocol/hub/redistribution.hpp"

#include "core/base/mutation.hpp"

namespace processhub::protocol {

void Redistribution::begin() {
  const auto before = commands_.level();
  commands_.lock(Commands::Holder::redistribution, "redistribution");
  commands_.note_level(before);
  open_ = {cause_.value_or(ctx_.self()), !cause_ || cause_joined_};
  ctx_.hook(hook::PreRedistribution{open_.cause, open_.joined});
}

void Redistribution::end() {
  const auto before = commands_.level();
  if (!mutated(Mutation::never_unlocks)) commands_.unlock(Commands::Holder::redistribution);
  commands_.note_level(before);
  ctx_.hook(open_);
}

}  // namespace processhub::protocol
