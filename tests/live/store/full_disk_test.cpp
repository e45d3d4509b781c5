// A store whose disk is full, or read-only: calls wait and say why, nothing is lost, and all goes on
// afterwards. The disk is a small one of its own, in a mount namespace.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "tests/live/support/process_cluster.hpp"

namespace full_disk_test {

using live::eventually;
using live::Json;
using live::Process;
using live::Program;
using namespace std::chrono_literals;

namespace {

class Node {
 public:
  Node() {
    const auto disk = folder_.path() / "disk";
    std::filesystem::create_directory(disk);
    const auto script = "mount -t tmpfs -o size=2m none " + disk.string() + " || exit 77; exec \"$@\"";
    process_.emplace(
        Program{{"/usr/bin/unshare", "--mount", "/bin/sh", "-c", script, "sh", live::program_path("hubd"),
                 "--name", "a", "--listen", "tcp://127.0.0.1:0", "--plugin",
                 live::program_path("libledger.so"), "--store", "sqlite:" + disk.string() + "/books.db"},
                folder_.path() / "log",
                {},
                true,
                {}});
    if (const auto line = process_->read_line(20s)) endpoint_ = line->substr(0, line->find('\r'));
  }
  /// Empty: this machine lets nobody mount.
  const std::string& endpoint() const { return endpoint_; }
  /// In the node's disk.
  int run(const std::string& command) const {
    Process shell(Program{{"/usr/bin/nsenter", "--mount", "--target", std::to_string(process_->pid()),
                           "/bin/sh", "-c", "cd " + (folder_.path() / "disk").string() + " && " + command},
                          folder_.path() / "shell",
                          {},
                          false,
                          {}});
    return shell.wait_exit(20s).value_or(-1);
  }
  live::Answer ask(std::vector<std::string> words) const {
    words.insert(words.begin(), {"--connect", endpoint_, "--json"});
    return live::run_hubctl(words);
  }
  Json book(int number, const std::string& timeout) const {
    const auto entry = R"({"from": "me", "number": )" + std::to_string(number) + "}";
    return Json::parse(ask({"--timeout", timeout, "call", "ada", "entry", entry}).out);
  }
  std::string doctor() const {
    return live::run_program({live::program_path("zmq-monitor"), "doctor", "--connect", endpoint_}).out;
  }

 private:
  live::TempDir folder_{};
  std::optional<Process> process_{};
  std::string endpoint_{};
};

}  // namespace

TEST_CASE("store: while its disk is full calls wait and say why, and nothing is lost") {
  const Node node;
  if (node.endpoint().empty()) {
    MESSAGE("skipped: this machine lets nobody mount a disk");
    return;
  }
  REQUIRE(node.ask({"ensure", "ada", "--type", "ledger", "--durable"}).exit == 0);
  int number = 0;
  REQUIRE(node.book(++number, "20s").at("number") == number);
  REQUIRE(node.run("cat /dev/zero > rest; true") == 0);
  CHECK(node.book(++number, "5s").value("code", "") == "timeout");
  CHECK(eventually([&] { return node.doctor().find("full") != std::string::npos; }));
  REQUIRE(node.run("rm rest") == 0);
  ++number;  // the one before was late, and is in the books
  CHECK(node.book(number, "20s").value("number", 0) == number);
  const auto books = Json::parse(node.ask({"call", "ada", "audit", R"({"from": "me"})"}).out);
  CHECK(books.at("account").at("runs") ==
        Json::parse("[{\"first\": 1, \"last\": " + std::to_string(number) + "}]"));
}

TEST_CASE("store: an import that the disk cannot hold fails with the cause, and leaves the disk free") {
  const Node node;
  if (node.endpoint().empty()) {
    MESSAGE("skipped: this machine lets nobody mount a disk");
    return;
  }
  REQUIRE(node.ask({"ensure", "ada", "--type", "ledger", "--durable"}).exit == 0);
  const live::TempDir folder;
  const auto import_carts = [&](int count) {
    std::string lines;
    for (int number = 0; number < count; ++number)
      lines +=
          Json{{"entity", "cart/" + std::to_string(number)}, {"state", {{"note", std::string(4'000, 'n')}}}}
              .dump() +
          '\n';
    return node.ask({"import", folder.write("carts.jsonl", lines)});
  };
  const auto failed = import_carts(1'000);
  CHECK(failed.exit == live::said_no);
  CHECK_MESSAGE(failed.out.find("nothing was imported: database or disk is full") != std::string::npos,
                failed.out);
  CHECK(node.book(1, "20s").at("number") == 1);
  CHECK(node.run("head -c 500000 /dev/zero > other && rm other") == 0);
  CHECK(import_carts(10).exit == 0);
}

TEST_CASE("store: a node that cannot write to its store does not start, and says why") {
  const live::TempDir folder;
  const auto disk = (folder.path() / "disk").string();
  std::filesystem::create_directory(disk);
  const auto start_after = [&](const std::string& mount) {
    return live::run_program({"/usr/bin/unshare", "--mount", "/bin/sh", "-c", mount + "; exec \"$@\"", "sh",
                              live::program_path("hubd"), "--name", "a", "--listen", "tcp://127.0.0.1:0",
                              "--store", "sqlite:" + disk + "/books.db"});
  };
  const auto node = start_after("mount -t tmpfs -o ro none " + disk + " || exit 77");
  if (node.exit == 77 || node.err.find("unshare") != std::string::npos) {
    MESSAGE("skipped: this machine lets nobody mount a disk");
    return;
  }
  CHECK(node.exit != 0);
  CHECK_MESSAGE(node.err.find("disk: Read-only file system") != std::string::npos, node.err);
  // There is room for the first page of the file, and none for the index of its log.
  const auto full = start_after("mount -t tmpfs -o size=16k none " + disk + " || exit 77");
  CHECK(full.exit != 0);
  CHECK_MESSAGE(full.err.find("No space left on device") != std::string::npos, full.err);
}

}  // namespace full_disk_test
