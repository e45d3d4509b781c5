// RegistryWriter: the thread that writes a node's `registry_file`. While the file cannot be written, it
// merges the updates that wait, and retries. Any thread.
#pragma once

#include <condition_variable>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/protocol/registry/file/registry_update.hpp"

namespace processhub::runtime {

class RegistryWriter {
 public:
  /// As store::RowFile::write(). It owns the file.
  using Write = std::function<void(const protocol::RegistryRows& rows, bool replaces_all)>;
  /// Receives why the file cannot be written, and an empty text when it can again. On the writer's thread.
  using Report = std::function<void(const std::string& trouble)>;

  RegistryWriter(Write write, Report report);
  ~RegistryWriter() { close(); }
  RegistryWriter(const RegistryWriter&) = delete;
  RegistryWriter& operator=(const RegistryWriter&) = delete;

  void save(protocol::RegistryUpdate&& update);
  /// The next update replaces the whole content of the file.
  void replace_with_next();
  /// Makes one more attempt to write what waits, then closes the file. One thread at a time.
  void close();
  /// Why the last write failed; empty: it did not.
  std::string trouble() const;

 private:
  struct Queued {
    protocol::RegistryUpdate update{};
    bool replaces_all = false;
  };

  void run();
  /// False: the writer is closing.
  bool wait_for_updates(std::vector<Queued>& updates);
  void write_unwritten();

  Write write_;
  const Report report_;
  mutable Mutex mutex_{};
  std::condition_variable changed_{};
  std::vector<Queued> queue_ PH_GUARDED_BY(mutex_){};
  bool next_replaces_all_ PH_GUARDED_BY(mutex_) = false;
  bool is_closing_ PH_GUARDED_BY(mutex_) = false;
  std::string trouble_ PH_GUARDED_BY(mutex_){};
  // Of the thread alone.
  protocol::RegistryRows unwritten_{};
  bool unwritten_replace_all_ = false;
  std::thread thread_{};
};

/// An open `registry_file`.
struct RegistryFile {
  std::shared_ptr<RegistryWriter> writer{};
  std::shared_ptr<protocol::RegistryUpdate> content{};  ///< as protocol::Identity::registry
};

}  // namespace processhub::runtime
