#include "core/runtime/host_side/host_loop.hpp"

#include <chrono>
#include <map>
#include <memory>

#include "core/runtime/host_side/host_object.hpp"

namespace processhub::runtime {
namespace {

std::vector<host::TypeInfo> describe(const WorkerTypes& types) {
  std::vector<host::TypeInfo> all;
  for (const auto& name : types.names()) {
    const auto type = types.find(name);
    all.push_back({name, {}, type->save != nullptr, type->merge != nullptr, type->raw != nullptr});
    for (const auto& handler : type->handlers)
      all.back().handlers.push_back(
          {handler.name, handler.reads, handler.is_coroutine, handler.exclusive, handler.answers_later});
  }
  return all;
}

class HostLoop {
 public:
  HostLoop(const WorkerTypes& types, HostFacilities& host) : types_(types), host_(host) {}

  /// Returns when the node is gone, and the objects are destroyed.
  void run() {
    try {
      for (;;) take(host_.node.read());
    } catch (const host::Broken&) {
      for (const auto& [number, object] : objects_) object->destroy();
    }
  }

 private:
  void take(std::string_view bytes) {
    frame_ = bytes;  // a result would overwrite the socket's buffer
    host::Frame frame(frame_);
    if (frame.kind() == "trace") return static_cast<void>(trace_ = frame.trace());
    const auto step = frame.number();
    const auto number = frame.number();
    const TraceScope scope(trace_);
    if (frame.kind() == "create")
      create(step, number, frame);
    else if (const auto object = objects_.at(number); frame.kind() == "messages")
      handle(step, *object, frame.next<std::vector<host::Message>>());
    else if (frame.kind() != "destroy")
      run_step(step, *object, [&] { return object->run(frame), false; });
    else
      run_step(step, *object, [&] { return objects_.erase(number), object->destroy(), false; });
    trace_ = {};
    if (constexpr std::size_t kKept = 1U << 20; frame_.capacity() > kKept) Bytes().swap(frame_);
  }

  void create(std::uint64_t step, std::uint64_t number, host::Frame& frame) {
    const auto object = std::make_shared<HostObject>(host_, number, std::string(frame.text()));
    const auto name = frame.text();
    const Bytes args(frame.text());
    run_step(step, *object, [&] {
      auto type = types_.find(name);
      if (!type)
        throw std::runtime_error("worker type '" + std::string(name) +
                                 "' is not among those given to run_if_host()");
      object->construct(std::move(type), args, frame.flag());
      object->is_durable = frame.flag();
      objects_.emplace(number, object);
      return false;
    });
  }

  /// The node checks its gates and its other workers only between two lists.
  void handle(std::uint64_t step, HostObject& object, const std::vector<host::Message>& messages) {
    constexpr std::chrono::milliseconds kLongest{1};
    const auto until = messages.size() > 1 ? host_.platform.steady_now() + kLongest : SteadyTime::max();
    for (const auto& message : messages) {
      const auto number = step++;
      const bool goes_on = run_step(number, object, [&] {
        object.handle(number, message);
        return object.is_ending() || (&message != &messages.back() && host_.platform.steady_now() > until);
      });
      if (!goes_on) return;
    }
  }

  /// `code` returns whether the rest of a list is skipped. False: it is, or the code has thrown.
  template <class Code>
  bool run_step(std::uint64_t step, HostObject& object, Code code) {
    host_.platform.begin_step(step);
    const BlamedObject blamed(host_.platform, object.object());
    host_.node.begin_step(trace_);
    hosted_turn = &object;
    running_code.handler = 0;
    bool skips_rest = true;
    try {
      skips_rest = code();
      object.end_step(skips_rest);
    } catch (const std::exception& e) {
      host_.node.write("threw", std::string_view(e.what()));
    } catch (...) {
      host_.node.write("threw", std::string_view("an exception that is not a std::exception"));
    }
    hosted_turn = nullptr;
    host_.node.end_step();
    return !skips_rest;
  }

  const WorkerTypes& types_;
  HostFacilities& host_;
  std::map<std::uint64_t, std::shared_ptr<HostObject>> objects_{};
  Bytes frame_{};
  Trace trace_{};  ///< of the next step
};

}  // namespace

void run_host(const WorkerTypes& types, NodeConnection& node, HostPlatform& platform,
              const std::function<void()>& exit) {
  node.write("hello", host::kVersion, describe(types), platform.code_files());
  try {
    host::Frame welcome(node.read());
    HostFacilities host(node, platform, welcome);
    platform.open_blocking_pool(host.blocking_threads);
    HostLoop loop(types, host);
    loop.run();
    exit();
  } catch (const host::Broken&) {
    exit();  // the node has only asked for the types
  }
}

}  // namespace processhub::runtime
