#include "core/protocol/membership/agreed_view.hpp"

#include <optional>
#include <utility>

#include "core/base/check.hpp"

namespace processhub::protocol {

namespace {

std::uint64_t share_of(const MemberRecord& r) {
  std::uint64_t x = r.id.hash() ^ (static_cast<std::uint64_t>(r.status) + 1) * 0x9E3779B97F4A7C15ULL;
  x = (x ^ (x >> 30)) * 0xBF58476D1CE4E5B9ULL;
  return x ^ (x >> 27);
}

}  // namespace

bool AgreedView::agreed() const {
  const auto same = views_.find(digest_);
  const auto agreeing = same == views_.end() ? 0 : same->second;
  PH_CHECK(agreeing <= up_);
  return agreeing == up_;
}

void AgreedView::count(Member& m) {
  PH_CHECK(m.share == 0 || up_ > 0);
  const bool up = is_up(m);
  const auto share = up ? share_of(m.record) : 0;
  up_ += (up ? 1 : 0) - (m.share != 0 ? 1 : 0);
  sum_ += share - std::exchange(m.share, share);
  const auto view = up && m.announced ? std::optional(m.last.view_digest) : std::nullopt;
  if (view == m.counted_view) return;
  PH_CHECK(!m.counted_view || views_.contains(*m.counted_view));
  if (m.counted_view && --views_[*m.counted_view] == 0) views_.erase(*m.counted_view);
  if (view) ++views_[*view];
  m.counted_view = view;
  PH_CHECK(views_.size() <= up_);
}

bool AgreedView::refresh(const MemberRecord& self, std::uint64_t rules) {
  const auto digest = sum_ + share_of(self) + rules;
  if (digest == digest_) return false;
  digest_ = digest;
  return true;
}

}  // namespace processhub::protocol
