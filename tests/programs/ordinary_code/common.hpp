// The API as people type it: with temporaries, in loops, in lambdas and twice. This program is compiled with
// AddressSanitizer, so whatever dangles fails a test.
#pragma once

#include <doctest/doctest.h>

#include <string>

// The keywords of Qt.
#define signals public
#define slots
#define emit
#include <processhub/plugin.hpp>
#include <processhub/processhub.hpp>
#include <processhub/workflow.hpp>

namespace ph = processhub;
using namespace std::chrono_literals;

/// Too long to lie inside a std::string.
inline std::string long_text() { return "a text that is too long for a short string"; }

/// A node with a store of its own.
ph::Hub start_hub(ph::WorkerTypes types);

/// The types that also run in hosts.
void add_coroutine_types(ph::WorkerTypes& types);
