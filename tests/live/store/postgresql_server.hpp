// A PostgreSQL server of a folder and a socket of its own, and what tests do to it.
#pragma once

#include <doctest/doctest.h>

#include <pwd.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/store/postgresql/postgresql_store.hpp"
#include "tests/live/support/process_cluster.hpp"

namespace postgresql_test {

using live::eventually;
using live::find_on_path;
using live::Process;
using namespace std::chrono_literals;

/// Debian keeps the programs of each version apart, and out of the path.
inline std::string program(const std::string& name) {
  if (std::filesystem::path initdb = find_on_path("initdb"); !initdb.empty())
    return initdb.replace_filename(name);
  std::error_code none;
  for (const auto& version : std::filesystem::directory_iterator("/usr/lib/postgresql", none))
    if (const auto path = version.path() / "bin" / name; std::filesystem::exists(path)) return path;
  return {};
}

inline const std::string kPgbouncer = find_on_path("pgbouncer");
inline constexpr const char* kPooled = "&port=6432";  ///< the number in the name of its socket

class Server {
 public:
  Server() {
    // It does not run as root.
    if (const auto* user = geteuid() == 0 ? getpwnam("nobody") : nullptr) {
      REQUIRE(chown(folder_.path().c_str(), user->pw_uid, user->pw_gid) == 0);
      as_user_ = {"/usr/bin/setpriv", "--reuid=nobody", "--regid=" + std::to_string(user->pw_gid),
                  "--clear-groups"};
    }
    make_data();
    start();
  }
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;
  ~Server() { resume(); }  // or its processes would not see that it has ended

  /// Of one that is stopped: it has an empty database from now on …
  void put_data_aside() {
    std::filesystem::rename(data(), data() + ".aside");
    make_data();
  }
  /// … or goes on, and a copy is put aside …
  void copy_data_aside() { REQUIRE(run({"/bin/cp", "-a", data(), data() + ".aside"}).wait_exit(60s) == 0); }
  /// … and it has what was put aside.
  void put_data_back() {
    std::filesystem::remove_all(data());
    std::filesystem::rename(data() + ".aside", data());
  }
  /// SIGSTOP for the server and the processes that it has made: connections stay, and nothing answers.
  void pause() {
    process_->send_signal(SIGSTOP);
    paused_ = {process_->pid()};
    const auto parent = "PPid:\t" + std::to_string(process_->pid());
    for (const auto& entry : std::filesystem::directory_iterator("/proc")) {
      std::ifstream status(entry.path() / "status");
      for (std::string line; std::getline(status, line);)
        if (line == parent) ::kill(paused_.emplace_back(std::stoi(entry.path().filename())), SIGSTOP);
    }
  }
  void resume() {
    for (const auto pid : std::exchange(paused_, {})) ::kill(pid, SIGCONT);
  }
  void start() {
    process_.emplace(run({program("postgres"), "-D", data(), "-k", folder_.path(), "-h", host_, "-p",
                          port_.empty() ? "5432" : port_}));
    REQUIRE(eventually(
        [&] { return processhub::store::open_postgresql(where(), "probe").ok() || refuses_hub(); }, 60s));
  }
  /// It also listens on TCP, where it demands TLS and a password. Needs server.crt and server.key in
  /// folder().
  void restart_with_tls(std::string host, std::string port) {
    stop();
    REQUIRE(live::run_program({"/bin/chown", "--reference", data(), folder() / "server.key"}).exit == 0);
    std::ofstream(data() + "/pg_hba.conf") << "local all all trust\nhostssl all all all scram-sha-256\n";
    std::ofstream(data() + "/postgresql.conf", std::ios::app)
        << "ssl = on\nssl_cert_file = '../server.crt'\nssl_key_file = '../server.key'\n";
    host_ = std::move(host);
    port_ = std::move(port);
    start();
  }
  /// It comes back as a standby that follows nobody.
  void restart_as_standby() {
    stop();
    const std::ofstream signal(data() + "/standby.signal");
    process_.emplace(run({program("postgres"), "-D", data(), "-k", folder_.path(), "-h", host_}));
    REQUIRE(eventually([&] { return sql("SELECT pg_is_in_recovery()") == "t\n"; }, 60s));
  }
  /// As in a restart of the machine: clients are cut off.
  void stop() {
    process_->send_signal(SIGINT);
    REQUIRE(process_->wait_exit(60s) == 0);
  }
  /// `at`: another address than where().
  Process begin_sql(const std::string& statement, const std::string& at = {}) const {
    return run({program("psql"), "-XAtc", statement, at.empty() ? where() : at});
  }
  /// What it answers.
  std::string sql(const std::string& statement, const std::string& at = {}) const {
    return begin_sql(statement, at).read_rest(60s);
  }
  /// The transaction of the statement stays open until end_sessions("PgSleep").
  Process hold(const std::string& statement, const std::string& at = {}) const {
    auto holder = begin_sql(statement + "; SELECT pg_sleep(600)", at);
    REQUIRE(eventually([&] { return has_session("PgSleep"); }));
    return holder;
  }
  bool has_session(const std::string& wait_event) const {
    return !sql("SELECT pid FROM pg_stat_activity WHERE wait_event = '" + wait_event + "'").empty();
  }
  void end_sessions(const std::string& wait_event) const {
    sql("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE wait_event = '" + wait_event +
        "'");
  }
  std::filesystem::path folder() const { return folder_.path(); }
  void set(const std::string& option, const std::string& value) const {
    sql("ALTER SYSTEM SET " + option + " = '" + value + "'");
    sql("SELECT pg_reload_conf()");
    REQUIRE(eventually([&] { return sql("SHOW " + option) == value + "\n"; }));
  }
  /// It gets all that is written, as a standby does.
  Process add_standby() const {
    const std::string folder = folder_.path();
    return run(
        {program("pg_receivewal"), "-h", folder, "-U", "hub", "-D", folder, "--synchronous", "--no-loop"});
  }
  /// As for change data capture. Needs `wal_level = logical`.
  Process add_logical_reader() const {
    return run({program("pg_recvlogical"), "-h", folder_.path(), "-U", "hub", "-d", "postgres", "-S",
                "reader", "--create-slot", "--start", "-P", "test_decoding", "--no-loop", "-f", "/dev/null"});
  }
  /// A pgbouncer in statement mode, at where() + kPooled.
  Process add_pooler() const {
    const std::string folder = folder_.path();
    return run(
        {kPgbouncer, folder_.write("pooler.ini", "[databases]\n* = host=" + folder +
                                                     " user=hub\n[pgbouncer]\nunix_socket_dir = " + folder +
                                                     "\nauth_type = any\npool_mode = statement\n")});
  }
  void add_database(const std::string& name) const {
    auto made = run({program("createdb"), "-h", folder_.path(), "-U", "hub", name});
    REQUIRE_MESSAGE(made.wait_exit(60s) == 0, "createdb");
  }
  std::string where(const std::string& database = "postgres") const {
    std::string host;
    for (const char c : folder_.path().string()) host += c == '/' ? std::string("%2F") : std::string(1, c);
    return "postgresql://hub@/" + database + "?host=" + host + (port_.empty() ? "" : "&port=" + port_);
  }

 private:
  std::string data() const { return folder_.path() / "data"; }
  void make_data() const {
    auto made = run({program("initdb"), "-D", data(), "-U", "hub", "--auth=trust", "--no-sync", "-E", "UTF8",
                     "--locale=C.UTF-8"});
    REQUIRE_MESSAGE(made.wait_exit(60s) == 0, "initdb");
  }
  bool refuses_hub() const {
    const auto opened = processhub::store::open_postgresql(where(), "probe");
    return !opened.ok() && opened.error().message.find("belong to the hub") != std::string::npos;
  }
  Process run(std::vector<std::string> argv) const {
    argv.insert(argv.begin(), as_user_.begin(), as_user_.end());
    return Process(live::Program{std::move(argv), folder_.path() / "log", "/", false, {}});
  }

  live::TempDir folder_{};
  std::string host_{};  ///< empty: no TCP
  std::string port_{};
  std::vector<std::string> as_user_{};
  std::optional<Process> process_{};
  std::vector<pid_t> paused_{};
};

inline bool is_here() { return !program("postgres").empty(); }

}  // namespace postgresql_test
