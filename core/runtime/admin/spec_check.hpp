// Whether a child of a running cluster is what a file says of it. Any thread.
#pragma once

#include "processhub/child.hpp"
#include "processhub/export.hpp"
#include "processhub/payload.hpp"

namespace processhub::runtime {

/// `looked_up`: what a node answers to the admin verb `lookup`. What is masked there counts as equal, and so
/// does metadata if `spec` has none: it may have been set since.
PROCESSHUB_API bool runs_as(const ChildSpec& spec, const Bytes& looked_up);

}  // namespace processhub::runtime
