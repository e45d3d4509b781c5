#include "core/node/open_answers.hpp"

#include <sys/mman.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace processhub::runtime {

void OpenAnswers::end_on_pool(CallbackRunner& callbacks, const CallAnswer& call, Result<Bytes>&& result) {
  callbacks.post([call, result = std::move(result)]() mutable { call->finish(result, true); });
}

void OpenAnswers::end(CallbackRunner& callbacks, Answer answer, const Error& error) {
  struct Ender {
    CallbackRunner& callbacks;
    const Error& error;
    void operator()(std::monostate) const {}
    void operator()(Promise<StartResult>& p) const { end_promise<StartResult>(callbacks, p, error); }
    void operator()(Promise<StopResult>& p) const { end_promise<StopResult>(callbacks, p, error); }
    void operator()(Promise<void>& p) const { end_promise<void>(callbacks, p, error); }
    void operator()(Promise<std::uint64_t>& p) const { end_promise<std::uint64_t>(callbacks, p, error); }
    void operator()(CallAnswer& c) const { end_call(callbacks, c, error); }
  };
  std::visit(Ender{callbacks, error}, answer);
}

/// In pieces: while one call unmaps hundreds of MB, no heap of the process can grow, and the loop would wait.
void OpenAnswers::discard(protocol::effect::Discard asked) {
  callbacks_.post([asked = std::move(asked)]() mutable {
    constexpr std::size_t kPiece = 2U << 20;
    void* at = asked.specs.data();
    auto left = asked.specs.size() * sizeof(ChildSpec);
    asked.specs.clear();
    for (; std::align(kPiece, kPiece, at, left) != nullptr; left -= kPiece) {
      ::madvise(at, kPiece, MADV_DONTNEED);
      at = static_cast<char*>(at) + kPiece;
    }
  });
}

void OpenAnswers::end_all(const Error& error) {
  auto all = std::exchange(open_, {});
  auto tokens = all.tokens();
  std::sort(tokens.begin(), tokens.end());  // in the order of the requests
  for (const auto token : tokens) end(callbacks_, std::move(*all.find(token)), error);
}

}  // namespace processhub::runtime
