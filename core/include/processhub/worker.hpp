// The user's side of a child: derive from Worker, declare handlers once per class, register the class in
// WorkerTypes.
#pragma once

#include <concepts>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <typeinfo>
#include <utility>
#include <vector>

#include "processhub/detail/state_access.hpp"
#include "processhub/entity.hpp"
#include "processhub/handlers.hpp"
#include "processhub/worker_context.hpp"

namespace processhub {

/// What the runtime knows of a worker class. Immutable after registration.
struct WorkerClass {
  std::string type{};
  std::vector<HandlerEntry> handlers{};  ///< sorted by name
  HandlerFn raw = nullptr;
  std::function<std::unique_ptr<Worker>(const Bytes& args)> make{};  ///< throws when the args do not fit
  std::function<Bytes(Worker&)> save{};                              ///< empty function: no handover state
  std::function<void(Worker&, std::string_view)> load{};
  std::function<void(Worker&, std::string_view)> merge{};  ///< empty function: another instance's is dropped
  bool has_handlers = true;  ///< false: the class does not say which messages it takes
  std::function<Bytes(Worker&)>
      record{};  ///< like save, with the names of fields; empty function: save does it
  /// Whether `make` and `load` could read these bytes, without running the class's code. Empty function: not
  /// known.
  std::function<Result<void>(const Bytes& args)> check_args{};
  std::function<Result<void>(std::string_view state, detail::UnknownName)> check_state{};
  bool (*may_defer_moves)(const Worker&) = nullptr;  ///< it may override may_move; null: no
  std::optional<EntityOptions> entity{};             ///< it is an entity type
  bool has_table = false;                            ///< in its state
  bool needs_host = false;  ///< set by the hub: the class exists only in the host of host_command
  detail::ShapeOf state_shape = nullptr;  ///< null: not known
  /// Sets the state of a running worker back to what `record` has returned. Null: it cannot.
  void (*restore)(Worker&, std::string_view) = nullptr;
  ViewEntry view{};
  std::uint32_t workflow_version = 0;  ///< 0: it is no workflow
  std::chrono::milliseconds workflow_keep{};

  PROCESSHUB_API const HandlerEntry* find(std::string_view message) const;
};

namespace detail {
/// The target of WorkerClass::check_args. It also carries the shape, because the layout of WorkerClass is
/// part of the binary interface.
struct ArgsCheck {
  Result<void> (*check)(std::string_view) = nullptr;
  ShapeOf shape = nullptr;
  Result<void> operator()(const Bytes& args) const { return args.empty() ? Result<void>() : check(args); }
};

/// Members of a worker class that are looked for.
struct KnownMembers {
  static void handlers();
  static void state();
  static void save_state();
};
/// In both bases a name is ambiguous, also where the class keeps it private: a slip that would otherwise
/// leave it without any handler, or lose its state.
template <class W>
struct MembersProbe : W, KnownMembers {};
template <class W>
requires std::is_final_v<W>  // nothing can be derived from it to find out
struct MembersProbe<W> : KnownMembers {
};

/// The class whose table W::handlers() fills: W, or the base that W inherits that function from.
template <class Base>
Base* table_of(void (*handlers)(Handlers<Base>&));
template <class W>
struct HandlersOf {
  using Type = Handlers<W>;
};
template <class W>
requires(!requires(Handlers<W> & own) { W::handlers(own); }) &&
    std::derived_from<W,
                      std::remove_pointer_t<decltype(detail::table_of(&W::handlers))>> struct HandlersOf<W> {
  using Type = Handlers<std::remove_pointer_t<decltype(detail::table_of(&W::handlers))>>;
};

/// It is the override, or the handler of a message.
template <class Override, class W, auto Method>
concept IsCalled = std::is_convertible_v<decltype(Method), Override> ||
    std::is_class_v<typename SignatureOf<W, decltype(Method), Method>::Handler::Message>;

/// False if W hides a virtual function of Worker behind one with another signature. A private one is not
/// seen.
template <class W>
concept OverridesAsDeclared = (!requires { &W::on_start; } ||
                               IsCalled<void (W::*)(StartReason), W, &W::on_start>)&&(!requires {
  &W::on_stop;
} || IsCalled<void (W::*)(StopReason), W, &W::on_stop>)&&(!requires {
  &W::on_role;
} || IsCalled<void (W::*)(Role), W, &W::on_role>)&&(!requires { &W::may_move; } ||
                                                    IsCalled<bool (W::*)() const, W, &W::may_move>);

template <class W>
concept HasMutableState = std::is_lvalue_reference_v<decltype(std::declval<W&>().state())> &&
    !std::is_const_v<std::remove_reference_t<decltype(std::declval<W&>().state())>>;

/// The args of a class that takes none.
struct NoArgs {};

/// W::Args, or else the parameter of its factory.
template <class W, class Factory>
constexpr auto args_of() {
  if constexpr (requires { typename W::Args; }) {
    return std::type_identity<typename W::Args>();
  } else if constexpr (!std::is_invocable_v<const Factory&> &&
                       requires(Factory f) { std::function(std::move(f)); }) {
    return []<class R, class First, class... More>(std::function<R(First, More...)>*) {
      return std::type_identity<std::remove_cvref_t<First>>();
    }(static_cast<decltype(std::function(std::declval<Factory>()))*>(nullptr));
  } else {
    return std::type_identity<NoArgs>();
  }
}

/// The factory of a class that has none.
template <class W>
struct Construct {
  std::unique_ptr<W> operator()() const requires(!requires { typename W::Args; }) {
    constexpr bool can = std::is_default_constructible_v<W>;
    static_assert(can,
                  "a worker class has no public default constructor: add `using Args = ...;` for the child's "
                  "args, or register a factory, types.add<W>(name, [] { return std::make_unique<W>(...); })");
    if constexpr (can) return std::make_unique<W>();
    return nullptr;
  }
  template <class Args>
  requires requires { typename W::Args; }
  std::unique_ptr<W> operator()(Args args) const {
    constexpr bool can = std::is_constructible_v<W, Args>;
    static_assert(
        can,
        "a worker class with `using Args` has no public constructor that takes only them: add one, or "
        "register a factory, types.add<W>(name, [](const Args& args) { return ...; })");
    if constexpr (can) return std::make_unique<W>(std::move(args));
    return nullptr;
  }
};

/// A factory may also return an object of a class that is derived from W.
template <class W>
bool may_override_may_move([[maybe_unused]] const Worker& worker) {
  constexpr bool inherits = requires {
    requires std::is_same_v<decltype(&W::may_move), decltype(&Worker::may_move)>;
  };
#ifdef __cpp_rtti
  return !inherits || typeid(worker) != typeid(W);
#else
  return !inherits;
#endif
}

template <class Factory, class W, class... Args>
inline constexpr bool kMakes = std::is_invocable_r_v<std::unique_ptr<W>, const Factory&, Args...>;
}  // namespace detail

/// The worker classes of a program, by the name used in ChildSpec::type. Build it, then hand it to
/// Hub::start.
class PROCESSHUB_API WorkerTypes {
 public:
  /// Workers are constructed from their `Args` if the class declares that type, else without arguments.
  template <class W>
  WorkerTypes& add(std::string type) PROCESSHUB_LIFETIMEBOUND {
    return add<W>(std::move(type), detail::Construct<W>());
  }
  /// Workers come from `factory()` or `factory(const Args&)`, which returns a std::unique_ptr<W>. It is
  /// called for each activation, on several threads at once. What it refers to must outlive the hub.
  template <class W, class Factory>
  WorkerTypes& add(std::string type, Factory factory) PROCESSHUB_LIFETIMEBOUND {
    return add(class_of<W>(std::move(type), std::move(factory)));
  }
  /// An entity type: a message to "TYPE/KEY" activates a worker of this class, which nobody has to start.
  template <class W>
  WorkerTypes& entity(std::string type, EntityOptions options = {}) {
    return entity<W>(std::move(type), options, detail::Construct<W>());
  }
  /// The same with a factory, as for add().
  template <class W, class Factory>
  WorkerTypes& entity(std::string type, EntityOptions options, Factory factory) PROCESSHUB_LIFETIMEBOUND {
    auto c = class_of<W>(std::move(type), std::move(factory));
    c.entity = options;
    return add(std::move(c));
  }
  template <class W, class Factory>
  requires(!std::is_convertible_v<Factory, EntityOptions>)
      WorkerTypes& entity(std::string type, Factory factory) PROCESSHUB_LIFETIMEBOUND {
    return entity<W>(std::move(type), EntityOptions(), std::move(factory));
  }
  /// A workflow type: W has `Flow<Output> run(Steps&, Input)`, and may receive these signals. Both functions
  /// need <processhub/workflow.hpp>.
  template <class W, class... Signals>
  WorkerTypes& workflow(std::string type, WorkflowOptions options = {}) PROCESSHUB_LIFETIMEBOUND;
  /// `factory()` returns a W or a std::unique_ptr<W>. It is called for each replay, on several threads at
  /// once.
  template <class W, class... Signals, class Factory>
  WorkerTypes& workflow(std::string type, WorkflowOptions options, Factory factory) PROCESSHUB_LIFETIMEBOUND;
  /// Registers a class built by hand. A repeated type name or two handlers of one name make `error()`
  /// non-empty.
  WorkerTypes& add(WorkerClass worker_class) PROCESSHUB_LIFETIMEBOUND;

  std::shared_ptr<const WorkerClass> find(std::string_view type) const;
  std::vector<std::string> names() const;
  /// The first registration mistake; Hub::start refuses with it.
  const std::string& error() const PROCESSHUB_LIFETIMEBOUND { return error_; }
  /// What works, and is often not meant: one line each. Hub::start logs them.
  std::vector<std::string> doubts() const;

 private:
  template <class W, class Factory>
  static WorkerClass class_of(std::string type, Factory factory) {
    constexpr bool is_worker = std::derived_from<W, Worker>;
    static_assert(is_worker, "a worker class derives from processhub::Worker");
    WorkerClass c;
    if constexpr (is_worker) {
      static_assert(detail::OverridesAsDeclared<W>,
                    "a function of this worker is never called, because it overrides nothing: write "
                    "on_start(StartReason), on_stop(StopReason), on_role(Role) or may_move() const");
      typename detail::HandlersOf<W>::Type handlers;
      constexpr bool callable = requires { W::handlers(handlers); };
      static_assert(
          callable || requires { &detail::MembersProbe<W>::handlers; },
          "handlers() of a worker class must be public: static void handlers(processhub::Handlers<Class>&)");
      if constexpr (callable) W::handlers(handlers);
      c.type = std::move(type);
      c.handlers = std::move(handlers.entries);
      c.has_handlers = callable;
      c.raw = handlers.raw();
      c.view = handlers.view_;
      c.may_defer_moves = &detail::may_override_may_move<W>;
      set_factory<W>(c, std::move(factory));
      set_state<W>(c);
    }
    return c;
  }
  /// Slips that would otherwise lose the state with the first move.
  template <class W>
  static constexpr void check_state() {
    constexpr bool saves = requires(W & w) { w.save_state(); };
    constexpr bool loads = requires { &W::load_state; };
    constexpr bool both = requires(W & w, std::string_view s) {
      Bytes(w.save_state());
      w.load_state(s);
    };
    static_assert(both || (!saves && !loads),
                  "a state of your own encoding needs both: processhub::Bytes save_state() and void "
                  "load_state(std::string_view)");
    constexpr bool shows = requires(W & w) { w.state(); };
    using Members = detail::MembersProbe<W>;
    constexpr bool hides_state = !shows && !requires { &W::state; }
    &&!requires { &Members::state; };
    constexpr bool hides_saving = !saves && !requires { &Members::save_state; };
    static_assert(both || (!hides_state && !hides_saving),
                  "state() and save_state() of a worker class must be public, or its state is lost when it "
                  "moves; a member that is something else needs another name");
    static_assert(both || !shows || detail::HasMutableState<W>,
                  "state() must return a reference that is not const, because a state is loaded through it: "
                  "`State& state() { return state_; }`; a member that is something else needs another name");
    if constexpr (!both && shows && requires { &W::merge_state; }) {
      constexpr bool merges = requires(W & w, const std::decay_t<decltype(w.state())>& other) {
        w.merge_state(other);
      };
      static_assert(merges, "merge_state() takes what state() returns: void merge_state(const State&)");
    }
  }
  template <class W>
  static void set_state(WorkerClass& c) {
    check_state<W>();
    if constexpr (requires(W & w, std::string_view s) {
                    Bytes(w.save_state());
                    w.load_state(s);
                  }) {
      c.save = [](Worker& w) { return Bytes(static_cast<W&>(w).save_state()); };
      c.load = [](Worker& w, std::string_view s) { static_cast<W&>(w).load_state(s); };
      if constexpr (requires(W & w, std::string_view s) { w.merge_state(s); })
        c.merge = [](Worker& w, std::string_view s) { static_cast<W&>(w).merge_state(s); };
    } else if constexpr (detail::HasMutableState<W>) {
      using State = std::decay_t<decltype(std::declval<W&>().state())>;
      c.has_table = detail::contains_table<State>();
      c.state_shape = &detail::shape_of<State>;
      using Typed = detail::TypedState<W, State>;
      c.save = &Typed::save;
      c.record = &Typed::record;
      c.load = &Typed::load;
      c.check_state = &Typed::check;
      if constexpr (!detail::borrows_bytes<State, false>()) c.restore = &Typed::restore;
      if (std::set<std::string_view> seen; detail::omits_members<State>(seen))
        c.restore = [](Worker&, std::string_view) {
          throw std::runtime_error("only on_start can rebuild omitted members");
        };
      if constexpr (requires(W & w, const State& other) { w.merge_state(other); }) c.merge = &Typed::merge;
    }
  }
  template <class Args>
  static Args read_args(std::string_view bytes) {
    if constexpr (requires { Args{}; })
      if (bytes.empty()) return Args{};
    auto args = processhub::decode<Args>(bytes);
    if (!args.ok()) throw std::invalid_argument("args: " + args.error().message);
    return std::move(*args);
  }
  template <class W, class Factory>
  static void set_factory(WorkerClass& c, Factory factory) {
    using Args = typename decltype(detail::args_of<W, Factory>())::type;
    constexpr bool takes_args = !std::is_same_v<Args, detail::NoArgs> && detail::kMakes<Factory, W, Args>;
    static_assert(takes_args || detail::kMakes<Factory, W>,
                  "a factory takes nothing or const Args&, returns std::unique_ptr<W>, and is not mutable");
    auto shared = std::make_shared<const Factory>(std::move(factory));  // it may be impossible to copy
    if constexpr (takes_args) {
      c.make = [shared](const Bytes& args) -> std::unique_ptr<W> {
        if constexpr (detail::HasViews<Args>) {
          detail::KeptBytes kept(args);
          std::unique_ptr<W> worker = (*shared)(read_args<Args>(kept.view()));
          if (worker) static_cast<Worker&>(*worker).args_ = std::move(kept);
          return worker;
        } else {
          return (*shared)(read_args<Args>(args));
        }
      };
      c.check_args = detail::ArgsCheck{&detail::check_as<Args>, &detail::shape_of<Args>};
    } else if constexpr (detail::kMakes<Factory, W>) {
      c.make = [shared](const Bytes&) -> std::unique_ptr<W> { return (*shared)(); };
    }
  }
  std::map<std::string, std::shared_ptr<const WorkerClass>, std::less<>> classes_{};
  std::string error_{};
};

}  // namespace processhub
