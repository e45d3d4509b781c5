#include "core/runtime/admin/admin_json.hpp"

#include <limits>
#include <utility>

#include "core/base/text/strings.hpp"

namespace processhub::runtime {

namespace {

Json stats_json(const HubStats& stats) {
  return {{"messages_in", stats.messages_in},
          {"messages_out", stats.messages_out},
          {"published", stats.published},
          {"gaps", stats.gaps},
          {"resends", stats.resends},
          {"bad_frames", stats.bad_frames},
          {"send_refusals", stats.send_refusals},
          {"dead_letters", stats.dead_letters},
          {"worker_crashes", stats.worker_crashes},
          {"loop_lag_max_us", stats.loop_lag_max.count()},
          {"loop_lag_avg_us", stats.loop_lag_avg.count()},
          {"queue_wait_max_us", stats.queue_wait_max.count()}};
}

}  // namespace

AdminArgs::AdminArgs(std::string where, Json map, Unknown unknown)
    : where_(std::move(where)), map_(std::move(map)), unknown_(unknown) {
  if (map_.is_null()) map_ = Json::object();
  if (!map_.is_object()) throw BadRequest(where_ + ": the arguments are not a map");
}

void AdminArgs::refuse(std::string_view key, const std::string& why) const {
  throw BadRequest(where_ + ": '" + shortened(key) + "' " + why);
}

std::optional<Json> AdminArgs::take(std::string_view key) {
  if (map_.empty()) return std::nullopt;
  const auto found = map_.find(std::string(key));
  if (found == map_.end()) return std::nullopt;
  Json value = std::move(*found);
  map_.erase(found);
  if (value.is_null()) return std::nullopt;  // JSON writers say "not given" this way
  return value;
}

std::string AdminArgs::text(std::string_view key) {
  auto value = text_or(key, {});
  if (value.empty()) refuse(key, "is missing");
  return value;
}

std::string AdminArgs::text_or(std::string_view key, std::string fallback) {
  const auto value = take(key);
  if (!value) return fallback;
  if (!value->is_string()) refuse(key, "must be a string");
  return value->get<std::string>();
}

bool AdminArgs::flag_or(std::string_view key, bool fallback) {
  const auto value = take(key);
  if (!value) return fallback;
  if (!value->is_boolean()) refuse(key, "must be true or false");
  return value->get<bool>();
}

std::optional<std::uint32_t> AdminArgs::count(std::string_view key) {
  const auto value = take(key);
  return value ? std::optional(as_count(key, *value)) : std::nullopt;
}

std::uint64_t AdminArgs::number_or(std::string_view key, std::uint64_t fallback) {
  const auto value = take(key).value_or(fallback);
  if (!value.is_number_unsigned()) refuse(key, "must be a number");
  return value.get<std::uint64_t>();
}

std::uint32_t AdminArgs::as_count(std::string_view key, const Json& value) const {
  const bool fits = value.is_number_integer() &&
                    (value.is_number_unsigned() || value.get<std::int64_t>() >= 0) &&
                    value.get<std::uint64_t>() <= std::numeric_limits<std::uint32_t>::max();
  if (!fits) refuse(key, "must be a whole number from 0 to 4294967295");
  return value.get<std::uint32_t>();
}

void AdminArgs::done() const {
  if (unknown_ == Unknown::refused && !map_.empty()) refuse(map_.begin().key(), "is not a known argument");
}

Json to_json(const Error& error) {
  Json out = {{"code", std::string(to_string(error.code))},
              {"error", shortened(error.message, kLongestError)}};
  if (!error.reason.empty()) out["reason"] = shortened(error.reason, kLongestError);
  return out;
}

Json to_json(const HubStatus& status) {
  return {{"node", std::string(status.node.name())},
          {"incarnation", status.node.incarnation()},
          {"hub", status.hub_id},
          {"locked", status.locked},
          {"partitioned", status.partitioned},
          {"joined", status.joined},
          {"children_local", status.children_local},
          {"children_total", status.children_total},
          {"digest", hex16(status.digest)},
          {"stats", stats_json(status.stats)}};
}

std::string hex16(std::uint64_t value) {
  std::string out(16, '0');
  for (std::size_t i = 16; i-- > 0; value >>= 4) out[i] = "0123456789abcdef"[value & 0xf];
  return out;
}

}  // namespace processhub::runtime
