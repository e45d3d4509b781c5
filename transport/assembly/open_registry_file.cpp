#include "transport/assembly/open_registry_file.hpp"

#include <exception>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "core/store/sqlite/row_file.hpp"
#include "core/store/sqlite/store_file.hpp"

namespace processhub::runtime {

namespace {

/// Calls use(read_row), which adds the rows of the file to `content`.
template <class Use>
Result<void> read_registry_file(const HubConfig& config, protocol::RegistryUpdate& content, const Use& use) {
  const auto& path = config.registry_file;
  try {
    if (const auto fit = store::check_place(path); !fit) {
      const auto& of_store = fit.error().message;
      return {fit.error().code, "registry_file" + of_store.substr(of_store.find(':'))};
    }
    use([&](std::string_view key, std::string_view value) { return read_row(key, value, content); });
    return {};
  } catch (const std::exception& error) {
    return {ErrorCode::invalid, "registry_file: " + path + ": " + error.what()};
  }
}

}  // namespace

Result<RegistryFile> open_registry_file(const HubConfig& config, RegistryWriter::Report report) {
  auto content = std::make_shared<protocol::RegistryUpdate>();
  std::shared_ptr<store::RowFile> file;
  const auto opened = read_registry_file(config, *content, [&](const auto& read_row) {
    file = std::make_shared<store::RowFile>(config.registry_file, config.hub_id, read_row);
  });
  if (!opened) return opened.error();
  auto write = std::bind_front(&store::RowFile::write, std::move(file));
  return RegistryFile{std::make_shared<RegistryWriter>(std::move(write), std::move(report)),
                      std::move(content)};
}

Result<void> check_registry_file(const HubConfig& config) {
  protocol::RegistryUpdate content;
  return read_registry_file(config, content, [&](const auto& read_row) {
    store::RowFile::check(config.registry_file, config.hub_id, read_row);
  });
}

}  // namespace processhub::runtime
