#include "processhub/message.hpp"

#include <cmath>
#include <cstddef>
#include <iterator>
#include <memory>
#include <new>
#include <stdexcept>
#include <typeinfo>
#include <utility>

#include "core/api/msgpack_reader.hpp"
#include "core/base/text/strings.hpp"

namespace processhub::detail {

namespace {

/// Makes the objects of a msgpack text in one pass; strings and binaries point into the text. A few bytes can
/// claim billions of elements: every element still owed must have at least one byte left to come from, so
/// what is allocated stays in proportion to the text.
class Builder {
 public:
  Builder(std::string_view bytes, msgpack::zone& zone) : reader_(bytes), zone_(zone) {}

  void build(msgpack::object& root) {
    item(root);
    while (depth_ > 0) {
      auto& list = open_[depth_ - 1];
      if (list.at == list.count) {
        --depth_;
        continue;
      }
      --owed_;
      item(list.next());
    }
    reader_.expect_end();
  }

 private:
  /// An array or map that is being filled; a map's keys and values take turns.
  struct List {
    msgpack::object* items;
    msgpack::object_kv* pairs;
    std::uint64_t count;
    std::uint64_t at;
    msgpack::object& next() {
      const auto i = at++;
      if (items != nullptr) return items[i];
      return i % 2 == 0 ? pairs[i / 2].key : pairs[i / 2].val;
    }
  };

  void item(msgpack::object& to) {
    reader_.next(to);
    if (to.type == msgpack::type::ARRAY) {
      enter(to.via.array.size);
      to.via.array.ptr = open_[depth_ - 1].items = make<msgpack::object>(to.via.array.size);
    } else if (to.type == msgpack::type::MAP) {
      enter(2ULL * to.via.map.size);
      to.via.map.ptr = open_[depth_ - 1].pairs = make<msgpack::object_kv>(to.via.map.size);
    }
  }
  template <class T>
  T* make(std::uint64_t count) {
    if (count == 0) return nullptr;
    auto* memory = static_cast<T*>(zone_.allocate_align(count * sizeof(T), alignof(T)));
    for (std::uint64_t i = 0; i < count; ++i) new (memory + i) T();
    return memory;
  }

  void enter(std::uint64_t elements) {
    owed_ += elements;
    if (owed_ > reader_.left()) throw std::invalid_argument("claims more elements than it has bytes");
    MsgpackReader::check_depth(depth_);
    open_[depth_++] = {nullptr, nullptr, elements, 0};
  }

  MsgpackReader reader_;
  msgpack::zone& zone_;
  std::array<List, MsgpackReader::kMaxDepth> open_;  // filled as far as depth_
  std::uint64_t owed_ = 0;
  std::size_t depth_ = 0;
};

/// The memory of the objects of one text, used again for the next: most messages have a handful of them.
constexpr std::size_t kZoneSize = 2048;
struct SharedZone {
  msgpack::zone zone{kZoneSize};
  bool taken = false;
};
thread_local SharedZone of_this_thread;

thread_local UnknownName unknown_name = UnknownName::is_refused;

/// Of a number that does not fit into a field which takes numbers of its kind.
bool is_too_large(const msgpack::object& found, std::string_view expected) {
  constexpr double kBeyondIntegers = 9.2e18;  // JSON tools send larger whole numbers as these
  switch (found.type) {
    case msgpack::type::FLOAT32:
    case msgpack::type::FLOAT64:
      return std::abs(found.via.f64) > kBeyondIntegers;
    case msgpack::type::POSITIVE_INTEGER:
      return expected.starts_with("a whole number");
    case msgpack::type::NEGATIVE_INTEGER:
      return expected == "a whole number";
    default:
      return false;
  }
}

}  // namespace

std::string element_name(std::string_view container, std::size_t index) {
  return std::string(container) + '[' + std::to_string(index) + ']';
}

std::string element_name(std::string_view container, const msgpack::object& key) {
  if (key.type == msgpack::type::POSITIVE_INTEGER) return element_name(container, key.via.u64);
  if (key.type != msgpack::type::STR) return "a value of " + std::string(container);
  return std::string(container) + "['" + shortened({key.via.str.ptr, key.via.str.size}) + "']";
}

void throw_misfit(std::string_view field, std::string_view expected, const msgpack::object& found,
                  const std::exception& why) {
  const auto begin = std::string(field) + ": ";
  if (dynamic_cast<const std::bad_cast*>(&why) == nullptr)  // a field of this field, or too long a list
    throw std::invalid_argument(begin + why.what());
  if (is_too_large(found, expected)) throw std::invalid_argument(begin + "the number is out of range");
  if (found.type == msgpack::type::MAP && expected == kExpectsMap)
    throw std::invalid_argument(begin + "a key or a value of this map does not fit");
  if (found.type == msgpack::type::ARRAY && expected == kExpectsList)
    throw std::invalid_argument(begin + "the length or an element of this list does not fit");
  static constexpr std::string_view kinds[] = {"null",
                                               "true or false",
                                               "a number of 0 or more",
                                               "a negative number",
                                               "a fraction",
                                               "a string",
                                               "bytes",
                                               "a list",
                                               "a map",
                                               "an extension"};
  const auto type = found.type == msgpack::type::FLOAT32 ? msgpack::type::FLOAT64 : found.type;
  const auto index = static_cast<std::size_t>(type);
  const std::string kind(index < std::size(kinds) ? kinds[index] : "this");
  throw std::invalid_argument(begin + (expected.empty()
                                           ? kind + " is not valid here"
                                           : "expected " + std::string(expected) + ", not " + kind));
}

ReadsState::ReadsState(UnknownName unknown) : outer_(std::exchange(unknown_name, unknown)) {}
ReadsState::~ReadsState() { unknown_name = outer_; }

const msgpack::object_array* labels_of(const msgpack::object& array) {
  const auto is_text = [](const msgpack::object& one) { return one.type == msgpack::type::STR; };
  const auto fields = array.via.array.size - 1;
  const auto& last = array.via.array.ptr[fields].via.map;
  if (last.size != 1) return nullptr;
  const auto& [key, names] = *last.ptr;
  const bool fits = is_text(key) && std::string_view(key.via.str.ptr, key.via.str.size) == kFieldsLabel &&
                    names.type == msgpack::type::ARRAY && names.via.array.size == fields &&
                    std::all_of(begin(names.via.array), end(names.via.array), is_text);
  return fits ? &names.via.array : nullptr;
}

void meet_unknown(std::string_view name, std::string_view known, bool some_are_missing) {
  if (unknown_name == UnknownName::is_skipped) return;
  if (unknown_name == UnknownName::may_be_misspelt && !some_are_missing) return;
  throw std::invalid_argument("unknown field '" + shortened(name) + "'; there " +
                              (known.empty() ? "is none" : "are: " + std::string(known)));
}

const msgpack::object* alternative(const msgpack::object& from, std::size_t known) {
  const bool is_pair = from.type == msgpack::type::ARRAY && from.via.array.size == 2 &&
                       from.via.array.ptr[0].type == msgpack::type::POSITIVE_INTEGER;
  if (!is_pair) throw std::invalid_argument("expected [number of the alternative, its value]");
  const auto index = from.via.array.ptr[0].via.u64;
  if (index >= known)
    throw std::invalid_argument("alternative " + std::to_string(index) + " is not one of the " +
                                std::to_string(known) + " that this program knows");
  return from.via.array.ptr;
}

Unpacked::Unpacked(std::string_view bytes) {
  auto* zone = &of_this_thread.zone;
  if (std::exchange(of_this_thread.taken, true)) {  // a conversion that decodes something inside
    own_ = std::make_unique<msgpack::zone>(kZoneSize);
    zone = own_.get();
  }
  try {
    Builder(bytes, *zone).build(root_);
  } catch (...) {
    release();
    throw;
  }
}

Unpacked::~Unpacked() { release(); }

void Unpacked::release() {
  if (own_) return;
  of_this_thread.zone.clear();
  of_this_thread.taken = false;
}

}  // namespace processhub::detail
