// StoreUser: the requests that a node makes of its backend, without the node.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/live/store/postgresql_server.hpp"
#include "tests/support/store_histories.hpp"

namespace postgresql_test {

namespace store = processhub::store;
using Batch = std::vector<store::Request>;
using store::Outcome;

inline store::Message message_to(const std::string& id, std::uint64_t delay = 0) {
  return {id, 0, "tag", "name", processhub::Bytes(60, 'b'), delay};
}

inline store::Partitions all_partitions() {
  return std::make_shared<const std::string>(store::kPartitions, '1');
}

/// A new store, whose tables the role `node` may write and does not own. Returns the owner's address.
inline std::string add_store(const Server& server, std::uint32_t format) {
  const auto name = "format" + std::to_string(format);
  server.add_database(name);
  const auto made = store::open_postgresql(server.where(name), "probe", format);
  REQUIRE_MESSAGE(made.ok(), made.error().message);
  server.sql("CREATE ROLE node LOGIN");
  server.sql("GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO node",
             server.where(name));
  return server.where(name);
}
inline constexpr const char* kAsNode = "&user=node";

struct StoreUser {
  explicit StoreUser(const std::string& where, const char* name = "a")
      : StoreUser(store::open_postgresql(where, "probe"), name) {}
  explicit StoreUser(processhub::Result<std::unique_ptr<store::Backend>> opened, const char* name = "a")
      : id(processhub::NodeId::of(name, 1)) {
    REQUIRE_MESSAGE(opened.ok(), opened.error().message);
    backend = std::move(*opened);
    renew();
  }

  auto attempt(Batch batch) {
    ++batches;
    for (auto& request : batch) store::stamp(request, batches);
    backend->send_ahead(batch);
    return backend->carry_out(batch);
  }
  std::vector<store::Answer> ask_all(Batch batch) {
    auto answers = attempt(std::move(batch));
    REQUIRE_MESSAGE(answers.ok(), answers.error().message);
    return std::move(*answers);
  }
  template <class R>
  store::AnswerTo<R> ask(const R& request) {
    return store::answer_to<R>(ask_any(request));
  }
  store::Answer ask_any(store::Request request) { return ask_all({std::move(request)}).at(0); }
  auto poll() { return ask(store::Look{0, id, true}); }
  void renew() { lease = ask(store::KeepLease{id, lease}).lease; }

  store::Writer entity(const std::string& name) const { return {{id, 1}, name, {1, 0, id}, lease}; }
  store::Commit commit(const std::string& name, std::uint64_t revision, store::Changes changes = {}) const {
    changes.record = store::bytes(std::string(100, static_cast<char>(revision)));
    return {entity(name), revision, std::make_shared<const store::Changes>(std::move(changes))};
  }
  store::Send send(const std::string& to, std::uint64_t limit = 100'000, std::uint64_t delay = 0) {
    ++sends;
    return {processhub::hash64(id.name()), sends, sends,
            std::make_shared<const store::Message>(message_to(to, delay)), limit};
  }

  processhub::NodeId id;
  std::unique_ptr<store::Backend> backend{};
  std::uint64_t lease = 0;
  std::uint64_t batches = 0;
  std::uint64_t sends = 0;
};

}  // namespace postgresql_test
