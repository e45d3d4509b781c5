// The classes that give an Interpreter its state, and their registration.
#include "tools/hub-sim/programs/interpreter/guest.hpp"
#include "tools/hub-sim/programs/interpreter/interpreter.hpp"
#include "tools/hub-sim/programs/interpreter/workflows.hpp"

namespace processhub::programs {

namespace {

// The new version of a class marks what it writes, in fields that the old one lacks.
struct OldEntry {
  int writes = 0;
  PROCESSHUB_FIELDS(writes)
};
struct NewEntry {
  int writes = 0;
  Number mark = 0;
  PROCESSHUB_FIELDS(writes, mark)
};
struct OldTableState {
  std::vector<Number> segments{};
  Table<Number, OldEntry> table{};
  PROCESSHUB_FIELDS(segments, table)
};
struct TableState {
  std::vector<Number> segments{};
  Table<Number, NewEntry> table{};
  std::vector<Number> marks{};
  std::string padding{};
  PROCESSHUB_FIELDS(segments, table, marks, padding)
};
struct PlainState {
  std::vector<Number> segments{};
  std::set<Number> table{};
  std::vector<Number> marks{};
  std::string padding{};
  PROCESSHUB_FIELDS(segments, table, marks, padding)
};
struct OmittingState {
  std::vector<Number> segments{};
  std::set<Number> table{};
  std::size_t count = 0;
  PROCESSHUB_FIELDS(segments, table)
  PROCESSHUB_OMITTED(count)
};

template <auto Method, class W>
void add_form(Handlers<W>& h, const std::string& form) {
  const std::map<std::string, detail::HandlerMark> marks{{"", {}},
                                                         {"exclusive", exclusive},
                                                         {"transactional", transactional},
                                                         {"reentrant", reentrant},
                                                         {"inline", run_inline}};
  for (const auto& [name, mark] : marks)
    if (name != "inline" || form.empty())
      h.template on<Method>(mark).entries.back().name = handler_name(form, name);
}

template <class State>
class WithState : public Interpreter {
 public:
  using Interpreter::Interpreter;

  static void handlers(Handlers<WithState>& h) {
    add_form<&Interpreter::direct>(h, "");
    add_form<&Interpreter::sure>(h, "sure");
    add_form<&Interpreter::read>(h, "read");
    add_form<&Interpreter::task>(h, "task");
    add_form<&Interpreter::const_task>(h, "const_task");
    add_form<&Interpreter::reply>(h, "reply");
    h.template on_raw<&Interpreter::raw>().template on<&Interpreter::on_answer>();
    h.template on<&Interpreter::on_missed>();
    h.template on<&Interpreter::contents>().template view<&Interpreter::view>();
  }
  State& state() { return state_; }

 private:
  static constexpr bool kHasTable = std::is_same_v<State, TableState> || std::is_same_v<State, OldTableState>;

  std::vector<Number>& segments() override { return state_.segments; }
  std::set<Number> table() const override {
    if constexpr (kHasTable) {
      std::set<Number> keys;
      for (const auto& entry : state_.table) keys.insert(entry.first);
      return keys;
    } else {
      return state_.table;
    }
  }
  /// It also changes the first entry, which another version may have written.
  void put(Number action) override {
    if constexpr (kHasTable) {
      if (!state_.table.empty()) {
        auto first = *state_.table.begin();
        ++first.second.writes;
        state_.table.put(first.first, first.second);
      }
      if constexpr (std::is_same_v<State, TableState>)
        state_.table.put(action, {0, action});
      else
        state_.table.put(action, {});
    } else {
      state_.table.insert(action);
    }
  }
  std::vector<Number>* marks() override {
    if constexpr (requires { state_.marks; }) return &state_.marks;
    return nullptr;
  }
  std::map<Number, Number> marks_of_entries() const override {
    std::map<Number, Number> all;
    if constexpr (std::is_same_v<State, TableState>)
      for (const auto& [action, entry] : state_.table) all[action] = entry.mark;
    return all;
  }
  bool inflate() override {
    if constexpr (requires { state_.padding; }) return state_.padding.resize(kMaxState), true;
    return false;
  }
  std::size_t* derived_count() override {
    if constexpr (std::is_same_v<State, OmittingState>) return &state_.count;
    return nullptr;
  }

  State state_{};
};

template <class State>
struct DeferringMoves : WithState<State> {
  using WithState<State>::WithState;
  bool may_move() const override { return !this->is_busy(); }
};

template <class State>
WorkerClass class_with(Recorder& recorder, int worker) {
  const auto make = [&recorder, worker](const WorkerArgs& args) -> std::unique_ptr<WithState<State>> {
    if (recorder.workers[worker]->has("defers_moves"))
      return std::make_unique<DeferringMoves<State>>(recorder, worker, args.child);
    return std::make_unique<WithState<State>>(recorder, worker, args.child);
  };
  const auto name = recorder.type_of(worker);
  return *WorkerTypes().add<WithState<State>>(name, make).find(name);
}

bool uses_raw_handler(const Step& step) {
  return step.text("form") == "raw" || std::ranges::any_of(step.body, uses_raw_handler);
}

}  // namespace

WorkerTypes types_of(Recorder& recorder, bool is_old) {
  WorkerTypes types;
  for (int number = 0; number < std::ssize(recorder.workers); ++number) {
    const auto& worker = *recorder.workers[number];
    const auto make = worker.text("state") == "omitted" ? class_with<OmittingState>
                      : worker.text("state") == "table"
                          ? (is_old ? class_with<OldTableState> : class_with<TableState>)
                          : (is_old ? class_with<Contents> : class_with<PlainState>);
    auto type = make(recorder, number);
    if (!worker.has("view")) type.view = {};
    if (!uses_raw_handler(recorder.program.root)) type.raw = nullptr;
    if (worker.has("entity"))
      type.entity = {
          .durable = worker.has("durable"),
          .idle = std::chrono::milliseconds(worker.number("idle", 600'000)),
          .reentrant = worker.has("reentrant"),
          .executor = worker.text("executor") == "dedicated" ? Executor::dedicated : Executor::pooled,
          .hosted = worker.text("executor") == "process",
          .expire_after = recorder.expiry_of(number)};
    types.add(std::move(type));
  }
  add_workflows(types, recorder);
  if (recorder.program.root.part("crowd").is("crowd")) types.entity<Guest>("guest", {.durable = true});
  return types;
}

}  // namespace processhub::programs
