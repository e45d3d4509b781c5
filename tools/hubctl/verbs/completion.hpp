// What may stand next on a command line that is being written. The files in completion/ have shells ask for
// it: `hubctl complete WORD...`, the last word being the one at the cursor.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "tools/hubctl/ask/cluster_look.hpp"
#include "tools/hubctl/line/command_line.hpp"

namespace processhub::hubctl {

struct Candidate {
  std::string word{};
  std::string help{};
};

/// The answer to one question, null if nobody gives one soon. The first argument: the options that say where.
using AskSoon = std::function<Json(const std::vector<std::string>& globals, const Question& question)>;

/// Those that begin as `words` end. None: the shell may offer files.
std::vector<Candidate> candidates(std::vector<std::string> words, const std::vector<VerbRule>& verbs,
                                  const AskSoon& ask);

/// Prints them for a shell: word, tab, help.
int complete(const std::vector<std::string>& words);

}  // namespace processhub::hubctl
