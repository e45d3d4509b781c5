#include "processhub/detail/kept_bytes.hpp"

#include <atomic>
#include <cstddef>
#include <string>

namespace processhub::detail {

struct KeptBytes::Shared {
  const std::string bytes;
  std::atomic<std::size_t> owners{1};
};

KeptBytes::KeptBytes(std::string_view bytes) : shared_(new Shared{std::string(bytes)}) {}

std::string_view KeptBytes::view() const { return shared_ == nullptr ? std::string_view() : shared_->bytes; }

void KeptBytes::add_owner() noexcept { shared_->owners.fetch_add(1, std::memory_order_relaxed); }

void KeptBytes::remove_owner() noexcept {
  if (shared_->owners.fetch_sub(1, std::memory_order_acq_rel) == 1) delete shared_;
}

}  // namespace processhub::detail
