// The library's own messages, which travel as calls, casts and sent messages under reserved names.
// docs/reference/wire.md describes their bodies. Any thread.
#pragma once

#include <array>

#include "core/api/rights.hpp"

namespace processhub {

enum class MessageKind : std::uint8_t {
  user,
  send,  ///< a node stores the message in its SendEnvelope; in format 2, also a delayed message's reminder
  find,  ///< a query, with a FindRequest
  stop,  ///< clears an entity; the body is empty, or the number of the sent message that it has interrupted
  rebuild_view,  ///< a durable worker saves its view again; it begins no entity
  list_steps,    ///< of a workflow
  doorbell,      ///< the receiver's inbox has changed
  cycle_probe,   ///< looks for a call cycle
  answer,        ///< a SendAnswer
  wake,          ///< a workflow goes on if it can
  replay,        ///< reads earlier publications, with a ReplayRequest
  keyed,         ///< the envelope of an idempotency key, until it is opened
  missed,        ///< a Missed
  publish,       ///< a node stores the durable copies of its PublishArgs, and then publishes it
};

struct SystemMessage {
  MessageKind kind;
  std::string_view name;
  std::optional<Right> right{};  ///< that a client needs; none: it is not for clients
  std::string_view action{};     ///< names it in a refusal
  bool is_for_core = false;      ///< a node handles it, and no worker
  bool may_be_lost = false;      ///< a poll makes up for it, so it is never a dead letter
};

inline constexpr auto kSystemMessages = std::to_array<SystemMessage>({
    {MessageKind::user, {}, Right::call},
    {MessageKind::send, "ph.send", Right::call, "send", true},
    {MessageKind::find, "ph.find", Right::query, "a query", true},
    {MessageKind::stop, "ph.stop", Right::operate, "stop"},
    {MessageKind::rebuild_view, "ph.view", Right::operate, "rebuilding a view"},
    {MessageKind::list_steps, "ph.steps", Right::operate, "listing the steps"},
    {.kind = MessageKind::doorbell, .name = "ph.inbox", .may_be_lost = true},
    {MessageKind::cycle_probe, "ph.cycle_probe"},
    {MessageKind::answer, "ph.answer"},
    {MessageKind::wake, "ph.wake"},
    {.kind = MessageKind::replay, .name = "ph.replay", .is_for_core = true},
    {.kind = MessageKind::keyed, .name = "ph.keyed", .is_for_core = true},
    {MessageKind::missed, "ph.missed"},
    {MessageKind::publish, "ph.publish", Right::call, "publish", true},
});

constexpr const SystemMessage& traits_of(MessageKind kind) {
  return kSystemMessages[static_cast<std::size_t>(kind)];
}
constexpr bool has_system_prefix(std::string_view name) {
  return name.size() > 2 && name[0] == 'p' && name[1] == 'h' && name[2] == '.';
}
constexpr MessageKind kind_of_message(std::string_view name) {
  if (has_system_prefix(name)) [[unlikely]]
    for (const auto& one : kSystemMessages)
      if (one.name == name) return one.kind;
  return MessageKind::user;
}

// For senders.
inline constexpr auto kSendMessage = traits_of(MessageKind::send).name;
inline constexpr auto kPublishMessage = traits_of(MessageKind::publish).name;
inline constexpr auto kFindMessage = traits_of(MessageKind::find).name;
inline constexpr auto kStopEntity = traits_of(MessageKind::stop).name;
inline constexpr auto kRebuildView = traits_of(MessageKind::rebuild_view).name;
inline constexpr auto kListSteps = traits_of(MessageKind::list_steps).name;
inline constexpr auto kDoorbell = traits_of(MessageKind::doorbell).name;
inline constexpr auto kCycleProbe = traits_of(MessageKind::cycle_probe).name;
inline constexpr auto kAnswerMessage = traits_of(MessageKind::answer).name;
inline constexpr auto kWakeWorkflow = traits_of(MessageKind::wake).name;
inline constexpr auto kReplayMessage = traits_of(MessageKind::replay).name;

/// The names of CancelWorkflow and RetryWorkflow. They are ordinary messages that `operate` allows too.
inline constexpr std::string_view kCancelWorkflow = "cancel_workflow";
inline constexpr std::string_view kRetryWorkflow = "retry_workflow";

enum class MessageVerb : std::uint8_t { call, cast, send, broadcast, publish };

/// The check of rights for each message of a client, at every entry point. Nothing: it is allowed. `to`: an
/// id, tag or topic. Only the bodies of kSendMessage and kPublishMessage are read.
std::optional<Error> authorize(const Principal& who, MessageVerb verb, std::string_view to,
                               std::string_view message, std::string_view body = {});
/// The usual case of authorize(), for the data path: a user's message to one id.
inline bool allows_call(const Rights& rights, std::string_view id, std::string_view message) {
  return rights.reaches(id) && rights.may_send(message) && (rights.listed.empty() || rights.has(Right::call));
}
Error reserved_message(std::string_view name);

}  // namespace processhub
