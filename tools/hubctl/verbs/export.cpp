// hubctl export: all that the store has, from one snapshot.
#include <unistd.h>

#include <iostream>

#include "core/base/private_file.hpp"
#include "tools/hubctl/ask/large_requests.hpp"
#include "tools/hubctl/forms/printers.hpp"
#include "tools/hubctl/verbs/operations.hpp"

namespace processhub::hubctl {

namespace {

using TakeLines = std::function<Result<void>(const Json& lines)>;

/// From a released node, which has only children and no snapshots.
Result<void> read_records(Client& client, std::chrono::milliseconds timeout, const TakeLines& take) {
  return read_pages(client, {"records", Json::object(), true}, timeout,
                    [&](const Json& page) -> Result<Json> {
                      const auto& records = page.at("children");
                      if (auto taken = take(records); !taken) return taken.error();
                      return page.value("more", false) ? Json{{"after", records.back().at("id")}} : Json();
                    });
}

Result<void> read_snapshot(Client& client, std::chrono::milliseconds timeout, const TakeLines& take) {
  return read_pages(
      client, {"snapshot", Json::object(), true}, timeout, [&](const Json& page) -> Result<Json> {
        if (auto taken = take(page.at("lines")); !taken) return taken.error();
        return page.contains("after") ? Json{{"snapshot", page.at("snapshot")}, {"after", page["after"]}}
                                      : Json();
      });
}

/// A shell creates the file of `> shop.jsonl` readable for all. Another user's file keeps its mode.
void make_output_private() {
  if (struct stat output{}; ::fstat(STDOUT_FILENO, &output) == 0 && is_open_to_all(output))
    ::fchmod(STDOUT_FILENO, private_mode_of(output));
}

}  // namespace

Result<Json> run_export(const Command& command, const LookOptions& options, const Progress& progress) {
  make_output_private();
  auto client = connect_to(options.endpoints, command.timeout, options.security, true);
  if (!client) return client.error();
  ListPrinter as_json(std::cout, command);
  std::size_t count = 0;
  std::size_t owners = 0;
  std::vector<std::string> damaged;
  const auto print = [&](const Json& lines) -> Result<void> {
    for (const auto& line : lines) {
      const auto id = line.value("id", line.value("entity", ""));
      owners += id.empty() ? 0 : 1;
      if (line.contains("damaged")) damaged.push_back(id);
      if (!command.json) std::cout << to_line(line) << '\n';
    }
    if (command.json) as_json.add(lines);
    if (!std::cout.flush()) return {ErrorCode::system, "cannot write the answer"};
    count += lines.size();
    if (::isatty(STDOUT_FILENO) == 0) progress(0, std::to_string(count) + " lines");
    return {};
  };
  auto read = read_snapshot(*client, command.timeout, print);
  if (!read && read.error().message.starts_with("there is no verb"))
    read = read_records(*client, command.timeout, print);
  if (!read) return read.error();
  if (command.json) as_json.end();
  if (!std::cout.flush()) return Error{ErrorCode::system, "cannot write the answer"};
  if (damaged.empty()) return Json();
  return Error{ErrorCode::system,
               std::to_string(damaged.size()) + " of " + std::to_string(owners) +
                   " children are damaged in the store, the first is '" + damaged.front() +
                   "'; their lines have the bytes under \"damaged\", all others are intact"};
}

}  // namespace processhub::hubctl
