// A store's answer as text, for comparisons. It omits the times and numbers that each store draws itself.
#pragma once

#include <sstream>

#include <nlohmann/json.hpp>

#include "core/store/store.hpp"

namespace processhub::store {

inline constexpr std::uint64_t kFarExpiry = std::uint64_t{1} << 61U;

inline std::string text(const std::shared_ptr<const Bytes>& bytes) { return bytes ? *bytes : "none"; }

struct AnswerWriter {
  void operator()(const auto&... fields) { ((write(fields), out << ' '), ...); }

  void write(const auto& field) {
    if constexpr (requires { out << field; })
      out << field;
    else
      for (const auto& one : field) (*this)(one);
  }
  void write(const Generation& generation) { out << generation.str(); }
  void write(const Notes::value_type& note) { (*this)(note.first, note.second); }
  void write(const Row& r) {
    (*this)(r.uid.str(), r.id, r.generation, r.erased, r.revision, text(r.spec), text(r.record));
  }
  void write(const TableEntry& e) { (*this)(e.table, e.key, e.value.value()); }
  void write(const Message& m) {
    (*this)(m.receiver, m.name, m.body, m.delay, m.attempts, m.retry_at, m.error, m.tag, m.origin);
  }
  void write(const Totals& t) {
    (*this)(t.entities, t.messages, t.dead_letters, t.reminders_due, t.delayed, t.delayed_due);
  }
  void write(const View& v) {
    (*this)(v.id, v.type, v.shape, v.json.empty() ? "" : nlohmann::json::parse(v.json).dump());
  }
  void write(const KeyRow& r) {
    (*this)(r.receiver, r.of_send, r.key.name.caller, r.key.name.key, r.key.request,
            static_cast<int>(r.key.outcome), r.key.answer, r.expires >= kFarExpiry ? r.expires : 0);
  }

  std::ostringstream out{};
};

void write_fields(AnswerWriter& write, const auto& a) {
  write(static_cast<int>(a.outcome));
  if constexpr (requires { a.latest; }) write(a.latest);
  if constexpr (requires { a.revision; }) write(a.revision);
  if constexpr (requires { a.record; }) write(text(a.record));
  if constexpr (requires { a.holder; }) write(a.holder, a.was_holder_lost, a.record ? 0 : a.forgotten);
  if constexpr (requires { a.upto; }) write(a.upto, a.totals.has_value(), a.totals.value_or(Totals()));
  if constexpr (requires { a.messages; })
    write(a.messages, a.messages.empty() || a.now >= a.messages[0].sent);
  if constexpr (requires { a.more; }) write(a.more);
  if constexpr (requires { a.rows; }) write(a.rows);
  if constexpr (requires { a.ids; }) write(a.ids);
  if constexpr (requires { a.entries; }) write(a.entries);
  if constexpr (requires { a.keys; }) write(a.keys);
  if constexpr (requires { a.views; }) write(a.views);
  if constexpr (requires { a.notes; }) write(a.notes);
  if constexpr (requires { a.stored; }) write(a.stored);
  if constexpr (requires { a.stored_version; }) write(a.stored_version);
  if constexpr (requires { a.has_messages; }) write(a.has_messages);
  if constexpr (requires { a.is_repeat; }) write(a.is_repeat);
  if constexpr (requires { a.last_due; }) write(a.last_due);
  if constexpr (requires { a.next_in; }) write(a.next_in);
  if constexpr (requires { a.tombstones; }) write(a.tombstones);
  if constexpr (requires { a.receiver; }) write(a.receiver);
  if constexpr (requires { a.living_child; }) write(a.living_child);
  if constexpr (requires { a.cleared; }) write(a.cleared, a.next);
  if constexpr (requires { a.others; }) write(a.erased, '|', a.others);
  if constexpr (requires { a.hashes; }) a.hashes ? write(*a.hashes) : write("no list");
  if constexpr (requires { a.examined; }) write(a.examined, a.next);
}

inline std::string answer_text(const Request& request, Answer answer) {
  AnswerWriter writer;
  std::visit([&]<class R>(const R&) { write_fields(writer, answer_to<R>(answer)); }, request);
  return writer.out.str();
}

}  // namespace processhub::store
