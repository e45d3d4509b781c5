// Opens `registry_file`: connects the SQLite file with the encoding of its rows and with its writer.
#pragma once

#include "core/runtime/registry_file/registry_writer.hpp"
#include "processhub/config.hpp"
#include "processhub/export.hpp"
#include "processhub/result.hpp"

namespace processhub::runtime {

/// The error names the option and the file.
Result<RegistryFile> open_registry_file(const HubConfig& config, RegistryWriter::Report report);
/// What open_registry_file() would refuse, except that the file is in use. It creates nothing.
PROCESSHUB_API Result<void> check_registry_file(const HubConfig& config);

}  // namespace processhub::runtime
