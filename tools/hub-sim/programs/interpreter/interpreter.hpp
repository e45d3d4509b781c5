// Interpreter: the one worker class of generated programs. Its hooks, handlers and callbacks run the scripts
// of the program through the public API, and record what they do. interpreter.cpp has the ways into a script,
// and steps.cpp what its steps do.
#pragma once

#include <coroutine>

#include "tools/hub-sim/programs/model/recorder.hpp"

namespace processhub::programs {

struct Contents {
  std::vector<Number> segments{};
  std::set<Number> table{};
  PROCESSHUB_FIELDS(segments, table)
};
struct ReadContents {
  PROCESSHUB_FIELDS()
};
struct SegmentCount {
  std::size_t segments = 0;
  PROCESSHUB_FIELDS(segments)
};

/// One type for each worker of the program. The old version of a class lacks some fields.
WorkerTypes types_of(Recorder& recorder, bool is_old = false);

class Interpreter : public Worker {
 public:
  Interpreter(Recorder& recorder, int worker, Number child)
      : recorder_(recorder), worker_(worker), child_(child) {}
  ~Interpreter() override;

  void on_start(StartReason reason) override;
  void on_stop(StopReason reason) override;
  void on_role(Role role) override;

  // -- a handler of each form
  Result<Receipt> direct(Order order);
  Receipt sure(Order order) { return direct(order).value(); }
  Result<Receipt> read(Order order) const { return self_.direct(order); }
  Task<Result<Receipt>> task(Order order);
  Task<Result<Receipt>> const_task(Order order) const { return self_.task(order); }
  void reply(Order order, Reply<Receipt> to);
  Result<Bytes> raw(std::string_view name, std::string_view body);
  void on_answer(const SendAnswer& answer);
  void on_missed(const Missed& loss);
  Contents contents(ReadContents /*request*/) const { return {self_.segments(), table()}; }
  SegmentCount view() const { return {self_.segments().size()}; }

 protected:
  // -- the state, whose type depends on the program
  virtual std::vector<Number>& segments() = 0;
  virtual std::set<Number> table() const = 0;
  virtual void put(Number action) = 0;
  /// The segments that the new version has written; null in the old one.
  virtual std::vector<Number>* marks() = 0;
  /// By key. An entry that the new version has added has its key as its mark.
  virtual std::map<Number, Number> marks_of_entries() const = 0;
  /// An omitted member that counts the segments; null if the state has none.
  virtual std::size_t* derived_count() { return nullptr; }
  /// Makes the state exceed max_state. False: it has no field for that.
  virtual bool inflate() = 0;
  bool is_busy() const { return ctx().now() < busy_until_; }

 private:
  /// An Asked of any type.
  struct OpenRequest {
    std::function<Task<>()> await{};
    std::function<void(std::function<void()>)> then{};
  };
  /// The place of a run in its script.
  struct Cursor {
    Run& run;
    bool writes = true;
    std::size_t next = 0;
    const Segment* segment = nullptr;  ///< null: it has done nothing since its last suspension
    Ending ending = Ending::returned;
    std::vector<OpenRequest> open{};
  };
  using CursorPtr = std::shared_ptr<Cursor>;

  CursorPtr begin_run(const Step& script, Number cause, bool is_handler);
  CursorPtr begin_handler(Order order);
  const Segment& segment_of(Cursor& cursor);
  const Step* advance(Cursor& cursor);
  Result<Receipt> end_run(Cursor& cursor);
  Result<Receipt> run_at_once(const CursorPtr& cursor);
  Task<Result<Receipt>> run_as_coroutine(CursorPtr cursor);
  void run_with_callbacks(const CursorPtr& cursor, const Reply<Receipt>& to);
  void check_new_fields();
  void run_hook(std::string_view name);
  Task<> wait(Cursor& cursor, const Step& step);
  void open_gate();

  bool fits(const Cursor& cursor, const Step& step) const;
  void perform(Cursor& cursor, const Step& step);
  void send_message(Cursor& cursor, Action& action);
  void manage_child(Cursor& cursor, Action& action);
  void ask_hub(Cursor& cursor, Action& action);
  void set_callback(Action& action);
  void change_self(Action& action);
  void check_context();
  template <class T>
  void expect(Cursor& cursor, Action& action, Asked<T> asked);

  Interpreter& self_ = *this;  ///< for const handlers, which record too
  Recorder& recorder_;
  const int worker_;
  const Number child_;
  Object* object_ = nullptr;
  std::vector<std::coroutine_handle<>> at_gate_{};
  std::vector<std::pair<TimerId, Action*>> timers_{};
  std::vector<std::pair<MonitorId, Action*>> monitors_{};
  std::chrono::system_clock::time_point busy_until_{};
};

}  // namespace processhub::programs
