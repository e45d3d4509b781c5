#include "core/protocol/topics/subscription_note.hpp"

#include <algorithm>

#include "core/base/sorted.hpp"

namespace processhub::protocol {

namespace {

using StoredSection = SubscriptionNote::Section;

void drop_gone_holders(StoredSection& section, const NoteFacts& f) {
  std::vector<NodeId> holders;
  for (const auto holder : section.holders)
    if (const auto next = f.is_gone(holder) ? f.successor_with(holder, section) : holder)
      insert_sorted(holders, next);
  if (!holders.empty() || !f.is_alone) section.holders = std::move(holders);
}

}  // namespace

bool is_for_own_notes(const store::Request& request) {
  if (const auto* read = std::get_if<store::ReadNotes>(&request)) return read->prefix != kSubscriptionNote;
  const auto* put = std::get_if<store::PutNote>(&request);
  return put != nullptr && put->name != kSubscriptionNote;
}

std::vector<DurableSubscription> SubscriptionNote::Section::subscriptions() const {
  std::vector<DurableSubscription> all;
  all.reserve(rules.size());
  for (const auto& rule : rules) all.push_back({name, rule.topic, rule.message, rule.to});
  return all;
}

std::vector<DurableSubscription> SubscriptionNote::subscriptions() const {
  std::vector<DurableSubscription> all;
  for (const auto& section : sections) std::ranges::move(section.subscriptions(), std::back_inserter(all));
  return all;
}

std::vector<StoredSection> sections_of(std::span<const DurableSubscription> all) {
  std::vector<StoredSection> sections;
  for (const auto& [name, topic, message, to] : all) {
    auto section = name.empty() ? sections.end() : std::ranges::find(sections, name, &StoredSection::name);
    if (section == sections.end()) section = sections.insert(section, {name});
    insert_sorted(section->rules, {topic, message, to});
  }
  return sections;
}

SubscriptionNote reconciled(SubscriptionNote note, const NoteFacts& f) {
  const bool is_first = !std::ranges::binary_search(note.writers, f.self);
  for (auto& section : note.sections) drop_gone_holders(section, f);
  std::erase_if(note.sections, [](const StoredSection& section) { return section.holders.empty(); });
  for (const auto& own : f.own) {
    auto stored = std::ranges::find_if(note.sections, [&](const StoredSection& one) {
      return one.name == own.name && (!own.name.empty() || one.rules == own.rules);
    });
    if (stored == note.sections.end()) stored = note.sections.insert(stored, own);
    if (stored->rules != own.rules && is_first) *stored = own;
    if (stored->rules != own.rules) continue;
    std::erase_if(stored->holders, [&](NodeId holder) { return holder.name() == f.self.name(); });
    insert_sorted(stored->holders, f.self);
  }
  std::erase_if(note.writers, f.is_gone);
  std::erase_if(note.left, f.is_gone);
  if (!f.own.empty()) insert_sorted(note.writers, f.self);
  if (!f.own.empty() && f.is_leaving) insert_sorted(note.left, f.self);
  return note;
}

}  // namespace processhub::protocol
