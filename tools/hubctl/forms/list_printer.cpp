#include "tools/hubctl/forms/list_printer.hpp"

namespace processhub::hubctl {

ListPrinter::ListPrinter(std::ostream& out, const Command& command)
    : out_(out), json_(command.json), table_(command.has("wide")) {
  if (command.has("tree")) tree_.emplace();
}

void ListPrinter::add(const Json& children) {
  if (children.empty()) return;
  if (json_) {
    for (const auto& child : children) out_ << (std::exchange(any_, true) ? "," : "[") << to_line(child);
  } else if (tree_) {
    any_ = true;
    tree_->add(children);
  } else {
    any_ = true;
    table_.add(children);
    table_.print(out_);
  }
  out_ << std::flush;
}

void ListPrinter::end() {
  if (json_)
    out_ << (any_ ? "]\n" : "[]\n");
  else if (tree_)
    tree_->print(out_);
  else if (!any_)
    table_.print(out_);
  out_ << std::flush;
}

}  // namespace processhub::hubctl
