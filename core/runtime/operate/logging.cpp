#include "core/runtime/operate/logging.hpp"

#include <fcntl.h>
#include <spdlog/logger.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <deque>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <thread>
#include <utility>

#include "core/base/home_process.hpp"
#include "core/base/mutex.hpp"
#include "core/base/text/shown_text.hpp"
#include "core/base/text/strings.hpp"
#include "core/base/thread_name.hpp"
#include "core/runtime/operate/signals.hpp"

namespace processhub::runtime {

void LogFile::use(std::string path) {
  close();
  path_ = std::move(path);
}

/// Without waiting: a pipe that nobody reads must not hold up the log.
bool LogFile::open() {
  constexpr int kHow = O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOCTTY | O_NONBLOCK;
  if (fd_ < 0) fd_ = ::open(path_.c_str(), kHow, 0640);
  return fd_ >= 0;
}

void LogFile::close() {
  if (fd_ >= 0) ::close(std::exchange(fd_, -1));
  torn_ = false;
}

std::string LogFile::write(std::string_view lines) {
  if (lines.empty()) return {};
  if (!open()) return std::strerror(errno);
  const auto whole = torn_ ? "\n" + std::string(lines) : std::string();
  auto rest = torn_ ? std::string_view(whole) : lines;
  while (!rest.empty()) {
    const auto written = ::write(fd_, rest.data(), rest.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return std::strerror(errno);
    rest.remove_prefix(static_cast<std::size_t>(written));
    torn_ = !rest.empty();
  }
  return {};
}

namespace {

constexpr std::size_t kMaxWaiting = 10'000;
constexpr std::size_t kLongestText = 16 << 10;

constexpr const char* kTextPattern = "%Y-%m-%dT%H:%M:%S.%eZ %^%-5l%$ %v";
constexpr const char* kJsonPattern = R"({"time":"%Y-%m-%dT%H:%M:%S.%eZ",%v})";

struct Line {
  std::chrono::system_clock::time_point time{};
  LogPart part = LogPart::hub;
  LogLevel level = LogLevel::info;
  std::string hub{};
  std::string node{};
  std::string text{};
  std::vector<std::string> ids{};
};

std::string text_of(const Line& line) {
  std::string out = "[" + line.hub + (line.node.empty() ? "" : "@" + line.node) + "] ";
  return shown_text(out.append(to_string(line.part)) + ": " + line.text);
}

/// The object's fields behind its time.
std::string fields_of(const Line& line) {
  using Json = nlohmann::ordered_json;
  Json out{{"level", std::string(to_string(line.level))}, {"hub", line.hub}};
  if (!line.node.empty()) out["node"] = line.node;
  out["part"] = std::string(to_string(line.part));
  out["text"] = line.text;
  if (!line.ids.empty()) out["children"] = line.ids;
  auto text = out.dump(-1, ' ', false, Json::error_handler_t::replace);
  return text.substr(1, text.size() - 2);
}

spdlog::level::level_enum spdlog_level(LogLevel level) {
  switch (level) {
    case LogLevel::debug:
      return spdlog::level::debug;
    case LogLevel::info:
      return spdlog::level::info;
    case LogLevel::warn:
      return spdlog::level::warn;
    case LogLevel::error:
      return spdlog::level::err;
  }
  return spdlog::level::info;
}

/// Gathers lines for a file; what the file does not take goes to standard error.
class FileSink final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
 public:
  LogFile& file() { return file_; }
  /// Why the last lines are not in the file; empty: they are.
  const std::string& trouble() const { return trouble_; }

 private:
  void sink_it_(const spdlog::details::log_msg& message) override {
    spdlog::memory_buf_t line;
    formatter_->format(message, line);
    lines_.append(line.data(), line.size());
  }
  void flush_() override {
    if (lines_.empty()) return;
    trouble_ = file_.write(lines_);
    if (!trouble_.empty()) std::fwrite(lines_.data(), 1, lines_.size(), stderr);
    lines_.clear();
  }

  LogFile file_{};
  std::string lines_{};
  std::string trouble_{};
};

/// Shared by all hubs of the program; writes in the order in which lines were logged.
class Writer {
 public:
  /// Each process has its own: a fork leaves the thread behind.
  static Writer& the();
  Writer()
      : stderr_(std::make_shared<spdlog::sinks::stderr_color_sink_st>()),
        file_(std::make_shared<FileSink>()),
        out_("processhub", {stderr_, file_}),
        thread_([this] { work(); }) {
    out_.set_level(spdlog::level::trace);
    file_->set_level(spdlog::level::off);
    out_.set_pattern(kTextPattern, spdlog::pattern_time_type::utc);
  }
  ~Writer() = delete;
  /// Writes the lines that wait, and ends the thread. Later lines are not written.
  void close() {
    {
      const LockGuard lock(mutex_);
      stopping_ = true;
    }
    more_.notify_all();
    thread_.join();
  }
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;

  const HomeProcess& home() const { return home_; }

  void add(const std::shared_ptr<Logger::Voice>& voice) {
    const LockGuard lock(mutex_);
    std::erase_if(voices_, [](const auto& one) { return one.expired(); });
    voices_.push_back(voice);
    if (!trouble_.empty()) note(*voice, LogLevel::error, trouble_);
  }
  void set_levels(std::string_view hub, LogLevels levels) {
    const LockGuard lock(mutex_);
    for (const auto& one : voices_) {
      if (const auto voice = one.lock(); voice && voice->hub == hub) voice->levels = levels;
    }
  }
  void add(Line line) {
    {
      const LockGuard lock(mutex_);
      if (lines_.size() >= kMaxWaiting) {
        ++dropped_;
        ++all_dropped_;
        return;
      }
      lines_.push_back(std::move(line));
      ++added_;
    }
    more_.notify_one();
  }
  void write_to(Logger::Outlet outlet) {
    const LockGuard lock(mutex_);
    wanted_ = std::move(outlet);
  }
  std::uint64_t dropped() const {
    const LockGuard lock(mutex_);
    return all_dropped_;
  }
  void flush() {
    UniqueLock lock(mutex_);
    const auto upto = added_;
    written_changed_.wait_for(lock, std::chrono::seconds(1),
                              [&]() PH_REQUIRES(mutex_) { return written_ >= upto; });
  }

 private:
  void work() {
    name_this_thread("ph-log");
    UniqueLock lock(mutex_);
    for (;;) {
      more_.wait(lock, [&]() PH_REQUIRES(mutex_) { return stopping_ || !lines_.empty(); });
      if (lines_.empty()) return;
      auto lines = std::exchange(lines_, {});
      const auto dropped = std::exchange(dropped_, 0);
      const auto wanted = std::exchange(wanted_, std::nullopt);
      lock.unlock();
      if (wanted) use(*wanted);
      write(lines, dropped);
      tell_of_the_file();
      lock.lock();
      written_ += lines.size();
      written_changed_.notify_all();
    }
  }
  void use(const Logger::Outlet& outlet) {
    json_ = outlet.json;
    out_.set_pattern(json_ ? kJsonPattern : kTextPattern, spdlog::pattern_time_type::utc);
    file_->file().use(outlet.file);
    file_->set_level(outlet.file.empty() ? spdlog::level::off : spdlog::level::trace);
    stderr_->set_level(outlet.file.empty() ? spdlog::level::trace : spdlog::level::off);
  }
  void write(const std::deque<Line>& lines, std::uint64_t dropped) {
    for (const auto& line : lines) write(line);
    if (dropped > 0)
      write_own(LogLevel::warn,
                std::to_string(dropped) +
                    " log lines were dropped: they were produced faster than they could be written");
    out_.flush();
  }
  void write(const Line& line) {
    out_.log(line.time, spdlog::source_loc{}, spdlog_level(line.level),
             json_ ? fields_of(line) : text_of(line));
  }
  void write_own(LogLevel level, std::string text) {
    write({std::chrono::system_clock::now(), LogPart::hub, level, "log", {}, std::move(text), {}});
  }
  /// Once when it cannot be written, and once when it can be again; also in the journals, for who looks from
  /// afar.
  void tell_of_the_file() {
    const auto& why = file_->trouble();
    if (why == told_) return;
    told_ = why;
    const auto file = "log_file " + file_->file().path();
    const auto level = why.empty() ? LogLevel::info : LogLevel::error;
    const auto text = why.empty()
                          ? file + ": is writable again"
                          : file + ": " + why + "; until it can be written, lines go to standard error";
    {
      const LockGuard lock(mutex_);
      trouble_ = why.empty() ? std::string() : text;
      for (const auto& one : voices_)
        if (const auto voice = one.lock()) note(*voice, level, text);
    }
    write_own(level, text);
    out_.flush();
  }
  static void note(Logger::Voice& voice, LogLevel level, const std::string& text) {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    const auto time = std::chrono::duration_cast<std::chrono::microseconds>(now);
    voice.journal.add({0, time.count(), LogPart::hub, level, text, {}});
  }

  const HomeProcess home_{};
  const std::shared_ptr<spdlog::sinks::stderr_color_sink_st> stderr_;
  const std::shared_ptr<FileSink> file_;
  spdlog::logger out_;
  mutable Mutex mutex_{};
  std::condition_variable more_{};
  std::condition_variable written_changed_{};
  std::deque<Line> lines_ PH_GUARDED_BY(mutex_){};
  std::optional<Logger::Outlet> wanted_ PH_GUARDED_BY(mutex_){};
  std::vector<std::weak_ptr<Logger::Voice>> voices_ PH_GUARDED_BY(mutex_){};
  std::string trouble_ PH_GUARDED_BY(mutex_){};  ///< what was said of the file while it cannot be written
  std::uint64_t added_ PH_GUARDED_BY(mutex_) = 0;
  std::uint64_t written_ PH_GUARDED_BY(mutex_) = 0;
  std::uint64_t dropped_ PH_GUARDED_BY(mutex_) = 0;  // since the last write
  std::uint64_t all_dropped_ PH_GUARDED_BY(mutex_) = 0;
  bool json_ = false;   // the writing thread's
  std::string told_{};  // of the file; the writing thread's
  bool stopping_ PH_GUARDED_BY(mutex_) = false;
  std::thread thread_;  // last: it uses all of the above
};

/// Ends the writer with the program. Nothing is destroyed, because a hub may log later: one in a global
/// variable, or one that still runs when a handler calls exit().
class WriterOfProcess {
 public:
  WriterOfProcess() : now_(make()) {}
  void close() {
    if (auto* last = now_.load(); !last->home().left()) last->close();
  }
  Writer& get() {
    if (auto* now = now_.load(); !now->home().left()) return *now;
    const LockGuard lock(mutex_);  // taken in forked processes only
    if (now_.load()->home().left()) now_ = make();
    return *now_;
  }

 private:
  static Writer* make() {
    const SignalsBlocked for_its_thread;
    return new Writer;
  }

  std::atomic<Writer*> now_;
  Mutex mutex_{};
};

Writer& Writer::the() {
  static constexpr auto kClose = [](WriterOfProcess* ended) { ended->close(); };
  static auto& writer = *std::make_unique<WriterOfProcess>().release();
  static const std::unique_ptr<WriterOfProcess, decltype(kClose)> closer(&writer);
  return writer.get();
}

}  // namespace

Logger::Logger(std::string hub, std::string node, std::string_view levels)
    : voice_(std::make_shared<Voice>()) {
  voice_->hub = std::move(hub);
  voice_->node = std::move(node);
  auto parsed = LogLevels::parse(levels);
  voice_->levels = parsed ? *parsed : *LogLevels::parse("info");
  Writer::the().add(voice_);  // made before, so destroyed after, whatever static object holds this logger
  if (!parsed) warn(LogPart::hub, "log_level: " + parsed.error().message);
}

void Logger::log(LogPart part, LogLevel level, std::string_view text, std::vector<std::string> ids,
                 std::vector<std::uint64_t> others, Duration ago) const {
  const bool shown = enabled(part, level);
  if (!shown && level < LogLevel::info) return;
  const auto now = std::chrono::system_clock::now();
  auto line = shortened(text, kLongestText);
  if (level >= LogLevel::info) {
    const auto time = std::chrono::duration_cast<std::chrono::microseconds>(now.time_since_epoch() - ago);
    voice_->journal.add({0, time.count(), part, level, line, ids}, std::move(others));
  }
  if (!shown) return;
  Writer::the().add({now, part, level, voice_->hub, voice_->node, std::move(line), std::move(ids)});
}

void Logger::set_levels(std::string_view hub, std::string_view levels) {
  if (const auto parsed = LogLevels::parse(levels)) Writer::the().set_levels(hub, *parsed);
}

void Logger::write_to(Outlet outlet) { Writer::the().write_to(std::move(outlet)); }

std::uint64_t Logger::dropped() { return Writer::the().dropped(); }

void Logger::flush() { Writer::the().flush(); }

}  // namespace processhub::runtime
