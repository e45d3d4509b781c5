// The main function of every test program; the rest of doctest's implementation is compiled here, once.
#define DOCTEST_CONFIG_IMPLEMENT
#include <doctest/doctest.h>

#include "core/base/check.hpp"
#include "processhub/host.hpp"
#include "tests/support/hosted_types.hpp"

namespace {
[[maybe_unused]] const bool kCostlyChecks = (processhub::costly_checks_enabled = true);
}

int main(int argc, char** argv) {
  processhub::run_if_host(argc, argv, processhub::test::hosted_types());
  return doctest::Context(argc, argv).run();
}
