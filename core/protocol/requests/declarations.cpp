#include "core/protocol/requests/declarations.hpp"

#include <algorithm>
#include <span>

namespace processhub::protocol {

std::vector<std::uint64_t> Declarations::for_hello() const {
  const auto some = std::span(declared_).first(std::min(declared_.size(), kInHello));
  return {some.begin(), some.end()};
}

void Declarations::on_session_up(NodeId peer) {
  if (declared_.size() <= kInHello) return;
  told_[peer] = 0;
  tell_next(peer);
}

bool Declarations::work() {
  for (auto it = told_.begin(); it != told_.end(); ++it)
    if (tell_next(it->first)) return !told_.empty();
  return false;
}

bool Declarations::tell_next(NodeId peer) {
  const auto at = told_.at(peer);
  const auto piece = std::span(declared_).subspan(at, std::min(declared_.size() - at, kInPiece));
  const bool more = at + piece.size() < declared_.size();
  if (!links_.send(peer, Lane::control, Declares{{piece.begin(), piece.end()}, at > 0, more})) return false;
  if (more)
    told_[peer] = at + piece.size();
  else
    told_.erase(peer);
  return true;
}

}  // namespace processhub::protocol
