#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "tools/hubctl/ask/large_requests.hpp"

namespace processhub::hubctl {

namespace {

/// The node gives up a start, stop or call at the timeout and says so; its answer needs a moment to get here.
constexpr std::chrono::milliseconds kAnswerTravels{2'000};

Result<PartsAnswer> read_reply(const Result<AdminAnswer>& reply) {
  if (!reply) return reply.error();
  auto body = json_to_show(reply->body);
  if (!body) return body.error();
  return PartsAnswer{reply->code, std::move(*body)};
}

Result<PartsAnswer> ask_list(Client& client, const Question& question, std::chrono::milliseconds patience) {
  ChildPages pages([&](const Question& page) { return ask_once(client, page, patience); }, question);
  PartsAnswer out{{}, Json::array()};
  while (!pages.done()) {
    auto page = pages.next();
    if (!page || page->code != ErrorCode{}) return page;
    std::move(page->body.begin(), page->body.end(), std::back_inserter(out.body));
  }
  return out;
}

}  // namespace

Result<PartsAnswer> ask_once(Client& client, const Question& question, std::chrono::milliseconds patience) {
  return read_reply(client.ask(question.verb, bytes_of(question.args), patience).get());
}

Result<PartsAnswer> ask_whole(Client& client, const Question& question, std::chrono::milliseconds patience) {
  if (question.verb == "list") return ask_list(client, question, patience);
  return ask_once(client, question, patience + kAnswerTravels);
}

Result<void> ask_in_parts(Client& client, const Question& question,
                          const std::function<void(PartsAnswer)>& take) {
  assembly::PartOrder order(question.args, question.specs.next, kMostInAPart);
  std::optional<Future<AdminAnswer>> asked;
  auto verb = question.verb;
  const auto ask_if = [&](bool more) {
    if (more) asked = client.ask(verb, order.next(), order.time_left() + kAnswerTravels);
    return more;
  };
  for (ask_if(true); asked;) {
    const auto reply = std::exchange(asked, std::nullopt)->get();
    // Of a start that went well the next part need not wait until this answer is read.
    const bool early = reply && reply->code == ErrorCode{} && question.specs.next;
    if (early) ask_if(order.go_on({}));
    auto part = read_reply(reply);
    if (!part) return part.error();
    const bool refused = !part->body.contains("children");
    if (refused && assembly::lacks_erase(part->body.value("error", ""))) {
      verb = "stop";
      ask_if(true);
      continue;
    }
    if (!refused && !early) ask_if(order.go_on(part->body.value("after", "")));
    take(std::move(*part));
  }
  return {};
}

Result<PartsAnswer> ChildPages::ask() {
  while (true) {
    list_.args = order_.next();
    auto page = ask_(list_);
    if (!page || page->code == ErrorCode{} || !order_.ask_otherwise(page->code)) return page;
  }
}

Result<PartsAnswer> ChildPages::next() {
  if (done_) return PartsAnswer{{}, Json::array()};
  auto page = ask();
  done_ = !page || !page->body.is_array();  // a dump that comes whole is a text
  if (done_) return page;
  done_ = page->code != ErrorCode{} || page->body.empty() ||
          !order_.go_on(page->body.size(), page->body.back().at("id"));
  auto& children = page->body.get_ref<Json::array_t&>();
  std::erase_if(children, [&](const Json& child) { return order_.had(child.at("id")); });
  return page;
}

Result<void> read_pages(Client& client, Question question, std::chrono::milliseconds timeout,
                        const std::function<Result<Json>(const Json& page)>& take) {
  for (std::size_t most = 1'000;;) {
    question.args["most"] = most;
    const auto page = ask(client, question, timeout);
    if (!page && page.error().code == ErrorCode::overloaded && most > 1) {
      most = std::max<std::size_t>(most / 8, 1);
      continue;
    }
    const auto next = page ? take(*page) : page;
    if (!next) return next.error();
    if (next->is_null()) return {};
    question.args.update(*next);
  }
}

}  // namespace processhub::hubctl
