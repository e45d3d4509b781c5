#include "tools/hub-bench/floors/saved_by_hand.hpp"

#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "tools/hub-bench/measure/pipeline.hpp"

namespace processhub::hub_bench {
namespace {

struct Saved {
  std::string error{};
  PROCESSHUB_FIELDS(error)
};

class Unsaved {
 public:
  using Batch = std::vector<std::pair<std::string, Bytes>>;  ///< ids and states

  void add(const std::string& id, Bytes state) {
    std::unique_lock lock(mutex_);
    waiting_.emplace_back(id, std::move(state));
    if (waiting_.size() > 1) return;
    lock.unlock();
    any_.notify_one();
  }
  bool take(Batch& batch, const std::stop_token& stop) {
    std::unique_lock lock(mutex_);
    if (!any_.wait(lock, stop, [this] { return !waiting_.empty(); })) return false;
    batch.swap(waiting_);
    return true;
  }

 private:
  std::mutex mutex_{};
  std::condition_variable_any any_{};
  Batch waiting_{};
};

Unsaved& unsaved() {
  static Unsaved of_all;
  return of_all;
}

/// Has one call at a time.
class Clerk : public Worker {
 public:
  static void handlers(Handlers<Clerk>& h) { h.on<&Clerk::write>().on<&Clerk::saved>(); }

 private:
  void write(const EchoPool& m, Reply<Echoed> reply) {
    last_.text = m.text;
    reply_ = std::move(reply);
    unsaved().add(ctx().id(), encode_named(last_));
  }
  void saved(const Saved& m) {
    if (m.error.empty()) return (*reply_)(last_);
    reply_->fail({ErrorCode::system, m.error});
  }
  Echoed last_{};
  std::optional<Reply<Echoed>> reply_{};
};

/// Writes the floor's own records, which are as long as those of durable children.
Saved commit(PlainDatabase& database, std::size_t records, std::size_t record_size) try {
  database.rate(records, records, record_size);
  return {};
} catch (const std::runtime_error& e) {
  return {e.what()};
}

}  // namespace

double rate_by_hand(PlainDatabase& database, std::uint64_t count, std::uint64_t workers,
                    std::size_t record_size) {
  HubConfig config;
  config.log_level = "error";
  auto hub = Hub::start(config, WorkerTypes{}.add<Clerk>("clerk"));
  std::vector<ChildSpec> clerks(workers);
  for (std::size_t i = 0; i < clerks.size(); ++i) clerks[i] = {.id = book_id(false, i), .type = "clerk"};
  if (!hub || !hub->start_children(clerks).get()) throw std::runtime_error("the clerks do not start");
  const std::jthread writer([&](const std::stop_token& stop) {
    for (Unsaved::Batch batch; unsaved().take(batch, stop); batch.clear()) {
      const auto saved = commit(database, batch.size(), record_size);
      for (const auto& record : batch)
        if (!hub->cast(record.first, saved)) return;  // its call times out, which ends the run
    }
  });
  const EchoPool message{std::string(kTextSize, 't')};
  std::size_t next = 0;
  return pipeline(count, workers, [&] { return hub->call<Echoed>(clerks[next++ % workers].id, message); });
}

}  // namespace processhub::hub_bench
