#include "transport/assembly/long_calls.hpp"

#include <iterator>
#include <optional>
#include <utility>

#include "core/api/outcomes.hpp"
#include "core/api/requests.hpp"
#include "processhub/time.hpp"
#include "transport/assembly/part_order.hpp"

namespace processhub::assembly {
namespace {

/// Large, because a node refuses a wrong spec together with its own part only.
constexpr std::size_t kChildrenOfAPart = 100'000;

template <class T>
class LongCall : public detail::FutureState<T>,
                 public detail::CallSink,
                 public std::enable_shared_from_this<LongCall<T>> {
 public:
  explicit LongCall(AskPart ask) : ask_(std::move(ask)) {}

  Future<T> begin() {
    ask_next();
    return Future<T>(this->shared_from_this());
  }
  bool finish(Result<Bytes>& answer, bool may_run_callbacks) final {
    if (!whole_) whole_ = take(answer);
    if (!whole_)
      ask_next();
    else if (may_run_callbacks)
      this->complete(std::move(*whole_));
    else
      return this->complete_quietly(*whole_);
    return true;
  }

 protected:
  void use(AskPart ask) { ask_ = std::move(ask); }
  void ask(Bytes&& arguments, std::chrono::milliseconds timeout) {
    ask_(std::move(arguments), timeout, this->shared_from_this());
  }

 private:
  virtual void ask_next() = 0;
  /// Nothing: there is more to ask for.
  virtual std::optional<Result<T>> take(const Result<Bytes>& answer) = 0;

  AskPart ask_;
  std::optional<Result<T>> whole_{};
};

class ListCall final : public LongCall<std::vector<ChildInfo>> {
 public:
  ListCall(AskPart ask, Json arguments, std::chrono::milliseconds timeout)
      : LongCall(std::move(ask)),
        order_(std::move(arguments)),
        deadline_(std::chrono::steady_clock::now() + in_range(timeout)) {}

 private:
  void ask_next() override {
    ask(bytes_of(order_.next()),
        std::chrono::ceil<std::chrono::milliseconds>(deadline_ - std::chrono::steady_clock::now()));
  }
  std::optional<Result<std::vector<ChildInfo>>> take(const Result<Bytes>& answer) override {
    if (!answer) return answer.error();
    auto page = read_children(*answer);
    if (!page && order_.ask_otherwise(page.error().code)) return std::nullopt;
    if (!page) return page.error();
    const bool more = !page->empty() && order_.go_on(page->size(), page->back().spec.id);
    for (auto& child : *page)
      if (!order_.had(child.spec.id)) children_.push_back(std::move(child));
    if (more) return std::nullopt;
    return std::move(children_);
  }

  PageOrder order_;
  const std::chrono::steady_clock::time_point deadline_;
  std::vector<ChildInfo> children_{};
};

class StartCall final : public LongCall<StartResult> {
 public:
  StartCall(AskPart ask, Json arguments, std::vector<ChildSpec> specs, bool needs_all)
      : LongCall(std::move(ask)),
        needs_all_(needs_all),
        specs_(std::move(specs)),
        order_(
            std::move(arguments), [this] { return next_spec(); }, kChildrenOfAPart) {}

 private:
  std::optional<Json> next_spec() {
    if (taken_ == specs_.size()) return std::nullopt;
    return std::move(*json_of_spec(specs_[taken_++]));
  }
  void ask_next() override { ask(order_.next(), order_.time_left()); }
  std::optional<Result<StartResult>> take(const Result<Bytes>& answer) override {
    auto part = answer ? read_start(*answer) : answer.error();
    auto& children = all_.children;
    if (part.has_report()) {
      all_.rolled_back = part->rolled_back;
      std::move(part->children.begin(), part->children.end(), std::back_inserter(children));
      if (order_.go_on({})) return std::nullopt;
    } else {
      if (children.empty()) return part;
      // As that of the whole the error would deny what has started.
      while (children.size() < specs_.size())
        children.push_back({specs_[children.size()].id, {}, part.error()});
    }
    specs_ = std::vector<ChildSpec>();  // the future may be kept
    update_status(all_);
    if (needs_all_) return all_or_error(std::move(all_));
    return std::move(all_);
  }

  const bool needs_all_;
  std::vector<ChildSpec> specs_;
  std::size_t taken_ = 0;
  PartOrder order_;
  StartResult all_{};
};

class StopCall final : public LongCall<StopResult> {
 public:
  StopCall(AskPart ask, AskPart ask_to_stop, Json arguments)
      : LongCall(std::move(ask)),
        ask_to_stop_(std::move(ask_to_stop)),
        order_(std::move(arguments), nullptr, kChildrenOfAPart) {}

 private:
  void ask_next() override { ask(order_.next(), order_.time_left()); }
  std::optional<Result<StopResult>> take(const Result<Bytes>& answer) override {
    auto part = answer ? read_stop(*answer) : answer.error();
    if (answer && !part && lacks_erase(part.error().message)) return use(ask_to_stop_), std::nullopt;
    if (!part && all_.children.empty()) return part.error();
    if (!part)
      return Error{ErrorCode::unknown, "the stop was interrupted after " +
                                           std::to_string(all_.children.size()) +
                                           " children: " + part.error().message};
    auto& stopped = part->result.children;
    std::move(stopped.begin(), stopped.end(), std::back_inserter(all_.children));
    if (order_.go_on(part->after)) return std::nullopt;
    update_status(all_);
    return std::move(all_);
  }

  AskPart ask_to_stop_;  ///< ROLLS_WITH_0_5
  PartOrder order_;
  StopResult all_{};
};

Result<void> check_all(const std::vector<ChildSpec>& specs) {
  if (auto good = request::check_specs(specs); !good) return good;
  for (const auto& spec : specs) {
    if (spec.args.empty()) continue;
    if (const auto json = json_of_spec(spec); !json) return json.error();
  }
  return {};
}

}  // namespace

Future<std::vector<ChildInfo>> list_in_pages(AskPart ask, Json arguments, std::chrono::milliseconds timeout) {
  return std::make_shared<ListCall>(std::move(ask), std::move(arguments), timeout)->begin();
}

Future<StartResult> start_in_parts(AskPart ask, Json arguments, std::vector<ChildSpec> specs,
                                   bool needs_all) {
  if (const auto good = check_all(specs); !good) return Future<StartResult>(good.error());
  return std::make_shared<StartCall>(std::move(ask), std::move(arguments), std::move(specs), needs_all)
      ->begin();
}

Future<StopResult> stop_in_parts(AskPart ask, AskPart ask_to_stop, Json arguments) {
  return std::make_shared<StopCall>(std::move(ask), std::move(ask_to_stop), std::move(arguments))->begin();
}

}  // namespace processhub::assembly
