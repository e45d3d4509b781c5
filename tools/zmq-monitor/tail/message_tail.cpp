#include "tools/zmq-monitor/tail/message_tail.hpp"

#include <algorithm>
#include <ctime>
#include <iomanip>
#include <mutex>
#include <utility>

#include "core/api/system_messages.hpp"
#include "core/base/text/shown_text.hpp"
#include "core/runtime/identity.hpp"

namespace processhub::monitor {

namespace {

constexpr std::uint32_t kMost = 100;             // messages of a node between two questions
constexpr std::uint64_t kOfClient = 1ULL << 63;  // nodes number the calls of clients from here

/// The places in a row, as the node writes them.
enum Field : std::size_t {
  kTime,
  kHop,
  kKind,
  kPeer,
  kChild,
  kMessage,
  kTopic,
  kToken,
  kTrace,
  kSize,
  kBody,
  kSender  ///< from 0.5 on
};

/// Which message this is: its trace, or the call's number at the node that made it.
std::string key_of(const Json& message) {
  if (const auto trace = message.value("trace", ""); !trace.empty()) return trace;
  const auto token = message.value("token", std::uint64_t{0});
  if (token == 0 || message.value("kind", "") != "call") return {};
  const auto maker = message.value(message.value("hop", "") == "sent" ? "node" : "peer", "");
  return maker.empty() ? maker
                       : maker + "/" + std::to_string(token);  // clients have no name, and equal numbers
}

/// "#9". Tokens have up to 19 digits, and only need to tell neighbouring calls apart. Nodes of earlier
/// releases mark the calls of clients: "#c9".
std::string call_number(std::uint64_t token) {
  constexpr std::uint64_t kNumbers = 99'991;  // a prime, so that every bit of the token counts
  const bool of_client = (token & kOfClient) != 0;
  return (of_client ? "#c" : "#") + std::to_string((token & ~kOfClient) % kNumbers);
}

std::string clock_of(std::int64_t time_us) {
  const auto seconds = static_cast<std::time_t>(time_us / 1'000'000);
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);  // as in logs and events
  std::ostringstream out;
  out << std::put_time(&parts, "%H:%M:%S") << '.' << std::setfill('0') << std::setw(6) << time_us % 1'000'000;
  return out.str();
}

bool is_of_user(const Json& row) {
  return is_kind_of_user(row.at(kKind).get<std::string>()) &&
         !has_system_prefix(row.at(kMessage).get<std::string>());
}

}  // namespace

bool is_kind_of_user(std::string_view kind) {
  return kind == "call" || kind == "cast" || kind == "send" || kind == "reply" || kind == "topic";
}

Json message_of(const std::string& node, const Json& row) {
  Json out{{"time_us", row.at(kTime)}, {"node", node}, {"hop", row.at(kHop)}, {"kind", row.at(kKind)}};
  constexpr std::pair<Field, const char*> kTexts[] = {
      {kPeer, "peer"}, {kChild, "child"}, {kMessage, "message"}, {kTopic, "topic"}, {kTrace, "trace"}};
  for (const auto& [column, name] : kTexts)
    if (!row.at(column).get_ref<const std::string&>().empty()) out[name] = row.at(column);
  if (row.size() > kSender && !row.at(kSender).get_ref<const std::string&>().empty())
    out["sender"] = row.at(kSender);
  if (row.at(kToken) != 0) out["token"] = row.at(kToken);
  const auto size = row.at(kSize).get<std::size_t>();
  if (size == 0) return out;
  out["size"] = size;
  const auto& bytes = row.at(kBody).get_binary();
  if (bytes.empty()) return out;
  if (auto body = json_to_show({reinterpret_cast<const char*>(bytes.data()), bytes.size()}))
    out["body"] = std::move(*body);
  return out;
}

double Journeys::since_first(const Json& message) {
  const auto key = key_of(message);
  if (key.empty()) return -1;
  const auto time = message.value("time_us", std::int64_t{0});
  const auto [at, fresh] = first_.try_emplace(key, time);
  if (!fresh) return static_cast<double>(time - at->second) / 1000;
  order_.push_back(key);
  if (order_.size() > kKept) {
    first_.erase(order_.front());
    order_.pop_front();
  }
  return -1;
}

void print_message(std::ostream& out, const Json& message, double since_first_ms) {
  std::ostringstream line;
  const auto hop = message.value("hop", "");
  const auto peer = message.value("peer", "");
  line << clock_of(message.value("time_us", std::int64_t{0})) << ' ' << message.value("node", "") << ' '
       << std::left << std::setw(8) << hop << ' ' << message.value("kind", "");
  for (const char* part : {"child", "topic", "message"})
    if (message.contains(part)) line << ' ' << message.at(part).get<std::string>();
  if (message.contains("body"))
    line << ' ' << hubctl::to_line(message.at("body"));
  else if (message.contains("size"))
    line << ' ' << message.at("size") << " bytes";
  if (message.contains("sender")) line << " by " << message.at("sender").get<std::string>();
  if (!peer.empty()) line << (hop == "sent" ? " to " : " from ") << peer;
  if (message.contains("token")) line << ' ' << call_number(message.at("token"));
  if (since_first_ms >= 0) line << " +" << std::fixed << std::setprecision(3) << since_first_ms << " ms";
  if (message.contains("trace")) line << ' ' << message.at("trace").get<std::string>();
  out << shown_text(line.str()) << '\n';
}

MessageTail::MessageTail(const hubctl::LookOptions& options, MessageFilter filter)
    : options_(options), filter_(std::move(filter)), number_(runtime::random_number()), lines_(options) {}

Result<void> MessageTail::read(News& news) {
  if (!lines_.refresh(nodes_)) return {ErrorCode::node_down, "no node answers"};
  std::erase_if(nodes_, [&](const auto& n) { return !filter_.node.empty() && n.name != filter_.node; });
  if (nodes_.empty()) news.problems.push_back("there is no node '" + filter_.node + "'");
  const hubctl::Question question{"tap",
                                  {{"watcher", number_},
                                   {"most", kMost},
                                   {"child", filter_.child},
                                   {"kind", filter_.kind},
                                   {"topic", filter_.topic}}};
  auto for_users = question;
  for_users.args["users"] = true;
  std::mutex mutex;
  Result<void> allowed;
  lines_.each(nodes_, [&](hubctl::NodeLook& node, Client& client) {
    auto answer = hubctl::ask(client, filter_.is_for_users ? for_users : question, options_.patience);
    if (filter_.is_for_users && !answer && answer.error().code == ErrorCode::invalid)  // a node up to 0.4
      answer = hubctl::ask(client, question, options_.patience);
    const std::lock_guard lock(mutex);
    if (!answer) {
      news.problems.push_back(node.name + ": " + answer.error().message);
      if (answer.error().code == ErrorCode::refused)
        allowed = Error{ErrorCode::refused, news.problems.back()};
      if (answer.error().code == ErrorCode::timeout || answer.error().code == ErrorCode::node_down)
        node.error = answer.error().message;
      return;
    }
    if (const auto dropped = answer->value("dropped", std::uint64_t{0}); dropped > 0)
      news.dropped.emplace_back(node.name, dropped);
    for (const auto& row : answer->at("messages"))
      if (!filter_.is_for_users || is_of_user(row)) news.messages.push_back(message_of(node.name, row));
  });
  std::stable_sort(news.messages.begin(), news.messages.end(), [](const Json& a, const Json& b) {
    return a.at("time_us").get<std::int64_t>() < b.at("time_us").get<std::int64_t>();
  });
  return allowed;
}

}  // namespace processhub::monitor
