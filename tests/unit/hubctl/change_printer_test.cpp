#include "tools/hubctl/forms/printers.hpp"

#include <doctest/doctest.h>

#include <sstream>

#include "tools/hubctl/forms/tables.hpp"

namespace processhub::hubctl::change_printer_test {
namespace {

/// Every tenth has failed.
Json part_on(const char* node) {
  Json part{{"status", "partial"}, {"code", "start_failed"}, {"error", node}};
  for (int n = 0; n < 200; ++n) {
    auto& child = part["children"].emplace_back(Json{{"id", node + std::to_string(n)}});
    child.update(n % 10 == 0 ? Json{{"code", "start_failed"}, {"error", "no"}}
                             : Json{{"instances", {{{"node", node}}}}});
  }
  return part;
}

TEST_CASE("the summary of a start counts all parts, and keeps few children") {
  std::ostringstream out;
  ChangePrinter printer(out, false, 400);
  printer.add(part_on("a"));
  printer.add(part_on("b"));
  const auto answer = printer.end();
  CHECK(answer["children"].size() == 2 * kRowsShown);
  CHECK(answer["error"] == "a");
  print_started(out, answer);
  CHECK(out.str() == "started 360 of 400 on 2 nodes\n");
  print_failures(out, answer);
  CHECK(out.str().ends_with("... and 20 more failed\n"));
}

TEST_CASE("JSON of a stop goes out part by part, and is whole when the request breaks off") {
  std::ostringstream out;
  ChangePrinter printer(out, true, 0);
  printer.add(Json::parse(R"({"status": "ok", "after": "a", "children": [{"id": "a"}]})"));
  CHECK(out.str() == R"({"children":[{"id":"a"})");
  printer.add({{"code", "node_down"}, {"error", "gone"}});
  printer.end();
  CHECK(Json::parse(out.str()) ==
        Json::parse(
            R"({"children": [{"id": "a"}], "code": "node_down", "error": "gone", "status": "partial"})"));
}

}  // namespace
}  // namespace processhub::hubctl::change_printer_test
