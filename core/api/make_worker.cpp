#include "core/api/make_worker.hpp"

#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

namespace processhub {
namespace {

class StateKeeper final : public Worker {
 public:
  static void refuse(Worker&, Delivery& delivery) {
    detail::refuse(delivery,
                   {ErrorCode::no_such_message,
                    "the child waits: its state cannot be read on this node, and is kept for one that "
                    "can (zmq-monitor explain)"});
  }
  Bytes state{};
};

}  // namespace

std::shared_ptr<const WorkerClass> state_keeper() {
  static const auto keeper = [] {
    WorkerClass c;
    c.raw = &StateKeeper::refuse;
    c.make = [](const Bytes&) { return std::make_unique<StateKeeper>(); };
    c.save = [](Worker& w) { return static_cast<StateKeeper&>(w).state; };
    c.load = [](Worker& w, std::string_view s) { static_cast<StateKeeper&>(w).state = s; };
    return std::make_shared<const WorkerClass>(std::move(c));
  }();
  return keeper;
}

std::unique_ptr<Worker> make_worker(const ChildSpec& spec, const WorkerClass* worker_class, NodeId node) {
  if (worker_class == nullptr) {
    throw std::runtime_error("worker type '" + spec.type + "' is not registered on node " +
                             std::string(node.name()));
  }
  if ((spec.passivate_after || spec.durable) && !worker_class->save) {
    const std::string what = spec.passivate_after ? "passivate_after" : "a durable child";
    throw std::runtime_error(what + " needs a state, and worker type '" + spec.type +
                             "' has neither state() nor save_state() and load_state()");
  }
  auto worker = worker_class->make(spec.args.bytes());
  if (!worker) throw std::runtime_error("the factory of worker type '" + spec.type + "' made nothing");
  return worker;
}

}  // namespace processhub
