#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <stdexcept>
#include <string_view>
#include <utility>

#include "processhub/worker.hpp"

namespace processhub {

void detail::throw_without_context() {
  throw std::logic_error("ctx() does not exist in a worker's constructor yet: use it from on_start on");
}
namespace {

bool by_name(const HandlerEntry& a, const HandlerEntry& b) { return a.name < b.name; }

/// What is wrong with a class, or nothing. Its handlers are sorted.
std::string mistake_in(const WorkerClass& c) {
  if (c.type.empty()) return "a worker type needs a name";
  if (!c.make) return "worker type '" + c.type + "' has no factory";
  const auto same = [](const HandlerEntry& a, const HandlerEntry& b) { return a.name == b.name; };
  const auto twice = std::adjacent_find(c.handlers.begin(), c.handlers.end(), same);
  if (twice != c.handlers.end())
    return "worker type '" + c.type + "' has two handlers for message '" + twice->name + "'";
  return {};
}

}  // namespace

const HandlerEntry* WorkerClass::find(std::string_view message) const {
  constexpr std::size_t kFew = 8;  // most names differ in length, which is cheaper to see than their order
  if (handlers.size() <= kFew) {
    for (const auto& entry : handlers)
      if (entry.name == message) return &entry;
    return nullptr;
  }
  const auto before = [](const HandlerEntry& entry, std::string_view name) { return entry.name < name; };
  const auto it = std::lower_bound(handlers.begin(), handlers.end(), message, before);
  return it != handlers.end() && it->name == message ? &*it : nullptr;
}

WorkerTypes& WorkerTypes::add(WorkerClass worker_class) {
  std::stable_sort(worker_class.handlers.begin(), worker_class.handlers.end(), by_name);
  for (auto& handler : worker_class.handlers) {
    handler.exclusive = handler.exclusive && handler.answers_later;  // any other handler is alone anyway
    handler.run_inline = handler.run_inline && !handler.exclusive;
  }
  auto mistake = mistake_in(worker_class);
  if (mistake.empty() && classes_.contains(worker_class.type)) {
    mistake = "worker type '" + worker_class.type + "' is registered twice";
  }
  if (mistake.empty()) {
    auto type = worker_class.type;
    classes_.emplace(std::move(type), std::make_shared<const WorkerClass>(std::move(worker_class)));
  } else if (error_.empty()) {
    error_ = std::move(mistake);
  }
  return *this;
}

std::shared_ptr<const WorkerClass> WorkerTypes::find(std::string_view type) const {
  auto it = classes_.find(type);
  return it == classes_.end() ? nullptr : it->second;
}

std::vector<std::string> WorkerTypes::doubts() const {
  std::vector<std::string> out;
  std::map<std::string_view, std::set<std::string_view>> types_of;  // by name of the message
  for (const auto& [name, worker_class] : classes_) {
    if (!worker_class->has_handlers) {
      out.push_back("worker type '" + name +
                    "' has no handlers(), so every message to it is refused; if that is intended, declare an "
                    "empty handlers()");
    }
    for (const auto& handler : worker_class->handlers)
      if (!handler.type.empty()) types_of[handler.name].insert(handler.type);
  }
  for (const auto& [message, types] : types_of) {
    if (types.size() < 2) continue;
    out.push_back("message '" + std::string(message) + "' is both " + std::string(*types.begin()) + " and " +
                  std::string(*std::next(types.begin())) +
                  ", and the two cannot be told apart; give them distinct names with PROCESSHUB_NAMESPACE");
  }
  return out;
}

std::vector<std::string> WorkerTypes::names() const {
  std::vector<std::string> names;
  names.reserve(classes_.size());
  for (const auto& [name, worker_class] : classes_) names.push_back(name);
  return names;
}

/// For contexts other than the library's own, which asks its executor.
std::chrono::system_clock::time_point WorkerContext::now() const { return std::chrono::system_clock::now(); }

}  // namespace processhub
