#include "core/runtime/admin/admin_children.hpp"

#include <optional>

#include "core/api/call_status.hpp"
#include "core/protocol/wire/codec.hpp"
#include "core/runtime/admin/admin_json.hpp"

namespace processhub::runtime {
namespace {

/// A map of at most 15 fields, which its first byte counts.
class PackedMap {
 public:
  explicit PackedMap(Bytes& out) : out_(out), head_(out.size()), writer_(out) { out.push_back('\x80'); }

  /// Its value is written next.
  protocol::Writer& field(std::string_view name) {
    ++out_[head_];
    writer_.text(name);
    return writer_;
  }
  void error(const std::optional<Error>& error) {
    if (!error) return;
    field("code").text(to_string(error->code));
    field("error").text(error->message);
  }
  void instances(const std::vector<Instance>& all) {
    field("instances").array(all.size());
    for (const auto& instance : all) {
      PackedMap one(out_);
      one.field("generation").text(instance.generation.str());
      one.field("node").text(instance.ref.node.name());
      one.field("ref").text(instance.ref.str());
      one.field("role").text(to_string(instance.role));
      one.field("state").text(to_string(instance.state));
    }
  }

 private:
  Bytes& out_;
  const std::size_t head_;
  protocol::Writer writer_;
};

void pack_child(Bytes& out, const ChildInfo& child) {
  PackedMap map(out);
  if (child.spec.durable) map.field("durable").boolean(true);
  if (!child.failure.empty()) map.field("failure").text(child.failure);
  map.field("id").text(child.spec.id);
  map.instances(child.instances);
  if (!child.spec.parent.empty()) map.field("parent").text(child.spec.parent);
  map.field("tag").text(child.spec.tag);
  map.field("type").text(child.spec.type);
}

}  // namespace

Bytes packed(const ChildInfo& child) {
  Bytes out;
  pack_child(out, child);
  return out;
}

Bytes packed(const std::vector<ChildInfo>& children) {
  Bytes out;
  protocol::Writer(out).array(children.size());
  for (const auto& child : children) pack_child(out, child);
  return out;
}

Bytes packed(const StartResult& result) {
  Bytes out;
  PackedMap map(out);
  map.field("children").array(result.children.size());
  for (const auto& child : result.children) {
    PackedMap one(out);
    one.error(child.error);
    one.field("id").text(child.id);
    one.instances(child.instances);
  }
  if (!result) map.error(first_cause(result.errors()));
  map.field("rolled_back").boolean(result.rolled_back);
  map.field("status").text(status_name(result.status));
  return out;
}

Bytes packed(const StopResult& result, std::string_view after) {
  Bytes out;
  PackedMap map(out);
  if (!after.empty()) map.field("after").text(after);
  map.field("children").array(result.children.size());
  for (const auto& child : result.children) {
    PackedMap one(out);
    one.error(child.error);
    one.field("id").text(child.id);
    put(one.field("nodes"), child.nodes);
  }
  if (!result) map.error(first_cause(result.errors()));
  map.field("status").text(status_name(result.status));
  return out;
}

}  // namespace processhub::runtime
