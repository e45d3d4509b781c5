// CallToken: names a call that is open at this node. Other nodes see only a number, and return it with the
// answer.
#pragma once

#include <cstdint>

#include "core/protocol/event.hpp"

namespace processhub::protocol {

class CallToken {
 public:
  /// Who waits for the answer.
  enum class Kind : std::uint8_t {
    program,         ///< a thread or worker of this process, which has called through the loop
    client,          ///< a client, whose call was opened here
    core,            ///< a part of the core
    direct,          ///< a thread that has put the call into a mailbox itself
    direct_durable,  ///< the same, for a durable child
    drain,           ///< RouteDrains, whose questions are not in the table
  };
  static constexpr unsigned kIndexBits = 26;
  static constexpr unsigned kGenerationBits = 30;
  static constexpr unsigned kShardBits = 4;

  /// From a reply, so it may be any number.
  explicit CallToken(Token value) : value_(value) {}
  /// `generation` tells the calls apart that use one slot. It may wrap around.
  CallToken(Kind kind, std::uint32_t shard, std::uint32_t generation, std::uint32_t index)
      : value_(Token{static_cast<std::uint8_t>(kind)} << kKindAt | Token{shard} << kShardAt |
               Token{generation % kGenerations + 1} << kIndexBits | index) {}

  Token value() const { return value_; }
  Kind kind() const { return static_cast<Kind>(value_ >> kKindAt); }
  bool is_direct() const { return kind() == Kind::direct || kind() == Kind::direct_durable; }
  std::uint32_t shard() const { return (value_ >> kShardAt) & ((1U << kShardBits) - 1); }
  std::uint32_t index() const { return value_ & ((1U << kIndexBits) - 1); }

  friend bool operator==(CallToken, CallToken) = default;

 private:
  static constexpr unsigned kShardAt = kIndexBits + kGenerationBits;
  static constexpr unsigned kKindAt = kShardAt + kShardBits;
  static constexpr std::uint32_t kGenerations =
      (1U << kGenerationBits) - 1;  ///< 0 is left out: it marks a cast

  Token value_;
};

}  // namespace processhub::protocol
