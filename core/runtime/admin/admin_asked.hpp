// What each verb of admin.hpp is given.
#pragma once

#include "core/runtime/admin/admin.hpp"
#include "core/runtime/admin/admin_json.hpp"

namespace processhub::runtime {

/// One request on its way: its hub, its arguments, its answer.
struct AdminAsked {
  AdminHub& hub;
  AdminArgs args;
  const protocol::Report& report;
  const std::vector<ConnectionInfo>& connections;
  const Principal* who;
  std::string_view subject;  ///< behind a verb's slash
  std::function<void(AdminResult)> answer;
  Change change{};  ///< of Deed::change_chosen: still to be written down

  void ok(const Json& json) const { answer({0, bytes_of(json)}); }
  void fail(const Error& error) const {
    answer({static_cast<std::uint8_t>(error.code), bytes_of(to_json(error))});
  }
  std::chrono::milliseconds timeout(std::chrono::milliseconds fallback) {
    return args.time("timeout_ms").value_or(fallback);
  }
  Json with_spec(const ChildInfo& child) const {
    auto out = to_json_with_spec(child);
    mask(out, hub.masked());
    return out;
  }
};

}  // namespace processhub::runtime
