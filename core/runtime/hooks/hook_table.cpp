#include "core/runtime/hooks/hook_table.hpp"

#include <algorithm>
#include <utility>

namespace processhub::runtime {

namespace {

bool has(const std::vector<std::string>& names, const std::string& name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

Result<void> check(const Hook& hook, const std::vector<std::string>& events) {
  if (hook.id.empty()) return {ErrorCode::invalid, "a hook has no id"};
  const std::string what = "hook '" + hook.id + "'";
  if (is_alter_hook(hook.event)) {
    if (!hook.alter || hook.handler)
      return {ErrorCode::invalid, what + ": " + hook.event + " takes `alter` and no `handler`"};
    return {};
  }
  if (has(typed_hook_names(), hook.event)) {
    if (!hook.typed || hook.handler || hook.alter)
      return {ErrorCode::invalid, what + ": " + hook.event + " needs a function made with processhub::on()"};
    return {};
  }
  if (!has(events, hook.event)) {
    return {ErrorCode::invalid, what + ": there is no event '" + hook.event + "'"};
  }
  if (!hook.handler || hook.alter) {
    return {ErrorCode::invalid, what + ": " + hook.event + " takes `handler` and no `alter`"};
  }
  return {};
}

}  // namespace

Result<void> HookTable::add(std::vector<Hook> hooks) {
  const auto events = hook_names();
  for (const auto& hook : hooks) {
    if (auto checked = check(hook, events); !checked) return checked;
  }
  std::vector<std::string> ids;
  ids.reserve(hooks.size());
  for (const auto& hook : hooks) ids.push_back(hook.id);
  cancel(ids);
  const LockGuard lock(mutex_);
  for (auto& hook : hooks) {
    auto& table = tables_[hook.event];
    auto next = table ? std::make_shared<Table>(*table) : std::make_shared<Table>();
    std::erase_if(*next, [&](const auto& other) { return other->hook.id == hook.id; });
    next->push_back(std::make_shared<const Registered>(Registered{std::move(hook), next_order_++}));
    std::sort(next->begin(), next->end(), [](const auto& a, const auto& b) {
      return std::pair(a->hook.priority, a->order) < std::pair(b->hook.priority, b->order);
    });
    table = std::move(next);
  }
  publish_wanted();
  return {};
}

std::size_t HookTable::cancel(const std::vector<std::string>& ids) {
  const LockGuard lock(mutex_);
  std::size_t cancelled = 0;
  for (auto& [event, table] : tables_) {
    auto next = std::make_shared<Table>(*table);
    cancelled += std::erase_if(*next, [&](const auto& registered) {
      return std::find(ids.begin(), ids.end(), registered->hook.id) != ids.end();
    });
    table = std::move(next);
  }
  publish_wanted();
  return cancelled;
}

std::vector<HookInfo> HookTable::list() const {
  const LockGuard lock(mutex_);
  std::vector<HookInfo> out;
  for (const auto& [event, table] : tables_) {
    for (const auto& registered : *table) {
      out.push_back({registered->hook.id, registered->hook.event, registered->hook.priority});
    }
  }
  return out;
}

void HookTable::publish_wanted() {
  auto names = hook_names();
  static_assert(kArrived < 64);
  for (auto& name : typed_hook_names()) names.push_back(std::move(name));
  const auto any = [&](std::string_view event) PH_REQUIRES(mutex_) {
    const auto table = tables_.find(event);
    return table != tables_.end() && !table->second->empty();
  };
  std::uint64_t wanted = 0;
  for (std::size_t i = 0; i < names.size(); ++i)
    if (any(names[i])) wanted |= std::uint64_t{1} << i;
  wanted_.store(wanted);
  alters_.store(any(kAlterHook));
  alters_starts_.store(any(kStartingHook));
}

std::shared_ptr<const HookTable::Table> HookTable::of(std::string_view event) const {
  const LockGuard lock(mutex_);
  auto found = tables_.find(event);
  return found != tables_.end() ? found->second : nullptr;
}

std::vector<Hook> HookTable::handlers_of(std::string_view event) const {
  std::vector<Hook> handlers;
  if (const auto table = of(event)) {
    for (const auto& registered : *table) handlers.push_back(registered->hook);
  }
  return handlers;
}

}  // namespace processhub::runtime
