#include "core/runtime/loop/connection_lender.hpp"

#include <poll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "core/protocol/messaging/lent_link.hpp"

namespace processhub::runtime {

/// Takes the awaited answer, and passes all other frames to the loop, in order.
class ConnectionLender::Frames final : public TransportEvents {
 public:
  Frames(protocol::LentLink& link, const Loop& loop) : link_(link), loop_(loop) {}

  bool answered() const { return answered_; }

  void on_frame_from(RouteId route, const PrincipalPtr& who, std::string_view frame) override {
    const bool is_node = who && who->rights.has(Right::node);
    const auto answer = is_node && loop_.arrivals.empty() ? link_.receive(boot_now(), frame) : std::nullopt;
    if (!answer) return loop_.arrivals.on_frame_from(route, who, frame);
    answered_ = true;
    OpenAnswers::end_call(loop_.callbacks, answer->caller, Bytes(answer->body));
  }
  void on_route_frame(RouteId route, std::string_view frame) override {
    on_frame_from(route, anonymous_principal(), frame);
  }
  void on_link_frame(LinkId link, std::string_view frame) override {
    loop_.arrivals.on_link_frame(link, frame);
  }
  void on_publication(std::string_view frame) override { loop_.arrivals.on_publication(frame); }
  void on_link_up(LinkId link) override { loop_.arrivals.on_link_up(link); }
  void on_link_down(LinkId link, bool refused) override { loop_.arrivals.on_link_down(link, refused); }

 private:
  protocol::LentLink& link_;
  const Loop& loop_;
  bool answered_ = false;
};

ConnectionLender::ConnectionLender(const Loop& loop)
    : loop_(loop),
      transport_(dynamic_cast<LendableTransport*>(&loop.transport)),
      recall_(std::make_shared<UniqueFd>(transport_ != nullptr ? ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)
                                                               : -1)) {}

/// The reader of the last loan must have seen its recall first.
bool ConnectionLender::can_lend() const { return *recall_ && !has_reader_.load() && transport_->is_idle(); }

void ConnectionLender::sleep(protocol::LentLink& link, Duration timeout) {
  {
    const LockGuard lock(mutex_);
    link_ = &link;
    is_free_.store(true, std::memory_order_relaxed);
  }
  transport_->sleep(std::min(timeout, protocol::LentLink::kLongest));
  const LockGuard lock(mutex_);
  link_ = nullptr;
  awaited_ = nullptr;
  is_free_.store(false, std::memory_order_relaxed);
  if (!has_reader_.load()) return;
  transport_->return_input();
  ::eventfd_write(recall_->get(), 1);
}

void ConnectionLender::close() {
  const LockGuard lock(mutex_);
  recall_ = std::make_shared<UniqueFd>();
}

bool ConnectionLender::try_send(const protocol::CallView& call, CallAnswer& answer) {
  if (home_.left()) return false;
  const LockGuard lock(mutex_);
  // The call must not overtake a command for which the loop has yet to wake up.
  if (link_ == nullptr || awaited_ != nullptr || loop_.commands.size() != 0) return false;
  const void* const state = answer->set_reader(shared_from_this());
  const auto frame = state != nullptr ? link_->send(boot_now(), call, answer) : std::string_view();
  if (frame.empty()) return false;
  awaited_ = state;
  is_free_.store(false, std::memory_order_relaxed);
  transport_->send(link_->link(), frame);  // the session resends a frame that the socket refuses
  return true;
}

void ConnectionLender::read(const void* state) {
  if (home_.left()) return;
  UniqueLock lock(mutex_);
  if (awaited_ != state || has_reader_.load()) return;
  has_reader_.store(true);
  const auto recall = recall_;
  std::array<pollfd, 2> sources{{{transport_->take_input(), POLLIN, 0}, {recall->get(), POLLIN, 0}}};
  do {
    lock.unlock();
    ::poll(sources.data(), sources.size(), -1);
    lock.lock();
  } while (link_ != nullptr && read_frames());
  if (eventfd_t count = 0; link_ == nullptr)
    ::eventfd_read(recall->get(), &count);
  else
    transport_->return_input();
  has_reader_.store(false);
}

/// True: nothing has arrived.
bool ConnectionLender::read_frames() {
  constexpr int kAnswerAndNext = 2;  // the socket signals again only after it was found empty
  Frames frames(*link_, loop_);
  const bool needs_loop = transport_->read_input(frames, kAnswerAndNext) || !loop_.arrivals.empty();
  if (frames.answered()) {
    awaited_ = nullptr;
    is_free_.store(true, std::memory_order_relaxed);
  }
  if (needs_loop) transport_->wake();
  return !needs_loop && !frames.answered();
}

}  // namespace processhub::runtime
