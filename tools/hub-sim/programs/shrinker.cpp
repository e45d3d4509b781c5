#include <algorithm>

#include "tools/hub-sim/programs/simulation.hpp"

namespace processhub::programs {

namespace {

class Shrinker {
 public:
  Shrinker(Program& program, const std::function<bool(const Program&)>& fails)
      : program_(program), fails_(fails) {}

  void shrink_body(Step& step) {
    for (auto length = std::max<std::ptrdiff_t>(std::ssize(step.body) / 2, 1); length > 0; length /= 2)
      for (auto from = std::ssize(step.body) - length; from >= 0; from -= length)
        attempt(step.body,
                [&](auto& body) { body.erase(body.begin() + from, body.begin() + from + length); });
    for (auto& part : step.body) {
      for (const auto& option : decltype(part.options)(part.options))
        attempt(part.options, [&](auto& options) { options.erase(option.first); });
      shrink_body(part);
    }
  }

 private:
  /// Keeps the change if the program still fails.
  template <class Part, class Change>
  void attempt(Part& part, Change change) {
    auto before = part;
    change(part);
    if (!fails_(program_)) part = std::move(before);
  }

  Program& program_;
  const std::function<bool(const Program&)>& fails_;
};

}  // namespace

Program shrink(Program program, const std::function<bool(const Program&)>& fails) {
  for (std::string before; std::exchange(before, program.str()) != program.str();)
    Shrinker(program, fails).shrink_body(program.root);
  return Program::parse(program.str()).value();
}

}  // namespace processhub::programs
