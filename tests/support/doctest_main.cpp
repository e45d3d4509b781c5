// The main function of every test program; the rest of doctest's implementation is compiled here, once.
#define DOCTEST_CONFIG_IMPLEMENT_WITH_MAIN
#include <doctest/doctest.h>

#include "core/base/check.hpp"

namespace {
[[maybe_unused]] const bool kCostlyChecks = (processhub::costly_checks_enabled = true);
}
