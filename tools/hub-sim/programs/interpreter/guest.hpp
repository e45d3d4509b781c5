// Guest: the durable entity that a Crowd calls.
#pragma once

#include "processhub/processhub.hpp"

namespace processhub::programs {

struct Visit {
  using ph_answer = void;
  bool lingers = false;
  PROCESSHUB_FIELDS(lingers)
};

struct Guest : Worker {
  static void handlers(Handlers<Guest>& h) { h.on<&Guest::visit>(); }
  int& state() { return visits; }
  Task<> visit(Visit m) {
    ++visits;
    // Longer than a node waits for an eviction before it refuses calls.
    if (m.lingers) co_await ctx().sleep(std::chrono::milliseconds(800));
  }
  int visits = 0;
};

}  // namespace processhub::programs
