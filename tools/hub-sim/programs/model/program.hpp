// Program: a tree of steps, as plain data with a text form. docs/internals/programs.md lists the steps.
//
//   worker durable {          the workers are numbered from 0
//     on_start {
//       every ms=3600000
//     }
//   }
//   send to=0 mark=transactional {
//     put
//     error only=1
//   }
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "processhub/result.hpp"

namespace processhub::programs {

struct Step {
  std::string verb{};
  std::map<std::string, std::string, std::less<>> options{};  ///< a flag has an empty value
  std::vector<Step> body{};                                   ///< the script of its handler or callback
  int line = 0;                                               ///< in the text

  /// `verbs`: separated by spaces.
  bool is(std::string_view verbs) const;
  bool has(std::string_view option) const { return options.contains(option); }
  std::string text(std::string_view option, std::string_view otherwise = {}) const;
  int number(std::string_view option, int otherwise = 0) const;
  std::chrono::milliseconds delay() const { return std::chrono::milliseconds(number("ms")); }
  /// The first step of its body with this verb; an empty one if there is none.
  const Step& part(std::string_view verb) const;
  /// Its line of the text, without the body.
  std::string head() const;
};

/// Any tree of known steps is a valid program: a step that makes no sense where it stands does nothing. So
/// the shrinker may drop any step or option.
struct Program {
  Step root{};

  static Result<Program> parse(std::string_view text);
  std::string str() const;

  /// "worker" or "workflow".
  std::vector<const Step*> declared(std::string_view verb) const;
  /// An option of the hub, as in a config file.
  std::string config(std::string_view key) const { return root.part("config").text(key); }
  /// It has no fault. Joins, leaves, drains and the exceptions of its own scripts are none.
  bool is_calm() const;
};

/// The same seed gives the same program, until the generator changes.
Program generate(std::uint64_t seed);

}  // namespace processhub::programs
