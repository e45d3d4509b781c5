// The grammar of the command line: hubctl [GLOBAL OPTIONS] VERB [WORDS AND OPTIONS]. Global options may stand
// anywhere. Boost.Program_options stays behind this header.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <processhub/result.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace processhub::hubctl {

// A question to the person in front of the terminal.

/// False: the answer is no. Error: nobody can be asked; `verb` then needs --yes.
Result<bool> confirm(const std::string& question, const std::string& verb);
/// Words of the form KEY=VALUE. An error begins with `where`. Unless `keys_are_unique`, the last value
/// counts.
Result<std::map<std::string, std::string>> read_pairs(const std::string& where,
                                                      const std::vector<std::string>& words,
                                                      bool keys_are_unique);

/// One option of a verb. Without a value name it is a switch.
struct OptionRule {
  std::string name{};
  std::string value{};  ///< as shown in the help, e.g. "TAG"
  std::string help{};
  bool is_repeatable = false;
};

/// What a verb takes.
struct VerbRule {
  std::string name{};
  std::string words{};  ///< as shown in the help, e.g. "ID MESSAGE [JSON]"
  std::string summary{};
  std::size_t min_words = 0;
  std::size_t max_words = 0;
  std::vector<OptionRule> options{};
  std::vector<std::string> examples{};  ///< what may stand behind "hubctl "
  std::string group{};                  ///< heading in the list of verbs; empty: none
  std::string details{};                ///< a paragraph for the verb's own help
};

inline constexpr std::size_t kAnyNumber = static_cast<std::size_t>(-1);

/// A command line that fits its verb.
struct Command {
  std::string verb{};
  std::vector<std::string> words{};
  std::map<std::string, std::string> options{};                ///< of the verb; switches have an empty value
  std::map<std::string, std::vector<std::string>> repeated{};  ///< the values of repeatable options

  std::vector<std::string> endpoints{};
  std::chrono::milliseconds timeout{10'000};
  bool timeout_given = false;
  bool json = false;
  std::string key_file{};
  std::string server_key_file{};

  bool has(std::string_view option) const { return options.count(std::string(option)) != 0; }
  std::string get(std::string_view option, std::string otherwise = {}) const;
};

/// The options of every verb.
const std::vector<OptionRule>& global_rules();

/// How a program that reads such command lines is called, and what its help says.
struct ProgramText {
  std::string name = "hubctl";
  std::string summary = "inspects and controls a ProcessHub cluster.";
  std::string timeout = "10s";  ///< what --timeout is by default
  std::string exit_codes = "0 success, 1 the request failed, 2 usage error, 3 no node answered.";
};

/// What the user asked for: a command to run, or a text to print (--help, --version).
struct Parsed {
  std::optional<Command> command{};
  std::string text{};
};

/// Errors are usage errors (ErrorCode::invalid), worded for the user.
Result<Parsed> parse_command_line(std::vector<std::string> arguments, const std::vector<VerbRule>& verbs,
                                  const ProgramText& program = {});

/// "250ms", "5s", "2m", "1h", "7d", or a plain number of seconds, as with other tools.
Result<std::chrono::milliseconds> parse_duration(std::string_view text,
                                                 std::chrono::milliseconds longest = std::chrono::hours(24));

/// A whole number from 0 to `max`; `what` names it in the error.
Result<std::uint64_t> parse_number(std::string_view text, std::string_view what, std::uint64_t max);

}  // namespace processhub::hubctl
