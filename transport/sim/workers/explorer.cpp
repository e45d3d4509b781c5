#include "transport/sim/workers/explorer.hpp"

#include <stdexcept>

#include "processhub/table.hpp"
#include "transport/sim/workers/test_workers.hpp"

namespace processhub::sim {

// GCC warns of coroutine handlers in an anonymous namespace.
namespace explorer {

using namespace std::chrono_literals;

struct Explore {
  std::string action{};
  std::string peer{};
  std::uint64_t number = 0;
  PROCESSHUB_FIELDS(action, peer, number)
};
struct Transact {
  bool commits = false;
  std::uint64_t number = 0;
  PROCESSHUB_FIELDS(commits, number)
};
struct Postcard {
  PROCESSHUB_FIELDS()
};
/// Begins as Entries does.
struct ExplorerState {
  std::vector<std::uint64_t> numbers{};
  processhub::Table<std::uint64_t, std::string> postcards{};
  PROCESSHUB_FIELDS(numbers, postcards)
};

class Explorer final : public Worker {
 public:
  static void handlers(Handlers<Explorer>& h) {
    h.on<&Explorer::explore>().on<&Explorer::transact>(transactional).on<&Explorer::keep>();
    h.on_raw<&Explorer::answer_probe>();
  }
  ExplorerState& state() { return state_; }
  void on_start(StartReason /*reason*/) override { ctx().subscribe("postcards"); }
  bool may_move() const override { return true; }

 private:
  /// Takes the "book" of a ledger and the "add" of a counter, which the checkers send to any child.
  Result<Bytes> answer_probe(std::string_view message, std::string_view body) {
    if (message == "book") state_.numbers.push_back(leading_number(body.substr(1)));
    return std::to_string(state_.numbers.size());
  }
  void keep(const Postcard& /*card*/) {
    state_.postcards.put(state_.numbers.size() % 4, ctx().topic() != nullptr ? "published" : "direct");
  }

  /// A transaction that fails books its number twice, so that the checker notices if it is not undone.
  Task<Result<void>> transact(const Transact& m) {
    state_.numbers.insert(state_.numbers.end(), m.commits ? 1 : 2, m.number);
    (void)co_await ctx().blocking([] {});
    if (!m.commits) co_return Error{ErrorCode::refused, "asked to roll back"};
    co_return Result<void>();
  }

  Task<> explore(const Explore& m) {
    state_.numbers.push_back(m.number);
    if (m.action == "call") (void)co_await ctx().call<void>(m.peer, Postcard{}, 500ms);
    if (m.action == "sleep") co_await ctx().sleep(30ms);
    if (m.action == "blocking") (void)co_await ctx().blocking([] {});
    if (m.action == "saved") co_await ctx().saved();
    if (m.action == "throw") throw std::runtime_error("asked to fail");
    if (m.action == "finish") ctx().finish();
    if (m.action == "watch") co_await watch(m.peer);
    if (m.action == "query") query(m.peer);
    if (m.action == "request") request();
    if (m.action == "cast") cast(m.peer);
    if (m.action == "send" || m.action == "remind") store_message(m);
  }

  Task<> watch(const std::string& peer) {
    const auto timer = ctx().every(20ms, [this] { keep({}); });
    const auto monitor = ctx().monitor(peer, [this](const ChildNews&) { keep({}); });
    ctx().unsubscribe("postcards");
    co_await ctx().sleep(50ms);
    ctx().subscribe("postcards");
    ctx().unmonitor(monitor);
    ctx().cancel(timer);
  }
  void query(const std::string& peer) {
    ctx().generation();
    ctx().lookup(peer);
    ctx().list(Scope::local);
    ctx().by_tag("explorers");
    ctx().children();
    ctx().nodes();
    ctx().status();
  }
  /// The checkers know only the starts and stops of users, so these requests change no child.
  void request() {
    ctx().dispatch("news", "hello");
    (void)ctx().restart_child("nobody");
    (void)ctx().stop_child("nobody");
  }
  void cast(const std::string& peer) {
    ctx().broadcast("explorers", Postcard{});
    ctx().publish("postcards", Postcard{});
    ctx().cast(peer, Postcard{}, To::any);
    const TraceScope traced(
        processhub::Trace::parse("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01").value());
    ctx().cast(peer, Postcard{});
  }
  void store_message(const Explore& m) try {
    if (m.action == "send") return ctx().send(m.peer, Postcard{});
    ctx().forget_reminder("soon");
    ctx().remind("soon", ctx().now() + 100ms, Postcard{});
  } catch (const std::exception&) {  // the cluster has no store, or this child is not durable
  }

  ExplorerState state_{};
};

}  // namespace explorer

const WorkerClass& explorer_class() {
  static const auto type = WorkerTypes().add<explorer::Explorer>("explorer").find("explorer");
  return *type;
}

const std::vector<std::string>& explorer_actions() {
  static const std::vector<std::string> all{"call",   "sleep",  "blocking", "saved",     "throw",
                                            "finish", "watch",  "query",    "request",   "cast",
                                            "send",   "remind", "commit",   "roll_back", "malformed"};
  return all;
}

ExplorerMessage explorer_message(const std::string& action, const std::string& peer, std::uint64_t number) {
  using explorer::Explore;
  using explorer::Transact;
  if (action == "malformed") return {std::string(message_name<Explore>()), encode(peer)};
  if (action == "commit" || action == "roll_back")
    return {std::string(message_name<Transact>()), encode(Transact{action == "commit", number})};
  return {std::string(message_name<Explore>()), encode(Explore{action, peer, number})};
}

}  // namespace processhub::sim
