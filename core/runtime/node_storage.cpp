#include "core/runtime/node_storage.hpp"

#include <chrono>
#include <future>
#include <utility>

#include "core/protocol/quorum/vote_storage.hpp"
#include "core/protocol/wire/crash_mark.hpp"

namespace processhub::runtime {

namespace {

/// `what` begins the error.
Result<store::Notes> read_notes(store::Store& from, std::string prefix, const std::string& what) {
  constexpr std::chrono::seconds kPatience{10};
  const auto read = std::make_shared<std::promise<store::Notes>>();
  auto answer = read->get_future();
  from.ask(store::ReadNotes{std::move(prefix)},
           [read](store::ReadNotes::Answer stored) { read->set_value(std::move(stored.notes)); });
  if (answer.wait_for(kPatience) != std::future_status::ready)
    return {ErrorCode::system, what + " cannot be read: no answer within 10 s. " + from.trouble()};
  return answer.get();
}

Result<store::Notes> read_notes_of_node(store::Store& from, const HubConfig& config) {
  const auto what = std::string(config.crash_file.empty() ? "store" : "crash_file") + ": the crash marks";
  store::Notes notes;
  for (auto prefix : {std::string(protocol::kCrashNotes), protocol::vote_note(config.name)}) {
    auto some = read_notes(from, std::move(prefix), what);
    if (!some) return some;
    notes.merge(*some);
  }
  return notes;
}

Result<RegistryFile> registry_file_of(const HubConfig& config, const HubParts& parts, const Logger& log,
                                      const NodeStorage* before) {
  if (config.registry_file.empty()) return RegistryFile{};
  if (before != nullptr) return RegistryFile{before->registry.writer, nullptr};
  return parts.open_registry_file(config, [&log, path = config.registry_file](const std::string& trouble) {
    if (trouble.empty()) return log.info(LogPart::hub, "registry_file is written again");
    log.error(LogPart::hub, "registry_file cannot be written: " + path + ": " + trouble);
  });
}

}  // namespace

Result<NodeStorage> NodeStorage::open(const HubConfig& config, const HubParts& parts, const Logger& log,
                                      const NodeStorage* before) {
  NodeStorage out;
  if (!config.store.empty()) {
    auto opened = parts.open_store(config, [&log](const std::string& trouble) {
      if (trouble.empty()) return log.info(LogPart::children, "the store answers again");
      log.error(LogPart::children, "durable children wait, their store does not answer: " + trouble);
    });
    if (!opened) return opened.error();
    out.children = std::move(*opened);
  }
  if (!config.crash_file.empty()) {
    auto opened = parts.open_crash_file(config, [&log](const std::string& trouble) {
      if (trouble.empty()) return log.info(LogPart::hub, "crash_file is writable again");
      log.error(LogPart::hub, "crash_file cannot be written: " + trouble);
    });
    if (!opened) return opened.error();
    out.notes = std::move(*opened);
  } else if (out.children && out.children->keeps_notes()) {
    out.notes = out.children;
  } else if (out.children) {
    return Error{
        ErrorCode::invalid,
        "store: this role cannot store quarantined children and quorum votes: grant it INSERT, UPDATE "
        "and DELETE on processhub_about, or set crash_file"};
  }
  auto registry = registry_file_of(config, parts, log, before);
  if (!registry) return registry.error();
  out.registry = std::move(*registry);
  if (!out.notes) return out;
  auto notes = read_notes_of_node(*out.notes, config);
  if (!notes) return notes.error();
  if (out.children && out.children != out.notes && out.children->keeps_notes()) {
    // Marks from before crash_file was set still hold. The file has their releases.
    auto earlier = read_notes_of_node(*out.children, config);
    if (!earlier) return earlier.error();
    earlier->erase(protocol::vote_note(config.name));
    notes->merge(*earlier);
  }
  if (out.children && out.children->keeps_notes()) {
    const std::string name(protocol::kSubscriptionNote);
    auto stored = read_notes(*out.children, name, "store: the durable subscriptions");
    if (!stored) return stored.error();
    out.subscription_note = (*stored)[name];
  }
  out.notes_at_start = std::move(*notes);
  return out;
}

void NodeStorage::close() const {
  if (children) children->close();
  if (notes && notes != children) notes->close();
}

}  // namespace processhub::runtime
