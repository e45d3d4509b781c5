// A client publishes. Workers subscribe on a second node in its process, and clients at the server's node.
#include "tools/peers/processhub_bus.hpp"

#include <deque>
#include <optional>
#include <sstream>
#include <stdexcept>
#include <utility>
#include <vector>

#include "processhub/processhub.hpp"

namespace processhub::peers {
namespace {

constexpr std::chrono::seconds kPatience{30};

struct Note {
  std::string text{};
  PROCESSHUB_FIELDS(text)
};

void check(const auto& result) {
  if (!result) throw std::runtime_error(result.error().message);
}

template <class T>
T take(Result<T> result) {
  check(result);
  return std::move(*result);
}

void count_one() { g_delivered.fetch_add(1, std::memory_order_relaxed); }

class Listener final : public Worker {
 public:
  static void handlers(Handlers<Listener>& h) { h.on<&Listener::note>(); }
  void on_start(StartReason /*reason*/) override { ctx().subscribe("t.*"); }

 private:
  void note(const Note& /*note*/) { count_one(); }
};

class ProcessHubBus final : public Bus {
 public:
  void subscribe(const std::string& address, const Audience& audience) override {
    std::istringstream(address) >> endpoint_;
    audience.are_workers ? start_workers(audience) : connect_clients(audience);
    connect();
  }
  void publish(const std::string& topic, const std::string& text) override {
    note_.text = text;
    check(clients_.back().publish(topic, note_));
  }

 private:
  Client& connect() {
    return clients_.emplace_back(take(Client::connect({.nodes = {endpoint_}, .connect_timeout = kPatience})));
  }
  void connect_clients(const Audience& audience) {
    const auto on_note = [](const TopicMessage& publication) { check(publication.as<Note>()), count_one(); };
    for (std::uint64_t i = 0; i < audience.subscribers; ++i) {
      auto& client = connect();
      for (std::uint64_t topic = 0; topic < audience.topics; ++topic)
        check(client.subscribe(topic_name(topic), on_note, kPatience));
    }
  }
  /// Only this node has their type.
  void start_workers(const Audience& audience) {
    HubConfig config{
        .hub_id = "peers", .name = "listeners", .listen = "tcp://127.0.0.1:0", .seeds = {endpoint_}};
    config.log_level = "error";
    hub_.emplace(take(Hub::start(config, WorkerTypes{}.add<Listener>("listener"))));
    if (!hub_->wait_joined(kPatience)) throw std::runtime_error("the node does not join");
    std::vector<ChildSpec> specs(audience.subscribers, {.type = "listener"});
    for (std::size_t i = 0; i < specs.size(); ++i) specs[i].id = "listener-" + std::to_string(i);
    if (!hub_->start_children(std::move(specs)).get().value())
      throw std::runtime_error("not all workers run");
  }

  std::string endpoint_{};
  std::optional<Hub> hub_{};
  std::deque<Client> clients_{};  ///< the last one publishes
  Note note_{};
};

}  // namespace

std::unique_ptr<Bus> make_processhub_bus() { return std::make_unique<ProcessHubBus>(); }

}  // namespace processhub::peers
