// Stands for a payment provider. Each payment is a file, named by its idempotency key. Any thread and
// process.
#pragma once

#include <processhub/result.hpp>

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

class Payments {
 public:
  explicit Payments(std::filesystem::path folder) : folder_(std::move(folder)) {}

  processhub::Result<void> screen(std::int64_t cents) const {
    if (cents <= 0) return processhub::Error::of("suspicious", "the price must be above 0");
    return {};
  }

  /// It is flaky: the answer to every fourth request is lost, although the money has moved.
  processhub::Result<std::string> charge(std::string_view key, const std::string& order, std::int64_t cents) {
    if (cents > 100'000) return processhub::Error::of("declined", "the card's limit is 1,000.00");
    std::filesystem::create_directories(folder_);
    std::ofstream file(folder_ / key, std::ios::app);
    file << order + ' ' + std::to_string(cents) + '\n' << std::flush;  // one line for each attempt
    if (!file) throw std::runtime_error("cannot write to " + folder_.string());
    if (++requests_ % 4 == 1) throw std::runtime_error("the payment provider has not answered");
    return std::string(key);
  }

 private:
  const std::filesystem::path folder_;
  std::atomic<std::uint64_t> requests_{0};
};
