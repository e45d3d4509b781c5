#include "core/worker/child_watch.hpp"

namespace processhub::runtime {

void ChildWatch::add(std::uint64_t serial, MonitorId monitor, std::string_view id) {
  const LockGuard lock(mutex_);
  const Key key{serial, monitor};
  watchers_[key].ids.insert(std::string(id));
  count_ = watchers_.size();  // from here on the loop reports changes; what it changed before is seen now
  auto news = news_of(std::string(id), registry_.lookup(std::string(id)));
  watched_[std::string(id)][key] = {news};
  deliver_(serial, monitor, std::move(news));
}

void ChildWatch::add_family(std::uint64_t serial, MonitorId monitor, std::string_view parent) {
  const LockGuard lock(mutex_);
  const Key key{serial, monitor};
  auto& watcher = watchers_[key];
  watcher.parent = parent;
  families_[watcher.parent].insert(key);
  count_ = watchers_.size();
  for (const auto& child : registry_.children_of(watcher.parent)) {
    const auto& id = child.spec.id;
    auto news = news_of(id, child);
    watcher.ids.insert(id);
    watched_[id][key] = {news, true};
    deliver_(serial, monitor, std::move(news));
  }
}

void ChildWatch::drop(const Key& key, const std::string& id) {
  const auto watched = watched_.find(id);
  if (watched == watched_.end()) return;
  watched->second.erase(key);
  if (watched->second.empty()) watched_.erase(watched);
}

void ChildWatch::remove(std::uint64_t serial, MonitorId monitor) {
  const LockGuard lock(mutex_);
  for (auto it = watchers_.lower_bound({serial, monitor});
       it != watchers_.end() && it->first.first == serial;) {
    if (monitor != 0 && it->first.second != monitor) break;
    for (const auto& id : it->second.ids) drop(it->first, id);
    if (const auto family = families_.find(it->second.parent); family != families_.end()) {
      family->second.erase(it->first);
      if (family->second.empty()) families_.erase(family);
    }
    it = watchers_.erase(it);
  }
  count_ = watchers_.size();
}

void ChildWatch::changed(const std::string& id) {
  const LockGuard lock(mutex_);
  auto watched = watched_.find(id);
  if (families_.empty() && watched == watched_.end()) return;
  const auto child = registry_.lookup(id);
  const auto news = news_of(id, child);
  const auto family = child ? families_.find(child->spec.parent) : families_.end();
  if (family != families_.end()) {
    watched = watched_.try_emplace(id).first;
    for (const auto& key : family->second) {
      if (watched->second.contains(key)) continue;
      watched->second[key] = {news_of(id, std::nullopt), true};  // as one that was gone until now
      watchers_[key].ids.insert(id);
    }
  }
  if (watched == watched_.end()) return;
  std::vector<Key> over;
  for (auto& [key, watch] : watched->second) {
    if (!child && watch.is_of_family) over.push_back(key);
    if (watch.last == news) continue;
    watch.last = news;
    deliver_(key.first, key.second, news);
  }
  for (const auto& key : over) {
    watchers_[key].ids.erase(id);
    drop(key, id);
  }
}

}  // namespace processhub::runtime
