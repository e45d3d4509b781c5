// The values that a node returns to its C++ host, in the wire codec.
#pragma once

#include <string>
#include <vector>

#include "core/protocol/wire/note_text.hpp"
#include "core/protocol/wire/request_codec.hpp"
#include "core/runtime/hosts/host_frames.hpp"
#include "processhub/caller_info.hpp"
#include "processhub/topic.hpp"

namespace processhub::runtime::host {

/// The result of `context`.
struct ContextFacts {
  std::string role{};
  std::uint64_t epoch = 0;
  std::uint32_t restarts = 0;
  bool recovered = false;
  std::string call_id{};
  Metadata metadata{};
  CallerInfo::Kind caller_kind{};
  std::string caller{};
  std::string user{};
  PROCESSHUB_FIELDS(role, epoch, restarts, recovered, call_id, metadata, caller_kind, caller, user)
};

struct News {
  std::string id{};
  std::string state{};
  NodeId node{};
  Generation generation{};
  std::string why{};
  PROCESSHUB_FIELDS(id, state, node, generation, why)
};

/// The result of `table_keep` and `table_read`.
struct TablePlace {
  std::uint64_t storage = 0;
  std::uint32_t number = 0;
  bool is_stored = false;
  std::vector<Bytes> keys_and_values{};
  PROCESSHUB_FIELDS(storage, number, is_stored, keys_and_values)
};

}  // namespace processhub::runtime::host

/// For a public struct, which has no list of fields of its own. The fields are written as `v.name`.
#define PH_HOST_VALUE(Type, ...)                                              \
  template <>                                                                 \
  struct Codec<Type> {                                                        \
    static void put(Writer& w, const Type& v) { put_fields(w, __VA_ARGS__); } \
    static void get(Reader& r, Type& v) { get_fields(r, __VA_ARGS__); }       \
  }

namespace processhub::protocol::detail {

PH_HOST_VALUE(Error, v.code, v.message, v.answered, v.reason);
PH_HOST_VALUE(WorkerRef, v.node, v.serial);
PH_HOST_VALUE(Instance, v.ref, v.role, v.state, v.generation);
PH_HOST_VALUE(ChildInfo, v.spec, v.uid, v.instances, v.failure);
PH_HOST_VALUE(ChildStarted, v.id, v.instances, v.error);
PH_HOST_VALUE(StartResult, v.status, v.rolled_back, v.children, v.failure);
PH_HOST_VALUE(ChildStopped, v.id, v.nodes, v.error);
PH_HOST_VALUE(StopResult, v.status, v.children, v.failure);
PH_HOST_VALUE(NodeInfo, v.id, v.endpoint, v.state, v.zone, v.weight);
PH_HOST_VALUE(HubStats, v.messages_in, v.messages_out, v.published, v.gaps, v.resends, v.bad_frames,
              v.send_refusals, v.dead_letters, v.topics_missed, v.worker_crashes, v.loop_lag_max,
              v.loop_lag_avg, v.queue_wait_max);
PH_HOST_VALUE(HubStatus, v.node, v.hub_id, v.locked, v.partitioned, v.joined, v.children_local,
              v.children_total, v.digest, v.stats);
PH_HOST_VALUE(TopicMessage, v.topic, v.message, v.body, v.publisher, v.number, v.missed, v.reliable, v.order);

}  // namespace processhub::protocol::detail

#undef PH_HOST_VALUE
