// testing::Cluster: publications and subscriptions of the test itself.
#include <utility>

#include "core/api/publishing.hpp"
#include "transport/sim/testkit/testing_impl.hpp"

namespace processhub::testing {

Result<void> Cluster::publish_raw(std::string_view node, std::string_view topic, std::string_view message,
                                  Bytes body, PublishOptions options) {
  return publish_typed(node, topic, message, std::move(body), options, {});
}

Result<void> Cluster::publish_typed(std::string_view node, std::string_view topic, std::string_view message,
                                    Bytes body, PublishOptions options, detail::LabelledBody labelled) {
  auto& publisher = impl_->node(node);
  if (auto why = impl_->cannot_ask(node)) return *why;
  if (auto good = check_publication(topic, message, body); !good) return good;
  return publisher.driver()->ingress().publish(
      {std::string(topic), std::string(message), std::move(body), options.reliable}, labelled);
}

Pending<void> Cluster::begin_confirm(std::string_view node, std::string_view topic, std::string_view message,
                                     Bytes body, const ConfirmOptions& options,
                                     detail::LabelledBody labelled) {
  Pending<void> pending;
  const auto end = [to = pending.answer_](const Result<Bytes>& stored) {
    to->emplace(stored ? Result<void>() : Result<void>(stored.error()));
  };
  if (auto call = publish_request(topic, message, std::move(body), options.reliable, labelled))
    begin_call_raw(node, kPublishId, kPublishMessage, std::move(*call), call_options_of(options), end);
  else
    end(call.error());
  return pending;
}

Result<Subscription> Cluster::subscribe(std::string_view node, std::string_view pattern) {
  auto& subscriber = impl_->node(node);
  if (auto why = impl_->cannot_ask(node)) return *why;
  if (auto good = check_topic_pattern(pattern); !good) return good.error();
  const Subscription subscription;
  impl_->subscriptions.push_back({subscription.messages_, subscription.missed_});
  const std::uint64_t key = impl_->subscriptions.size();
  subscriber.submit(
      protocol::event::SubscribeTopic{protocol::SubscriberKind::program, key, std::string(pattern)});
  const auto is_in_place = [&] { return impl_->last_placed_subscription == key; };
  wait(is_in_place, std::chrono::seconds(5));
  return is_in_place() ? Result<Subscription>(subscription) : unanswered("subscribe", node);
}

void Cluster::Impl::on_event(const sim::SimNode& /*node*/, const protocol::Event& event) {
  const auto* subscribe = get_if<protocol::event::SubscribeTopic>(&event);
  if (subscribe != nullptr && subscribe->kind == protocol::SubscriberKind::program)
    last_placed_subscription = subscribe->key;
}

void Cluster::Impl::on_effect(const sim::SimNode& /*node*/, const protocol::Effect& effect) {
  if (const auto* delivery = get_if<protocol::effect::TopicDelivery>(&effect)) {
    if (const auto messages = subscriptions.at(delivery->subscription - 1).messages.lock())
      messages->push_back(*delivery->message);
  } else if (const auto* loss = get_if<protocol::effect::TopicLoss>(&effect)) {
    if (const auto missed = subscriptions.at(loss->subscription - 1).missed.lock())
      missed->push_back(loss->missed);
  }
}

}  // namespace processhub::testing
