#include "core/protocol/clients/client_publications.hpp"

#include <utility>

#include "core/protocol/clients/client_core.hpp"
#include "processhub/message.hpp"

namespace processhub::protocol {

namespace {
constexpr std::size_t kMostUnanswered = 8'192;
constexpr std::size_t kMostUnansweredBytes = 16 << 20;
/// A node drops an answer if its session is full, and that must not close the window for ever.
constexpr Duration kAnswerOverdue = std::chrono::minutes(1);
}  // namespace

void ClientPublications::add(Bytes args) {
  waiting_bytes_ += size_of(args);
  waiting_.push_back({std::move(args)});
}

bool ClientPublications::has_room() const {
  return !has_window_ || (sent_.size() < kMostUnanswered && sent_bytes_ < kMostUnansweredBytes);
}

bool ClientPublications::is_acknowledged(const SentByNumber::value_type& sent) const {
  const auto upto = acknowledged_.find(sent.second.link);
  return upto != acknowledged_.end() && sent.first <= upto->second;
}

bool ClientPublications::send(Time now, std::uint64_t link, ClientSession& session,
                              std::uint64_t& last_number) {
  while (!sent_.empty() && now - sent_.begin()->second.at >= kAnswerOverdue &&
         is_acknowledged(*sent_.begin()))
    forget(sent_.begin());
  const auto before = last_number;
  LostByKind too_long;
  for (; !waiting_.empty() && has_room(); waiting_.pop_front()) {
    auto& request = waiting_.front();
    const auto size = size_of(request.args);
    if (check_size(request.args.size(), {session.node(), session.longest()})) {
      if (!session.request({last_number + 1, request.is_loss ? "lost" : "publish", request.args})) break;
      sent_bytes_ += size;
      sent_.emplace_hint(sent_.end(), ++last_number, Sent{std::move(request), link, now});
    } else if (!request.is_loss) {  // it was accepted for a node with a higher limit
      add_loss(too_long, request);
    }
    waiting_bytes_ -= size;
  }
  report(too_long);
  return last_number != before;
}

ClientPublications::SentByNumber::iterator ClientPublications::forget(SentByNumber::iterator sent) {
  sent_bytes_ -= size_of(sent->second.request.args);
  return sent_.erase(sent);
}

bool ClientPublications::on_reply(std::uint64_t number) {
  const auto sent = sent_.find(number);
  if (sent == sent_.end()) return false;
  forget(sent);
  return true;
}

void ClientPublications::on_link_end(std::uint64_t link) {
  LostByKind lost;
  for (auto sent = sent_.begin(); sent != sent_.end();) {
    const bool is_of_link = sent->second.link == link;
    if (is_of_link && !is_acknowledged(*sent)) add_loss(lost, sent->second.request);
    sent = is_of_link ? forget(sent) : std::next(sent);
  }
  acknowledged_.erase(link);
  report(lost);
}

void ClientPublications::add_loss(LostByKind& lost, const Request& request) {
  LostArgs loss;
  if (request.is_loss)
    loss = decode<LostArgs>(request.args).value();
  else if (auto publication = decode<PublishArgs>(request.args))
    loss = {std::move(publication->topic), std::move(publication->message), publication->reliable, 1};
  else
    return;
  if (const auto [known, is_new] = lost.try_emplace(loss.reliable, loss); !is_new)
    known->second.count += loss.count;
}

void ClientPublications::report(const LostByKind& lost) {
  for (const auto& [reliable, loss] : lost)
    waiting_bytes_ += size_of(waiting_.emplace_front(Request{encode(loss), true}).args);
}

}  // namespace processhub::protocol
