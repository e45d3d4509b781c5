// The view of what the registries do not have in common.
#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <set>

#include "core/base/hash.hpp"
#include "core/runtime/admin/admin_json.hpp"
#include "tools/zmq-monitor/doctor/views.hpp"

namespace processhub::monitor {

namespace {

constexpr const char* kPlace = "place";

/// What a node says of a child, by name, as text. Empty: it does not know it.
using Facts = std::map<std::string, std::string>;
using Said = std::vector<std::pair<std::string, Facts>>;

std::string place_text(const Json& child) {
  std::string out;
  for (const auto& instance : child.value("instances", Json::array())) {
    out += (out.empty() ? "" : ", ") + instance.value("node", "") + " " + instance.value("state", "") + " " +
           instance.value("role", "") + " " + instance.value("generation", "");
  }
  return out.empty() ? "nowhere" : out;
}

std::string short_text(const Json& value) {
  constexpr std::size_t kLong = 100;
  auto text = hubctl::to_line(value);
  if (text.size() <= kLong) return text;
  return std::to_string(text.size()) + " characters with the hash " + runtime::hex16(hash64(text));
}

Facts facts_of(const Json& child) {
  Facts out{{kPlace, place_text(child)}};
  for (const char* name : {"failure", "metadata"})
    if (child.contains(name)) out[name] = short_text(child.at(name));
  const auto spec = child.value("spec", Json::object());
  for (const auto& [name, value] : spec.items()) out[name] = short_text(value);
  return out;
}

/// The names of what those who know the child do not say alike.
std::set<std::string> differing_facts(const Said& said) {
  std::set<std::string> names;
  const Facts* first = nullptr;
  for (const auto& [node, facts] : said) {
    if (facts.empty()) continue;
    if (first == nullptr) first = &facts;
    std::vector<std::pair<std::string, std::string>> of_one;
    std::set_symmetric_difference(first->begin(), first->end(), facts.begin(), facts.end(),
                                  std::back_inserter(of_one));
    for (const auto& [name, value] : of_one) names.insert(name);
  }
  return names;
}

/// Where it runs, says each, and all else on which they differ. Empty: they say the same.
Json disagreement(const Said& said) {
  auto names = differing_facts(said);
  const bool all_know =
      std::none_of(said.begin(), said.end(), [](const auto& one) { return one.second.empty(); });
  if (all_know && names.empty()) return Json::object();
  names.erase(kPlace);
  Json out = Json::object();
  for (const auto& [node, facts] : said) {
    auto text = facts.empty() ? "unknown here" : facts.at(kPlace);
    for (const auto& name : names)
      if (const auto fact = facts.find(name); fact != facts.end()) text += "; " + name + " " + fact->second;
    out[node] = std::move(text);
  }
  return out;
}

/// Where the comparison is in what one node lists.
class Reader {
 public:
  explicit Reader(Listing list) : list_(std::move(list)) {}

  const std::string& node() const { return list_.node; }
  const std::string& error() const { return error_; }
  /// Null: there are no more.
  const Json* child() {
    if (at_ == page_.size() && !ended_) turn_page();
    return at_ < page_.size() ? &page_[at_] : nullptr;
  }
  void go_on() { ++at_; }

 private:
  void turn_page() {
    auto page = list_.next();
    if (!page) error_ = page.error().message;
    page_ = page ? std::move(*page) : Json::array();
    at_ = 0;
    ended_ = page_.empty();
  }

  Listing list_;
  Json page_ = Json::array();
  std::size_t at_ = 0;
  bool ended_ = false;
  std::string error_{};
};

std::string id_of(const Json& child) { return child.value("id", ""); }

/// What each says of the first child that any of them has yet to tell; null: nothing.
std::vector<const Json*> take_next(std::vector<Reader>& readers) {
  std::optional<std::string> first;
  for (auto& reader : readers)
    if (const auto* child = reader.child(); child != nullptr && (!first || id_of(*child) < *first))
      first = id_of(*child);
  std::vector<const Json*> out;
  if (!first) return out;
  for (auto& reader : readers) {
    const auto* child = reader.child();
    const bool has = child != nullptr && id_of(*child) == *first;
    out.push_back(has ? child : nullptr);
    if (has) reader.go_on();
  }
  return out;
}

}  // namespace

Json registry_diff(const ClusterLook& look, std::vector<Listing> lists) {
  Json digests = Json::object();
  Json not_compared = Json::object();
  for (const auto& node : look.nodes) {
    if (node.answered())
      digests[node.name] = node.answer(kStatus).value("digest", "");
    else if (node.state != "down" && node.state != "left")
      not_compared[node.name] = node.error;
  }
  std::vector<Reader> readers;
  readers.reserve(lists.size());
  for (auto& list : lists) readers.emplace_back(std::move(list));
  Json differing = Json::array();
  for (auto said = take_next(readers); !said.empty(); said = take_next(readers)) {
    for (std::size_t i = readers.size(); i-- > 0;) {  // who broke off knows nothing of the rest
      if (readers[i].error().empty()) continue;
      not_compared[readers[i].node()] = readers[i].error();
      readers.erase(readers.begin() + static_cast<std::ptrdiff_t>(i));
      said.erase(said.begin() + static_cast<std::ptrdiff_t>(i));
    }
    const auto is_as_first = [&](const Json* one) { return one && said[0] && *one == *said[0]; };
    if (std::all_of(said.begin(), said.end(), is_as_first)) continue;  // most are: spares the texts
    Said facts;
    for (std::size_t i = 0; i < said.size(); ++i)
      facts.emplace_back(readers[i].node(), said[i] == nullptr ? Facts{} : facts_of(*said[i]));
    if (auto says = disagreement(facts); !says.empty())
      differing.push_back({{"id", id_of(**std::find_if(said.begin(), said.end(), [](auto* c) { return c; }))},
                           {"says", std::move(says)}});
  }
  for (const auto& reader : readers)
    if (!reader.error().empty()) not_compared[reader.node()] = reader.error();
  return {{"digests", digests}, {"differing", differing}, {"not_compared", not_compared}};
}

}  // namespace processhub::monitor
