// Requests that are too large for one message: lists come in pages, starts and stops go in parts.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <processhub/client.hpp>
#include <utility>

#include "tools/hubctl/ask/cluster_look.hpp"
#include "transport/assembly/part_order.hpp"

namespace processhub::hubctl {

// Requests about more children than one message, or its answer, can carry: they are put in several.

struct PartsAnswer {
  ErrorCode code{};  ///< what the cluster has against it
  Json body{};
};

Result<PartsAnswer> ask_once(Client& client, const Question& question, std::chrono::milliseconds patience);

/// Of a list all pages as one answer, with `patience` for each. An error means that no node answered, or that
/// the answer makes no sense.
Result<PartsAnswer> ask_whole(Client& client, const Question& question, std::chrono::milliseconds patience);

inline constexpr std::size_t kMostInAPart = 20'000;  ///< children

/// A start or stop. `take` gets the answer to each part; one that is refused as a whole is the last. Errors
/// as above.
Result<void> ask_in_parts(Client& client, const Question& question,
                          const std::function<void(PartsAnswer)>& take);

/// Lists of children, however many there are: they come in pages, in order of id.
class ChildPages {
 public:
  using Ask = std::function<Result<PartsAnswer>(const Question& question)>;

  /// `list`: what is to be listed.
  ChildPages(Ask ask, Question list)
      : ask_(std::move(ask)), list_(std::move(list)), order_(std::exchange(list_.args, {})) {}

  /// The next children. An empty page is the end; so is an error, or a code.
  Result<PartsAnswer> next();
  bool done() const { return done_; }

 private:
  Result<PartsAnswer> ask();

  Ask ask_;
  Question list_;
  assembly::PageOrder order_;
  bool done_ = false;
};

/// Asks for one page of the store after the other, and for smaller ones if a page is too long for a message.
/// `take` returns the arguments for the next page; null: there is none.
Result<void> read_pages(Client& client, Question question, std::chrono::milliseconds timeout,
                        const std::function<Result<Json>(const Json& page)>& take);

}  // namespace processhub::hubctl
