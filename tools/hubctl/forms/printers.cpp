#include <algorithm>
#include <utility>

#include "core/api/outcomes.hpp"
#include "tools/hubctl/forms/printers.hpp"
#include "tools/hubctl/forms/tables.hpp"

namespace processhub::hubctl {

void ChangePrinter::add(Json part) {
  if (!part.is_object()) return;
  if (part.contains("children")) {
    if (!std::exchange(begun_, true) && json_) out_ << R"({"children":[)";
    for (auto& child : part["children"]) add_child(std::move(child));
    out_.flush();
  }
  part.erase("children");
  part.erase("after");
  if (!whole_.contains("code")) whole_.update(part);
}

void ChangePrinter::add_child(Json child) {
  if (json_) out_ << (done_ + failed_ + undone_ > 0 ? "," : "") << to_line(child);
  if (const auto instances = child.find("instances"); instances != child.end())
    for (const auto& instance : *instances) nodes_.insert(instance.value("node", ""));
  auto& of_its_kind = !child.contains("error") ? done_ : child["code"] == "rolled_back" ? undone_ : failed_;
  if (++of_its_kind <= kRowsShown) shown_.push_back(std::move(child));
}

Json ChangePrinter::end(const Json& fields) {
  whole_.update(fields);
  const auto all = std::max(named_, done_ + failed_ + undone_);
  if (begun_) {
    const auto status = status_by(all - done_, all);
    const bool broke_off = status == CallStatus::ok && (whole_.contains("code") || !fields.empty());
    whole_["status"] = status_name(broke_off ? CallStatus::partial : status);
  }
  if (json_) out_ << (begun_ ? "]," + to_line(whole_).substr(1) : to_line(whole_)) << std::endl;
  if (!begun_) return whole_;
  whole_["children"] = std::move(shown_);
  whole_["in_all"] = {
      {"children", all}, {"done", done_}, {"failed", failed_}, {"undone", undone_}, {"nodes", nodes_.size()}};
  return whole_;
}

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
