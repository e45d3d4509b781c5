// The verbs for what is stored of durable children.
#include <algorithm>

#include "tools/hubctl/forms/tables.hpp"
#include "tools/hubctl/verbs/verbs.hpp"

namespace processhub::hubctl {

namespace {

void print_imported(std::ostream& out, const Json& answer, const Command&) {
  const auto& children = answer["children"];
  const auto failed =
      std::count_if(children.begin(), children.end(), [](const Json& c) { return c.contains("code"); });
  for (const auto& child : children)
    if (child.contains("code"))
      out << child["id"].get<std::string>() << ": " << child["error"].get<std::string>() << '\n';
  out << children.size() - static_cast<std::size_t>(failed);
  if (answer.contains("entities"))
    out << " children, " << answer["entities"] << " entities, " << answer["entries"] << " table entries and "
        << answer["messages"] << " messages";
  out << " imported";
  if (answer.contains("views") || answer.contains("keys"))
    out << ", with " << answer.value("views", Json(0)) << " views and " << answer.value("keys", Json(0))
        << " idempotency keys";
  out << '\n';
  if (answer.contains("outdated_views"))
    out << answer["outdated_views"]
        << " views may differ from their states: run `hubctl views rebuild TYPE`\n";
}

void print_reset(std::ostream& out, const Json& answer, const Command&) {
  if (answer.contains("status")) print_ensured(out, answer);
}

}  // namespace

std::vector<Verb> record_verbs() {
  return {
      {{"export", "", "prints the contents of the store as JSON lines", 0, 0, {}, {"export > shop.jsonl"}},
       nullptr,
       nullptr,
       nullptr,
       run_export},
      {{"import",
        "[FILE]",
        "loads an export into the store",
        0,
        1,
        {{"unknown-fields", "", "accept unknown fields that look like misspellings"}},
        {"import shop.jsonl"}},
       nullptr,
       print_imported,
       nullptr,
       run_import},
      {{"reset",
        "ID...",
        "erases the state of durable children or entities",
        1,
        kAnyNumber,
        {{"yes", "", "do not ask for confirmation"}},
        {"reset ada --yes"}},
       nullptr,
       print_reset,
       nullptr,
       run_reset,
       "The stored state of these children will be erased. Continue?"},
  };
}

}  // namespace processhub::hubctl
