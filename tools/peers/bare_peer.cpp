// The floor of ProcessHub's design: its threads, its futures and its msgpack, and nothing else. A caller puts
// a message into a queue with a lock; a loop owns the socket, and packs all that waits into one frame. There
// are no ids, deadlines, acknowledgements, limits or supervision. With the argument "pool" the counter has a
// thread of its own.
#include <poll.h>
#include <sys/eventfd.h>

#include <array>
#include <cstring>
#include <deque>
#include <memory>
#include <mutex>
#include <thread>
#include <unordered_map>
#include <utility>
#include <zmq.hpp>

#include "processhub/processhub.hpp"
#include "tools/peers/counter_calls.hpp"
#include "tools/peers/peer.hpp"

namespace processhub::peers {
namespace {

struct Letter {
  Bytes body{};
  std::shared_ptr<detail::CallSink> answer{};  ///< null: nobody waits
};

/// For one reader, who is woken only when it has found nothing.
class Queue {
 public:
  void push(Letter&& letter) {
    std::unique_lock lock(mutex_);
    letters_.push_back(std::move(letter));
    if (!std::exchange(sleeps_, false)) return;
    lock.unlock();
    eventfd_write(bell_, 1);
  }
  /// All that waits. If there is nothing it sleeps, until there is or `socket` has a frame.
  std::vector<Letter>& take(zmq::socket_t* socket = nullptr) {
    taken_.clear();
    if (swap(true)) return taken_;
    std::array<pollfd, 2> on{
        {{bell_, POLLIN, 0}, {socket != nullptr ? socket->get(zmq::sockopt::fd) : -1, POLLIN, 0}}};
    ::poll(on.data(), on.size(), -1);
    eventfd_t rung = 0;
    if (on[0].revents != 0) eventfd_read(bell_, &rung);
    swap(false);
    return taken_;
  }

 private:
  bool swap(bool may_sleep) {
    const std::lock_guard lock(mutex_);
    taken_.swap(letters_);
    sleeps_ = may_sleep && taken_.empty();
    return !sleeps_;
  }
  const int bell_ = eventfd(0, 0);
  std::mutex mutex_{};
  std::vector<Letter> letters_{};
  std::vector<Letter> taken_{};
  bool sleeps_ = false;
};

// A frame is a row of these: whether it is answered (1), length (1), body.
void pack(Bytes& frame, std::string_view body, bool answered) {
  frame += static_cast<char>(answered);
  frame += static_cast<char>(body.size());
  frame += body;
}
template <class Take>
void unpack(std::string_view frame, Take take) {
  while (!frame.empty()) {
    const auto body = frame.substr(2, static_cast<unsigned char>(frame[1]));
    take(body, frame[0] != 0);
    frame.remove_prefix(2 + body.size());
  }
}

void finish(detail::CallSink& call, Result<Bytes> answer) { call.finish(answer, true); }

class BarePeer final : public Peer, public Workers {
 public:
  explicit BarePeer(bool pool) : pool_(pool) {}

  // -- between two processes
  std::string serve() override {
    socket_ = zmq::socket_t(context_, zmq::socket_type::router);
    socket_.bind("tcp://127.0.0.1:*");
    auto address = socket_.get(zmq::sockopt::last_endpoint);
    std::thread([this] { run_server(); }).detach();
    if (pool_) std::thread([this] { run_remote_counter(); }).detach();
    return address;
  }
  void connect(const std::string& address) override {
    socket_ = zmq::socket_t(context_, zmq::socket_type::dealer);
    socket_.connect(address);
    std::thread([this] { run_client(); }).detach();
  }
  std::int64_t call(std::int64_t by) override { return ask(by).get().value().total; }
  void calls(std::uint64_t count) override {
    keep_in_flight(count, [this] { return ask(1); });
  }
  void casts(std::uint64_t count) override {
    const Add one{1, kTag};
    std::array<Future<Total>, 3> marks{ask(0), ask(0), ask(0)};
    for (std::uint64_t i = 0; i < count; ++i) {
      if (i % kWindow == 0) std::exchange(marks.at(i / kWindow % marks.size()), ask(0)).get().value();
      loop_.push({encode(one), nullptr});
    }
  }

  // -- inside this process, where the counter's thread reads the loop's queue
  void messages(std::uint64_t count) override {
    casts(count);
    call(0);
  }
  /// What goes into Hub::start_children and what comes out, and an object for each id.
  void start(std::uint64_t count) override {
    if (workers_.empty()) std::thread([this] { run_local_counter(); }).detach();
    std::vector<ChildSpec> idle(count);
    StartResult started;
    started.children.reserve(count);
    for (auto& child : idle) {
      child.id = "idle-" + std::to_string(workers_.size());
      child.type = "idle";
      workers_.emplace(child.id, std::make_unique<Worker>());
      started.children.push_back({child.id, {{}}, {}});
    }
  }

 private:
  Future<Total> ask(std::int64_t by) {
    auto call = std::make_shared<detail::TypedCall<Total>>();
    loop_.push({encode(Add{by, kTag}), call});
    return Future<Total>(std::move(call));
  }
  Total add(std::string_view body) { return {total_ += decode<Add>(body).value().by}; }
  Bytes answers_to(std::string_view frame) {
    Bytes out;
    unpack(frame, [&](std::string_view body, bool answered) {
      if (const auto total = add(body); answered) pack(out, encode(total), false);
    });
    return out;
  }

  [[noreturn]] void run_client() {
    std::deque<std::shared_ptr<detail::CallSink>> open;
    zmq::message_t answers;
    for (Bytes frame;; frame.clear()) {
      while (socket_.recv(answers, zmq::recv_flags::dontwait))
        unpack(answers.to_string_view(), [&](std::string_view body, bool /*answered*/) {
          finish(*open.front(), Bytes(body));
          open.pop_front();
        });
      for (auto& letter : loop_.take(&socket_)) {
        pack(frame, letter.body, letter.answer != nullptr);
        if (letter.answer) open.push_back(std::move(letter.answer));
      }
      if (!frame.empty()) socket_.send(zmq::buffer(frame));
    }
  }
  [[noreturn]] void run_server() {
    zmq::message_t part;
    std::string client;
    const auto answer = [&](const Bytes& frame) {
      if (frame.empty()) return;
      socket_.send(zmq::buffer(client), zmq::send_flags::sndmore);
      socket_.send(zmq::buffer(frame));
    };
    while (true) {
      while (socket_.recv(part, zmq::recv_flags::dontwait)) {
        if (part.more())
          client = part.to_string();
        else if (pool_)
          counter_.push({part.to_string(), nullptr});
        else
          answer(answers_to(part.to_string_view()));
      }
      for (const auto& letter : loop_.take(&socket_)) answer(letter.body);
    }
  }
  [[noreturn]] void run_remote_counter() {
    while (true)
      for (const auto& letter : counter_.take()) loop_.push({answers_to(letter.body), nullptr});
  }
  [[noreturn]] void run_local_counter() {
    while (true)
      for (const auto& letter : loop_.take())
        if (const auto total = add(letter.body); letter.answer) finish(*letter.answer, encode(total));
  }

  const bool pool_;
  zmq::context_t context_{1};
  zmq::socket_t socket_{};
  Queue loop_{};
  Queue counter_{};
  std::int64_t total_ = 0;
  std::unordered_map<std::string, std::unique_ptr<Worker>> workers_{};
};

}  // namespace
}  // namespace processhub::peers

int main(int argc, char** argv) {
  processhub::peers::BarePeer peer(argc > 1 && std::strcmp(argv[1], "pool") == 0);
  processhub::peers::run_peer(peer, &peer);
}
