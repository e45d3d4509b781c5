// The one logging header: what stands behind it (spdlog) is known to logging.cpp alone. One line an event, to
// standard error or a file, with times in UTC, from a thread of their own, so that a full pipe never holds up
// the loop; if they cannot keep up, lines are dropped and counted.
//
//   2026-01-31T12:00:00.123Z info  [orders@a] membership: node b/1769860800000000 is up
//   {"time":"2026-01-31T12:00:00.123Z","level":"info","hub":"orders","node":"a","part":"membership","text":...}
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/text/log_levels.hpp"
#include "core/runtime/views/journal.hpp"
#include "processhub/export.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

/// An append-only log file that is reopened after rotation. Used by one thread.
class LogFile {
 public:
  LogFile() = default;
  LogFile(const LogFile&) = delete;
  LogFile& operator=(const LogFile&) = delete;
  ~LogFile() { close(); }

  /// From the next write on. Also the same path again: the file may be another one by now.
  void use(std::string path);
  const std::string& path() const { return path_; }
  /// Returns the error, or an empty string if all of `lines` was written. The next write tries again.
  std::string write(std::string_view lines);

 private:
  bool open();
  void close();

  std::string path_{};
  int fd_ = -1;
  bool torn_ = false;  ///< the file ends within a line
};

/// The voice of one hub on one node. Any thread; never blocks.
class PROCESSHUB_API Logger {
 public:
  /// `levels`: HubConfig::log_level; what is wrong with it is logged from info on. A program that is no hub
  /// has no `node`.
  Logger(std::string hub, std::string node, std::string_view levels);

  bool enabled(LogPart part, LogLevel level) const {
    return voice_->levels.load(std::memory_order_relaxed).enabled(part, level);
  }
  /// `ids`: of the children that the text tells of; `others`: for the journal, hashes of further ids; `ago`:
  /// for the journal, since when it is so.
  void log(LogPart part, LogLevel level, std::string_view text, std::vector<std::string> ids = {},
           std::vector<std::uint64_t> others = {}, Duration ago = {}) const;
  void debug(LogPart part, std::string_view text) const { log(part, LogLevel::debug, text); }
  void info(LogPart part, std::string_view text) const { log(part, LogLevel::info, text); }
  void warn(LogPart part, std::string_view text) const { log(part, LogLevel::warn, text); }
  void error(LogPart part, std::string_view text) const { log(part, LogLevel::error, text); }

  /// What was logged from info on, whatever the levels are.
  const Journal& journal() const { return voice_->journal; }

  /// Of all loggers of this hub, from now on; `levels` as HubConfig::log_level, and valid.
  static void set_levels(std::string_view hub, std::string_view levels);
  struct Outlet {
    bool json = false;   ///< each line is an object
    std::string file{};  ///< empty: standard error, which also gets what the file does not take
  };
  /// Of the whole program, from the next line on. The file is opened anew, whether it is another one or not.
  static void write_to(Outlet outlet);
  /// Lines that came faster than they were written, of the whole program.
  static std::uint64_t dropped();
  /// Waits until everything logged so far is written, at most a second: before a program ends in a hurry.
  static void flush();

  struct Voice {
    std::string hub{};
    std::string node{};
    std::atomic<LogLevels> levels{};
    Journal journal{};
  };

 private:
  std::shared_ptr<Voice> voice_;
};

}  // namespace processhub::runtime
