// Sections of a file become the draft of a node. The forms are in docs and API: top level, [hub], [hub.ID],
// [hub.ID.KIND], [hub.ID.child.CHILD], [hub.ID.children.PREFIX], [hub.ID.hook.HOOK], and without "hub.ID." in
// a file with one hub. [plugin.NAME] belongs to the node.
#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "core/config/child_options.hpp"
#include "core/config/draft.hpp"
#include "core/config/entity_options.hpp"
#include "core/config/forms/ini_file.hpp"
#include "core/config/forms/text.hpp"
#include "core/config/forms/values.hpp"
#include "core/config/hook_options.hpp"
#include "core/config/option_table.hpp"
#include "core/config/plugin_options.hpp"
#include "core/config/subscription_options.hpp"

namespace processhub::config {
namespace {

enum class Part : std::uint8_t {
  top,
  hub_id,
  hub,
  strategy,
  child,
  children,
  hook,
  entity,
  subscription,
  plugin
};

/// What a section's name means.
struct Place {
  Part part = Part::top;
  std::string hub{};   ///< empty: the only hub
  std::string name{};  ///< kind of strategy, id of a child or hook, prefix, or name of a plugin
};

/// "hub.orders" -> {"hub", "orders"}; without a dot the second is empty.
std::pair<std::string, std::string> split_at_dot(const std::string& text) {
  const auto dot = text.find('.');
  if (dot == std::string::npos) return {text, ""};
  return {text.substr(0, dot), text.substr(dot + 1)};
}

Error unknown_section(const std::string& where) {
  return {ErrorCode::invalid,
          where +
              ": unknown section; expected hub, hub.ID, plugin.NAME, or child.ID, children.PREFIX, hook.ID, "
              "entity.TYPE, subscription.NAME, distribution, redundancy, migration, synchronization, "
              "partition_tolerance, each "
              "optionally prefixed with hub.ID."};
}

/// A place inside one hub.
Result<Place> inner_place(const std::string& where, const std::string& hub, const std::string& name) {
  if (find_strategy_kind(name)) return Place{Part::strategy, hub, name};
  const auto [kind, rest] = split_at_dot(name);
  if (kind == "child" || kind == "children") {
    if (rest.empty()) return {ErrorCode::invalid, where + ": expected an id after '" + kind + ".'"};
    return Place{kind == "child" ? Part::child : Part::children, hub, rest};
  }
  if (kind == "hook") {
    if (rest.empty()) return {ErrorCode::invalid, where + ": expected an id after 'hook.'"};
    return Place{Part::hook, hub, rest};
  }
  if (kind == "entity") {
    if (rest.empty()) return {ErrorCode::invalid, where + ": expected a worker type after 'entity.'"};
    return Place{Part::entity, hub, rest};
  }
  if (kind == "subscription") {
    if (rest.empty()) return {ErrorCode::invalid, where + ": expected a name after 'subscription.'"};
    return Place{Part::subscription, hub, rest};
  }
  return unknown_section(where);
}

std::string with_plain_first_word(const std::string& name) {
  const auto end = std::min(name.find('.'), name.size());
  return lower_case(name.substr(0, end)) + name.substr(end);
}

/// [HUB.Orders.Child.a] is [hub.Orders.child.a]: words of ours in any letter case, ids as they stand.
std::string plain_name(const std::string& written) {
  const auto name = with_plain_first_word(written);
  const auto inner = name.starts_with("hub.") ? name.find('.', 4) : std::string::npos;
  if (inner == std::string::npos) return name;
  return name.substr(0, inner + 1) + with_plain_first_word(name.substr(inner + 1));
}

Result<Place> place_of(const std::string& where, const std::string& name) {
  if (name.empty()) return Place{};
  if (name == "hub") return Place{Part::hub_id, "", ""};
  const auto [head, rest] = split_at_dot(name);
  if (head == kPlugin) {
    if (rest.empty())
      return {ErrorCode::invalid, where + ": expected the plugin's name, as in [plugin.bank] for libbank.so"};
    return Place{Part::plugin, "", rest};
  }
  if (head != "hub") return inner_place(where, "", name);
  const auto [id, inner] = split_at_dot(rest);
  if (id.empty()) return unknown_section(where);
  if (rest.size() == id.size()) return Place{Part::hub, id, ""};
  return inner_place(where, id, inner);
}

AllowedKeys hub_keys() {
  AllowedKeys keys;
  for (const auto& option : hub_options()) {
    if (option.name == kHubId) continue;
    (option.repeatable() ? keys.repeatable : keys.single).emplace_back(option.name);
  }
  return keys;
}

/// Before the first section.
AllowedKeys top_keys() {
  AllowedKeys keys = hub_keys();
  for (const auto key : {kName, kMetrics, kLogJson, kLogFile}) keys.single.emplace_back(key);
  keys.repeatable.emplace_back(kPlugin);
  return keys;
}

/// The children of one section, before they are made.
struct ChildSection {
  HubDraft* hub = nullptr;
  ChildSpec spec{};
  std::optional<std::size_t> count{};  ///< of [children.X], whose ids are numbered
  std::string where{};
};

/// Each child has its own copy of the spec, so a short file can describe more than any machine holds.
constexpr std::uint64_t kMostBytesOfChildren = 1ULL << 30;

/// About the memory of one child in a configuration.
std::uint64_t bytes_of_child(const ChildSpec& spec) {
  constexpr std::size_t kFixed = 512;
  constexpr std::size_t kEntry = 64;
  auto bytes = kFixed + spec.id.size() + spec.type.size() + spec.args.bytes().size() + spec.tag.size() +
               spec.requires_role.size() + spec.parent.size();
  for (const auto& [key, value] : spec.metadata) bytes += kEntry + key.size() + value.size();
  for (const auto& node : spec.nodes) bytes += kEntry + node.size();
  return bytes;
}

void add_children(const ChildSection& section) {
  for (std::size_t i = 0; i < section.count.value_or(1); ++i) {
    auto& spec = section.hub->config.static_children.emplace_back(section.spec);
    if (section.count) spec.id += "-" + std::to_string(i);
    section.hub->child_where.push_back(section.where);
  }
}

class FileReader {
 public:
  explicit FileReader(IniFile file) : file_(std::move(file)) { draft_.path = file_.path; }

  Result<NodeDraft> run() {
    if (auto ok = check_title(); !ok) return ok.error();
    if (auto ok = find_places(); !ok) return ok.error();
    if (auto ok = declare_hubs(); !ok) return ok.error();
    for (std::size_t i = 0; i < places_.size(); ++i) {
      if (auto ok = read(file_.sections[i], places_[i]); !ok) return ok.error();
    }
    for (const auto& section : children_) add_children(section);
    return std::move(draft_);
  }

 private:
  /// "listen tcp://127.0.0.1:7001" is no title.
  Result<void> check_title() const {
    const auto& text = file_.title.value;
    const auto word = lower_case(text.substr(0, text.find_first_of(" \t")));
    if (!is_node_key(word) && !find_hub_option(word)) return {};
    return {ErrorCode::invalid, file_.where(file_.title) + "expected key = value, not '" + text + "'"};
  }

  Result<void> find_places() {
    std::map<std::string, std::size_t> lines;
    for (const auto& section : file_.sections) {
      const auto where = file_.where(section);
      const auto name = plain_name(section.name);
      const auto [other, fresh] = lines.try_emplace(name, section.line);
      if (!fresh) {
        return {ErrorCode::invalid,
                where + ": this section is already on line " + std::to_string(other->second)};
      }
      auto place = place_of(where, name);
      if (!place) return place.error();
      places_.push_back(std::move(*place));
    }
    return {};
  }

  /// Hubs in file order, so that sections inside them may come before or after.
  Result<void> declare_hubs() {
    for (std::size_t i = 0; i < places_.size(); ++i) {
      if (places_[i].part != Part::hub) continue;
      draft_.hubs.emplace_back().config.hub_id = places_[i].hub;
      draft_.hubs.back().where[std::string(kHubId)] = {file_.where(file_.sections[i])};
    }
    several_form_ = !draft_.hubs.empty();
    if (!several_form_) draft_.hubs.emplace_back();
    for (std::size_t i = 0; i < places_.size(); ++i) {
      if (auto ok = check_form(file_.where(file_.sections[i]), places_[i]); !ok) return ok.error();
    }
    return {};
  }

  /// A file has either one nameless hub or named ones, never a mixture.
  Result<void> check_form(const std::string& where, const Place& place) const {
    if (place.part == Part::top || place.part == Part::plugin) return {};
    if (!place.hub.empty()) {
      if (is_declared(place.hub)) return {};
      return {ErrorCode::invalid, where + ": there is no section [hub." + place.hub + "]"};
    }
    if (!several_form_) return {};
    return {ErrorCode::invalid,
            where + ": this file has " + first_hub() + ", so this belongs in a section [hub.ID…]"};
  }

  std::string first_hub() const { return "[hub." + draft_.hubs.front().config.hub_id + "]"; }

  bool is_declared(const std::string& id) const {
    return std::any_of(draft_.hubs.begin(), draft_.hubs.end(),
                       [&](const auto& h) { return h.config.hub_id == id; });
  }
  /// Of a place that check_form has passed.
  HubDraft& hub_of(const Place& place) {
    if (place.hub.empty()) return draft_.hubs.front();
    return *std::find_if(draft_.hubs.begin(), draft_.hubs.end(),
                         [&](const HubDraft& h) { return h.config.hub_id == place.hub; });
  }

  Result<void> read(const IniSection& section, const Place& place) {
    switch (place.part) {
      case Part::top:
        return read_top(section);
      case Part::hub_id:
        return read_hub_id(section);
      case Part::hub:
        return read_hub(section, place);
      case Part::strategy:
        return read_strategy(section, place);
      case Part::child:
        return read_child(section, place);
      case Part::children:
        return read_children(section, place);
      case Part::hook:
        return read_hook(section, place);
      case Part::entity:
        return read_entity(section, place);
      case Part::subscription:
        return read_subscription(section, place);
      case Part::plugin:
        return read_plugin(section, place);
    }
    return {};
  }

  /// An option that was appended to a file lands in its last section. The error says where it belongs.
  Result<std::vector<Setting>> parse(const IniSection& section, const Place& place,
                                     const AllowedKeys& keys) const {
    auto settings = parse_section(file_, section, keys);
    if (settings) return settings;
    for (const auto& entry : section.entries) {
      if (keys.meant_by(entry.key)) continue;
      const auto key = top_keys().meant_by(entry.key);
      if (!key) continue;
      if (several_form_ && !is_node_key(*key))
        return {ErrorCode::invalid, file_.where(entry) + ": belongs in the section [hub." + place.hub + "]"};
      return {ErrorCode::invalid,
              file_.where(entry) + ": belongs at the top of the file, before the first section"};
    }
    return settings;
  }

  Result<void> read_top(const IniSection& section) {
    for (const auto& entry : section.entries) {
      if (entry.key != kHubId) continue;
      return {ErrorCode::invalid,
              file_.where(entry) + ": unknown option; the id of the hub belongs in the section [hub]"};
    }
    auto settings = parse_section(file_, section, top_keys());
    if (!settings) return settings.error();
    if (auto ok = apply_node_settings(draft_, *settings); !ok) return ok;
    std::vector<Setting> of_hub;
    for (auto& setting : *settings) {
      if (is_node_key(setting.key)) continue;
      if (several_form_) {
        return {ErrorCode::invalid, setting.where + ": this file has " + first_hub() +
                                        ", so an option of a hub belongs in its section"};
      }
      of_hub.push_back(std::move(setting));
    }
    return apply_settings(draft_.hubs.front(), of_hub);
  }

  Result<void> read_hub_id(const IniSection& section) {
    auto settings = parse(section, {}, {.single = {"id"}});
    if (!settings) return settings.error();
    for (auto& setting : *settings) setting.key = kHubId;
    return apply_settings(draft_.hubs.front(), *settings);
  }

  Result<void> read_hub(const IniSection& section, const Place& place) {
    auto settings = parse(section, place, hub_keys());
    if (!settings) return settings.error();
    return apply_settings(hub_of(place), *settings);
  }

  /// Its keys are checked by the strategy's factory, which alone knows them.
  Result<void> read_strategy(const IniSection& section, const Place& place) {
    auto settings = parse_section(file_, section, {.single = {"*"}, .reading = Reading::foreign});
    if (!settings) return settings.error();
    for (auto& setting : *settings) setting.key = place.name + "." + setting.key;
    return apply_settings(hub_of(place), *settings);
  }

  /// Its keys are checked when the plugin has registered.
  Result<void> read_plugin(const IniSection& section, const Place& place) {
    auto settings = parse_section(file_, section, {.single = {"*"}, .reading = Reading::foreign});
    if (!settings) return settings.error();
    for (auto& setting : *settings) setting.key = std::string(kPluginPrefix) + place.name + "." + setting.key;
    return apply_node_settings(draft_, *settings);
  }

  Result<void> read_child(const IniSection& section, const Place& place) {
    auto settings = parse(section, place, child_keys(false));
    if (!settings) return settings.error();
    auto spec = make_child(place.name, *settings);
    if (!spec) return spec.error();
    return note_children({&hub_of(place), std::move(*spec), std::nullopt, file_.where(section)});
  }

  Result<void> read_children(const IniSection& section, const Place& place) {
    auto settings = parse(section, place, child_keys(true));
    if (!settings) return settings.error();
    const auto count = child_count(*settings);
    if (!count) return at_section(section, count.error());
    auto spec = make_child(place.name, *settings);
    if (!spec) return spec.error();
    return note_children({&hub_of(place), std::move(*spec), *count, file_.where(section)});
  }

  Result<void> note_children(ChildSection section) {
    const auto each = bytes_of_child(section.spec);
    bytes_of_children_ += each * section.count.value_or(1);
    if (bytes_of_children_ > kMostBytesOfChildren) {
      return {ErrorCode::invalid, section.where + ": the children of this file take more than 1 GiB, with " +
                                      std::to_string(section.count.value_or(1)) + " of " +
                                      std::to_string(each) +
                                      " bytes each in this section; reduce count, args or metadata"};
    }
    children_.push_back(std::move(section));
    return {};
  }

  Result<void> read_entity(const IniSection& section, const Place& place) {
    const auto settings = parse(section, place, entity_keys());
    if (!settings) return settings.error();
    auto entity = make_entity(place.name, *settings);
    if (!entity) return entity.error();
    hub_of(place).config.entities.push_back(std::move(*entity));
    hub_of(place).entity_where.push_back(file_.where(section));
    return {};
  }

  Result<void> read_subscription(const IniSection& section, const Place& place) {
    const auto settings = parse(section, place, subscription_keys());
    if (!settings) return settings.error();
    auto subscriptions = make_subscriptions(place.name, *settings);
    if (!subscriptions) return subscriptions.error();
    for (auto& subscription : *subscriptions) {
      hub_of(place).config.subscriptions.push_back(std::move(subscription));
      hub_of(place).subscription_where.push_back(file_.where(section));
    }
    return {};
  }

  Result<void> read_hook(const IniSection& section, const Place& place) {
    const auto settings = parse(section, place, hook_keys());
    if (!settings) return settings.error();
    auto hook = make_hook(place.name, *settings);
    if (!hook) return hook.error();
    hub_of(place).config.hooks.push_back(std::move(*hook));
    hub_of(place).hook_where.push_back(file_.where(section));
    return {};
  }

  Error at_section(const IniSection& section, const Error& error) const {
    const bool placed = error.message.starts_with(file_.path + ":");
    return {error.code, placed ? error.message : file_.where(section) + ": " + error.message};
  }

  IniFile file_;
  std::vector<Place> places_{};  ///< one per section
  bool several_form_ = false;
  NodeDraft draft_{};
  std::vector<ChildSection> children_{};  ///< they point to the hubs of draft_
  std::uint64_t bytes_of_children_ = 0;
};

}  // namespace

Result<NodeDraft> draft_from_file(const std::string& path) {
  auto file = read_ini(path);
  if (!file) return file.error();
  return FileReader(std::move(*file)).run();
}

Result<NodeDraft> draft_from_text(const std::string& name, std::string_view text) {
  auto file = scan_ini(name, text);
  if (!file) return file.error();
  return FileReader(std::move(*file)).run();
}

}  // namespace processhub::config
