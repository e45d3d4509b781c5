#include "tools/hubctl/ask/warnings.hpp"

#include <algorithm>

namespace processhub::hubctl {

std::vector<std::string> warnings_about(Client& client, const Question& request,
                                        std::chrono::milliseconds patience) {
  Question question{"warnings"};
  if (request.verb == "send") question.args = {{"send", request.args.at("id")}};
  if (request.verb == "erase" && request.args.contains("ids"))
    question.args = {{"stop", request.args.at("ids")}};
  if (question.args.empty()) return {};
  const auto answer = ask_once(client, question, std::min(patience, std::chrono::milliseconds(2'000)));
  std::vector<std::string> warnings;
  if (answer && answer->code == ErrorCode{} && answer->body.is_array())
    for (const auto& text : answer->body)
      if (text.is_string()) warnings.push_back(text.get<std::string>());
  return warnings;
}

}  // namespace processhub::hubctl
