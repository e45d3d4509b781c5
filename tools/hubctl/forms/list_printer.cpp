#include "tools/hubctl/forms/list_printer.hpp"

namespace processhub::hubctl {

ListPrinter::ListPrinter(std::ostream& out, const Command& command)
    : out_(out), json_(command.json), table_(command.has("wide")) {}

void ListPrinter::add(const Json& children) {
  if (children.empty()) return;
  if (json_) {
    for (const auto& child : children) out_ << (std::exchange(any_, true) ? "," : "[") << to_line(child);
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
  else if (!any_)
    table_.print(out_);
  out_ << std::flush;
}

}  // namespace processhub::hubctl
