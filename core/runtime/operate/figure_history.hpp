// FigureHistory: recent samples of the watched figures, and what is wrong with them. A sample is taken when
// the metrics are read, which hubd does every few seconds. Any thread.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "core/base/mutex.hpp"
#include "processhub/metrics.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

struct FigureFinding {
  std::string check{};
  std::string text{};
  std::string advice{};
  Duration ago{};  ///< of the last loss; zero: it lasts
  bool is_routine = false;
};

class FigureHistory {
 public:
  explicit FigureHistory(Time start);

  void note(const Metrics& metrics, Time now);
  std::vector<FigureFinding> findings() const;

 private:
  struct Level {
    double used = 0;
    double limit = 0;  ///< 0: it has none
  };
  struct Sample {
    Time time{};
    std::vector<double> losses{};  ///< as loss_figures()
    std::vector<Level> levels{};   ///< as level_figures()
  };

  void add_loss(std::size_t figure, std::vector<FigureFinding>& out) const PH_REQUIRES(mutex_);
  void add_level(std::size_t figure, std::vector<FigureFinding>& out) const PH_REQUIRES(mutex_);
  /// Since when it has grown steadily; null: it has not.
  const Sample* start_of_growth(std::size_t figure) const PH_REQUIRES(mutex_);

  mutable Mutex mutex_{};
  std::deque<Sample> samples_
      PH_GUARDED_BY(mutex_){};  ///< never empty; the last one is replaced while it is fresh
};

}  // namespace processhub::runtime
