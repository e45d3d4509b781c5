#include "tools/hub-bench/floors/saved_by_hand.hpp"

#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "tools/hub-bench/nodes/pipeline.hpp"

namespace processhub::hub_bench {
namespace {

class GroupCommit {
 public:
  GroupCommit(PlainDatabase& database, std::size_t record_size)
      : database_(database), record_size_(record_size) {}

  void answer_when_saved(Reply<Echoed> reply, Echoed answer) {
    std::unique_lock lock(mutex_);
    waiting_.emplace_back(std::move(reply), std::move(answer));
    if (waiting_.size() > 1) return;
    lock.unlock();
    any_.notify_one();
  }

 private:
  using Batch = std::vector<std::pair<Reply<Echoed>, Echoed>>;

  bool take(Batch& batch, const std::stop_token& stop) {
    std::unique_lock lock(mutex_);
    if (!any_.wait(lock, stop, [this] { return !waiting_.empty(); })) return false;
    batch.swap(waiting_);
    return true;
  }
  void commit(const Batch& batch) try {
    database_.rate(batch.size(), batch.size(), record_size_);
    for (const auto& [reply, answer] : batch) reply(answer);
  } catch (const std::runtime_error& e) {
    for (const auto& call : batch) call.first.fail({ErrorCode::system, e.what()});
  }

  PlainDatabase& database_;
  const std::size_t record_size_;
  std::mutex mutex_{};
  std::condition_variable_any any_{};
  Batch waiting_{};
  std::jthread thread_{[this](const std::stop_token& stop) {
    for (Batch batch; take(batch, stop); batch.clear()) commit(batch);
  }};
};

GroupCommit* g_commits = nullptr;  // outlives the hub

class Clerk : public Worker {
 public:
  static void handlers(Handlers<Clerk>& h) { h.on<&Clerk::write>(); }

 private:
  void write(const EchoPool& m, Reply<Echoed> reply) {
    g_commits->answer_when_saved(std::move(reply), {m.text});
  }
};

}  // namespace

double rate_by_hand(PlainDatabase& database, std::uint64_t count, std::uint64_t workers,
                    std::size_t record_size) {
  const auto commits = std::make_unique<GroupCommit>(database, record_size);
  g_commits = commits.get();
  HubConfig config;
  config.log_level = "error";
  auto hub = Hub::start(config, WorkerTypes{}.add<Clerk>("clerk"));
  std::vector<ChildSpec> clerks(workers);
  for (std::size_t i = 0; i < clerks.size(); ++i) clerks[i] = {.id = book_id(false, i), .type = "clerk"};
  if (!hub || !hub->start_children(clerks).get()) throw std::runtime_error("the clerks do not start");
  const EchoPool message{std::string(kTextSize, 't')};
  std::size_t next = 0;
  return pipeline(count, workers, [&] { return hub->call<Echoed>(clerks[next++ % workers].id, message); });
}

}  // namespace processhub::hub_bench
