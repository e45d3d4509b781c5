// SimPipe: one direction of the in-memory socket between a node and its host. A SimThread reads it.
#pragma once

#include <deque>
#include <optional>
#include <span>
#include <string_view>

#include "processhub/payload.hpp"
#include "transport/sim/hosts/sim_thread.hpp"

namespace processhub::sim {

class SimPipe {
 public:
  SimPipe(SimThread& reader, Rng& rng) : reader_(reader), rng_(rng) {}

  /// The reader often gets several writes at once.
  void write(std::string_view bytes) {
    if (is_closed_) return;
    if (chunks_.empty()) notify_reader();
    if (chunks_.empty() || rng_.chance(0.2)) chunks_.emplace_back();
    chunks_.back() += bytes;
  }
  /// The reader still gets what was written before.
  void close() {
    is_closed_ = true;
    notify_reader();
  }
  bool is_closed() const { return is_closed_; }
  bool is_readable() const { return is_closed_ || !chunks_.empty(); }

  /// As ByteStream::receive().
  std::optional<std::size_t> read(std::span<char> into, Duration timeout) {
    reader_.wait(timeout, [this] { return is_readable(); });
    if (reader_.is_finishing() || (is_closed_ && chunks_.empty())) return std::nullopt;
    if (chunks_.empty()) return 0;
    const auto count = chunks_.front().copy(into.data(), into.size());
    if (chunks_.front().erase(0, count).empty()) chunks_.pop_front();
    return count;
  }

 private:
  void notify_reader() { reader_.notify(rng_.between(Duration(5), Duration(50))); }

  SimThread& reader_;
  Rng& rng_;
  std::deque<Bytes> chunks_{};
  bool is_closed_ = false;
};

}  // namespace processhub::sim
