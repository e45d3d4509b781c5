#include "core/store/postgresql/batches.hpp"

#include <algorithm>

#include "core/store/row_text.hpp"

namespace processhub::store {

PlainSaves::PlainSaves(const Tasks& batch) {
  const auto is_reset = [](const Task& task) { return std::holds_alternative<Reset>(*task.request); };
  if (std::any_of(batch.begin(), batch.end(), is_reset)) return;  // it may be about one of them
  UidTexts texts;
  for (std::size_t place = 0; place < batch.size(); ++place) {
    const auto* save = std::get_if<Save>(batch[place].request);
    if (save == nullptr || (!empty() && save->generation.node != saves_.front().save->generation.node))
      continue;
    const auto uid = texts.of(save->uid);
    saves_.push_back({save, place, uids_.size(), uid.size()});
    uids_ += uid;
  }
  std::stable_sort(saves_.begin(), saves_.end(),
                   [this](const One& a, const One& b) { return uid_of(a) < uid_of(b); });
}

std::vector<std::string> PlainSaves::values() const {
  BinaryList uids(BinaryList::text), records(BinaryList::bytea), epochs(BinaryList::int8),
      restarts(BinaryList::int8), revisions(BinaryList::int8);
  std::size_t bytes = 0;
  for (const auto& one : saves_) {
    bytes += one.save->record->size();
    __builtin_prefetch(one.save->record->data());  // other threads wrote them, and the server waits
  }
  records.reserve(size(), bytes);
  for (const auto& one : saves_) {
    uids.add(uid_of(one));
    records.add(one.save->record);
    epochs.add(one.save->generation.epoch);
    restarts.add(std::uint64_t{one.save->generation.restarts});
    revisions.add(one.save->revision);
  }
  std::vector<std::string> values;
  for (auto* list : {&uids, &records, &epochs, &restarts, &revisions}) values.push_back(list->take());
  const auto node = saves_.front().save->generation.node;
  values.emplace_back(node.name());
  values.push_back(binary_number(node.incarnation()));
  return values;
}

void Cases::add(std::string_view kind, const Uid& uid, std::string_view id,
                const std::shared_ptr<const Bytes>& text, const Generation& generation,
                std::uint64_t revision) {
  rows_.add(kind, uid.origin ? uid.str() : std::string(), id, text, generation.epoch, generation.restarts,
            generation.node.name(), generation.node.incarnation(), revision);
}

}  // namespace processhub::store
