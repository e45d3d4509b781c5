#include "core/protocol/messaging/view_audit.hpp"

#include <algorithm>
#include <utility>

namespace processhub::protocol {

bool ViewAudit::is_own(const std::string& type) const {
  return partitions_.member_with(trait_offer(hash64(type), TypeTrait::has_view)) == ctx_.self();
}

/// Rows become outdated when another class joins, and seldom otherwise: by an import, or by SQL.
bool ViewAudit::is_due(const Pass& pass) const {
  using namespace std::chrono_literals;
  if (pass.ended == kNever) return false;
  const auto took = pass.ended - pass.began;
  const bool is_in_doubt = pass.found.all() != 0 || pass.members != membership_.view_digest();
  return ctx_.now - pass.ended >= (is_in_doubt ? 10 * took : std::clamp<Duration>(1'000 * took, 10s, 1h));
}

void ViewAudit::on_polled(std::uint32_t format) {
  lacks_format_ = format < 3;
  for (const auto& [type, view] : ctx_.identity.views) {
    auto& pass = passes_[type];
    if (!is_own(type)) {
      pass.found = {};
    } else if (!lacks_format_ && ctx_.identity.entities.contains(type) && is_due(pass)) {
      pass = {pass.found, ctx_.now, kNever, membership_.view_digest()};
      examine(type, {}, {});
    }
  }
}

void ViewAudit::examine(const std::string& type, std::string after, Counts so_far) {
  const auto on_page = [this, type, so_far](const Result<Bytes>& answer) mutable {
    auto& pass = passes_.at(type);
    if (answer) {
      const auto page = json_of(*answer);
      for (const auto& row : page.at("rows"))
        ++(row.at("missing").get<bool>() ? so_far.missing : so_far.outdated);
      if (auto next = page.at("next").get<std::string>(); !next.empty())
        return examine(type, std::move(next), so_far);
      pass.found = so_far;
    } else {
      pass.members = 0;
    }
    pass.ended = ctx_.now;
  };
  queries_.find({type, {}, std::move(after), kMaxFindLimit, FindRequest::Form::outdated},
                ctx_.now + std::chrono::seconds(30), on_page);
}

std::uint64_t ViewAudit::count() const {
  std::uint64_t all = 0;
  for (const auto& [type, pass] : passes_) all += pass.found.all();
  return all;
}

void ViewAudit::list(std::vector<Concern>& out) const {
  for (const auto& [type, pass] : passes_) {
    if (lacks_format_ && is_own(type))
      out.push_back({"views_outdated", false,
                     "the views of the type '" + type + "' are not saved: the store needs format 3",
                     "run hubctl store upgrade, and then hubctl views rebuild " + type});
    if (pass.found.all() != 0)
      out.push_back({"views_outdated", false,
                     "the type '" + type + "' has " + std::to_string(pass.found.outdated) + " outdated and " +
                         std::to_string(pass.found.missing) + " missing views, so queries can miss entities",
                     "when all nodes have the new class, run hubctl views rebuild " + type});
  }
}

}  // namespace processhub::protocol
