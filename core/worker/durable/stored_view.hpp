// StoredView: one activation's row in the table of views. The first save writes it, and later saves only if
// it has changed. A class without a view deletes the row of an earlier class. Turns of the worker only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/api/views.hpp"
#include "core/base/hash.hpp"
#include "core/base/mutation.hpp"
#include "core/worker/durable/saves.hpp"

namespace processhub::runtime {

class StoredView {
 public:
  /// The view of the worker's class.
  struct Source {
    std::string_view worker_type{};
    const ViewType* type = nullptr;   ///< null: the class has none
    std::function<Bytes()> encode{};  ///< as ViewEntry::encode; may throw what the user throws
  };

  explicit StoredView(const Saves& saves) : saves_(saves) {}

  Source source{};
  std::uint64_t shape = 0;  ///< Record::view_shape of the last save that has begun

  bool is_outdated() const { return shape != (is_kept() ? source.type->shape() : 0); }
  /// Nothing: the class has no view, or the store cannot keep one yet.
  std::optional<Bytes> encode() const { return is_kept() ? std::optional(source.encode()) : std::nullopt; }
  /// Throws if the row could not be saved. Otherwise the next save writes it.
  void invalidate() {
    if (const auto encoded = encode(); encoded && !encoded->empty()) source.type->to_json(*encoded);
    written_.reset();
  }

  /// Changes::view for what encode() has returned. Throws if it is too large.
  std::shared_ptr<const store::View> change_to(const Bytes& encoded) {
    const auto hash = hash64(encoded);
    if (written_ == hash || (written_ && mutated(Mutation::keeps_first_view))) return nullptr;
    auto row = encoded.empty() ? erase() : row_of(encoded);
    written_ = hash;
    shape = source.type->shape();
    return row;
  }
  std::shared_ptr<const store::View> erase() {
    written_.reset();
    return std::exchange(shape, 0) != 0 ? std::make_shared<const store::View>(store::View{saves_.claim.id})
                                        : nullptr;
  }

 private:
  bool is_kept() const { return source.type != nullptr && saves_.store().format() >= 3; }
  // Inside `?:`, the AddressSanitizer of g++ 12 reports a false error when an aggregate's initializer throws.
  std::shared_ptr<const store::View> row_of(const Bytes& encoded) const {
    return std::make_shared<const store::View>(store::View{saves_.claim.id, std::string(source.worker_type),
                                                           source.type->shape(),
                                                           source.type->to_json(encoded)});
  }

  const Saves& saves_;
  std::optional<std::uint64_t> written_{};  ///< a hash of the last encoded view
};

}  // namespace processhub::runtime
