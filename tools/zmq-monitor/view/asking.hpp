// What the views are made from, asked of all nodes of a cluster. Threads: see cluster_look.hpp.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "tools/zmq-monitor/doctor/doctor.hpp"

namespace processhub::monitor {

using hubctl::LookOptions;
using ByNode = std::vector<std::pair<std::string, Json>>;

/// All that a node remembers of what happened. Events that are about the child `subject` name it, also where
/// it is one of many.
Question journal_question(const std::string& subject = {});

/// The questions of every view, and more behind them.
std::vector<Question> look_questions_and(const std::vector<Question>& more);

/// What every node that answered said to the question of this index.
ByNode answers_of(const ClusterLook& look, std::size_t index);

/// The children of each node that answered, asked for a page at a time while they are read.
std::vector<Listing> listings_of(const ClusterLook& look, const LookOptions& options);

/// Why a child is where it is, and what happened to it: asked of all nodes.
Result<Json> explain(const LookOptions& options, const std::string& id);
/// The same for those who ask more: these questions, and what is made of the answers from the index on at
/// which they begin.
std::vector<Question> explain_questions(const std::string& id);
Json explanation_of(const std::string& id, const ClusterLook& look, std::size_t first);

inline constexpr std::uint32_t kMostHotRows = 1'000;
/// Profiles all nodes for a second; see hot_view().
Result<Json> find_hottest(const LookOptions& options, const std::string& what, const std::string& by);

/// Two looks, the second with the journals, and the time between them: rates are differences.
Result<Examination> look_twice(const LookOptions& options);

/// What the doctor tells of two looks. Children that start run nowhere for a moment, as lost ones do: where
/// there are any, it looks on for a few seconds.
struct Diagnosis {
  std::vector<Finding> findings{};
  Json entities{};  ///< see entities_view()
};
Result<Diagnosis> find_out(const LookOptions& options);

/// The same of two looks that there are; `now` has the journals behind the questions of every view.
Examination examination_of(ClusterLook before, ClusterLook now, double seconds);

/// What `view` makes of two answers to one question, a second apart.
using RateView = Json (*)(const ClusterLook& before, const ClusterLook& now, double seconds,
                          std::size_t answer);
Result<Json> measure(const LookOptions& options, const Question& question, RateView view);

}  // namespace processhub::monitor
