// Subscriptions: the durable subscriptions that a node applies, and the receivers that they give a
// publication. Immutable; any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/mutex.hpp"
#include "processhub/config.hpp"
#include "processhub/topic.hpp"
#include "processhub/worker.hpp"

namespace processhub {

/// What the store gets of one publication: the same message for each receiver.
struct DurableCopies {
  std::vector<std::string> receivers{};  ///< each once
  std::string message{};
  Bytes body{};
};
/// Null: no subscription matches.
using CopiesPtr = std::shared_ptr<const DurableCopies>;

class Subscriptions {
 public:
  /// One subscription that has passed its check.
  class Rule {
   public:
    explicit Rule(DurableSubscription written);

    const DurableSubscription& written() const { return written_; }
    /// The topic, with a wildcard for {key}.
    const std::string& pattern() const { return pattern_; }
    /// The same on every node that has this subscription, whatever its name.
    std::uint64_t hash() const { return hash_; }
    bool matches(std::string_view topic, std::string_view message) const {
      return message == written_.message && topic_matches(pattern_, topic);
    }
    /// Of a topic that matches.
    std::string receiver_of(std::string_view topic) const;
    bool may_reach(std::string_view id) const;

   private:
    DurableSubscription written_;
    std::string pattern_;
    std::uint64_t hash_;
  };

  explicit Subscriptions(std::span<const DurableSubscription> all);

  const std::vector<Rule>& rules() const { return rules_; }
  /// The rules that match, in their order. It tries only those whose leading tokens fit the topic.
  std::vector<const Rule*> matching(std::string_view topic, std::string_view message) const;
  /// The rules whose topic matches, and whose receiver gets no copy because no rule for it has the message.
  std::vector<const Rule*> skipping(std::string_view topic, std::string_view message) const;
  /// The names of the messages that may be stored.
  std::vector<std::string> messages() const;
  /// An error: a receiver's id or the stored body is too long, so nothing may be published.
  Result<CopiesPtr> copies_of(std::string_view topic, std::string_view message, std::string_view body,
                              detail::LabelledBody labelled) const;

 private:
  /// Of the rules whose leading tokens fit the topic, in their order.
  template <class Accepts>
  std::vector<const Rule*> find(std::string_view topic, Accepts accepts) const;

  std::vector<Rule> rules_;
  /// The index of each rule, by the text of its pattern before the first wildcard.
  std::multimap<std::string, std::size_t, std::less<>> by_prefix_{};
};

/// The Subscriptions that count now. They change only when a node brings other ones, so each version is kept,
/// and a reader needs no lock. Any thread.
class CurrentSubscriptions {
 public:
  explicit CurrentSubscriptions(std::span<const DurableSubscription> all) { set(all); }

  const Subscriptions& operator*() const { return *current_.load(std::memory_order_acquire); }
  const Subscriptions* operator->() const { return &**this; }
  void set(std::span<const DurableSubscription> all) {
    const LockGuard lock(mutex_);
    current_.store(&versions_.emplace_back(all), std::memory_order_release);
  }

 private:
  Mutex mutex_{};
  std::list<Subscriptions> versions_ PH_GUARDED_BY(mutex_){};
  std::atomic<const Subscriptions*> current_{};
};

/// "subscription 'stock'", or with its topic if it has no name.
std::string describe_subscription(const DurableSubscription& subscription);

// What is wrong with the value of one key; empty: nothing.
std::string subscription_topic_problem(std::string_view topic);
std::string subscription_message_problem(std::string_view message);
std::string subscription_receiver_problem(std::string_view to);
/// The same for a whole subscription. The text begins with the key.
std::string subscription_problem(const DurableSubscription& subscription);

/// Refuses a receiver that this node knows, and that could never take the message. The error begins with
/// describe_subscription(), unless it is one of declared_entities().
Result<void> check_subscription_receivers(const WorkerTypes& types, const HubConfig& config);
/// Receivers that this node does not know, which is right for a node that only publishes: one line each.
PROCESSHUB_API std::vector<std::string> doubts_about_subscriptions(const WorkerTypes& types,
                                                                   const HubConfig& config);

}  // namespace processhub
