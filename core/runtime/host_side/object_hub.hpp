// ObjectHub and ObjectTables: the hub and the stored tables as an object in a host reaches them. Steps of the
// object only.
#pragma once

#include <utility>

#include "core/runtime/host_side/object_context.hpp"
#include "core/worker/request_hub.hpp"
#include "processhub/detail/table_storage.hpp"

namespace processhub::runtime {

class ObjectHub final : public RequestHub<ObjectHub> {
 public:
  explicit ObjectHub(ObjectContext& context) : context_(context) {}

  template <request::IsRequest R>
  void submit(R asked, Then<typename R::Answer> then) {
    const auto callback = context_.expect_answer([then = std::move(then)](const Result<Bytes>& answer) {
      if (!answer) return then(answer.error());
      if constexpr (std::is_void_v<typename R::Answer>)
        then({});
      else
        then(protocol::decode_body<typename R::Answer>(*answer).value());
    });
    context_.ask<void>("submit", callback, host::Binary{protocol::encode_request(std::move(asked))});
  }
  void dispatch(std::string name, Bytes body, Scope scope, int priority) override {
    const auto request =
        protocol::encode_request(request::Dispatch{std::move(name), std::move(body), scope, priority});
    context_.ask<void>("submit", 0U, host::Binary{request});
  }
  void cast_to(std::string_view id, std::string_view message, Bytes body, To to) override {
    context_.request("cast", id, message, host::Binary{body}, host::target_of(to));
  }
  void broadcast_all(std::string_view tag, std::string_view message, Bytes body) override {
    context_.request("broadcast", tag, message, host::Binary{body}, true);
  }

  std::optional<ChildInfo> lookup(std::string_view id) const override {
    return query<std::optional<ChildInfo>>(Query::lookup, id);
  }
  std::vector<ChildInfo> list(Scope scope) const override {
    return query<Children>(Query::list, {}, scope == Scope::local);
  }
  std::vector<ChildInfo> by_tag(std::string_view tag) const override {
    return query<Children>(Query::by_tag, tag);
  }
  std::vector<ChildInfo> by_metadata(const Metadata& wanted) const override {
    return query<Children>(Query::by_metadata, encode(wanted));
  }
  std::vector<ChildInfo> children_of(std::string_view parent) const override {
    return query<Children>(Query::children_of, parent);
  }
  std::vector<NodeInfo> nodes(bool include_local, bool include_down) const override {
    return query<std::vector<NodeInfo>>(Query::nodes, {}, include_local, include_down);
  }
  HubStatus status() const override { return query<HubStatus>(Query::status, {}); }

 private:
  using Children = std::vector<ChildInfo>;
  using Query = host::HubQuery;
  template <class T>
  T query(Query what, std::string_view key, bool first = false, bool second = false) const {
    return context_.ask<T>("hub", what, key, first, second);
  }

  ObjectContext& context_;
};

class ObjectTables final : public processhub::detail::TableStorage {
 public:
  explicit ObjectTables(const ObjectContext& context) : context_(context) {}

  bool meet(bool has_changed) override { return context_.ask<bool>("table_meet", has_changed); }
  bool keep(Place& place) override {
    const auto kept = context_.ask<host::TablePlace>("table_keep", place.storage, place.number);
    place = {kept.storage, kept.number};
    return kept.is_stored;
  }
  void write(std::uint32_t table, Bytes key, std::optional<Bytes> value) override {
    context_.request("table_write", table, key, value);
  }
  Place read(std::uint32_t table, const Each& each) override {
    const auto stored = context_.ask<host::TablePlace>("table_read", table);
    const auto& entries = stored.keys_and_values;
    for (std::size_t at = 0; at + 1 < entries.size(); at += 2) each(entries[at], entries[at + 1]);
    return {stored.storage, stored.number};
  }

 private:
  const ObjectContext& context_;
};

}  // namespace processhub::runtime
