// Prints a list of children while it comes, as if it had come as a whole.
#pragma once

#include <ostream>

#include "tools/hubctl/forms/tables.hpp"
#include "tools/hubctl/line/command_line.hpp"

namespace processhub::hubctl {

class ListPrinter {
 public:
  ListPrinter(std::ostream& out, const Command& command);

  void add(const Json& children);
  void end();
  bool any() const { return any_; }

 private:
  std::ostream& out_;
  bool json_;
  ChildrenTable table_;
  bool any_ = false;
};

}  // namespace processhub::hubctl
