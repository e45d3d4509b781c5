// SharedLibrary: a dependency that is loaded when a node is configured to use it, so that other programs need
// neither its package nor its time to start. It is never unloaded. Inline, because hubd cannot link the
// hidden symbols of the library.
#pragma once

#include <dlfcn.h>

#include <string>

#include "processhub/result.hpp"

/// In a struct that derives from SharedLibrary: a pointer to the library's function of that name.
#define PH_IMPORT(name) decltype(&::name) const name = find<decltype(&::name)>(#name)

namespace processhub {

class SharedLibrary {
 public:
  /// `file`: a soname, with a folder to try first if it was built against one that the loader does not
  /// search.
  SharedLibrary(const std::string& file, const char* package) : package_(package) {
    for (const auto& place : {file, file.substr(file.rfind('/') + 1)})
      if (handle_ == nullptr) handle_ = ::dlopen(place.c_str(), RTLD_NOW | RTLD_LOCAL);
    if (handle_ == nullptr) failure_ = ::dlerror();
  }

  /// No function may be called unless this has succeeded. `prefix` begins the error.
  Result<void> check(const std::string& prefix = {}) const {
    if (failure_.empty()) return {};
    return {ErrorCode::invalid, prefix + "install the package " + package_ + " (" + failure_ + ")"};
  }

 protected:
  template <class Function>
  Function find(const char* name) {
    if (handle_ == nullptr) return nullptr;
    void* const found = ::dlsym(handle_, name);
    if (found == nullptr) failure_ = ::dlerror();
    return reinterpret_cast<Function>(found);
  }

 private:
  const char* package_;
  void* handle_ = nullptr;
  std::string failure_{};
};

/// Loads it on the first call. Any thread, also while the program exits.
template <class Library>
const Library& loaded() {
  static const auto& library = *new Library;
  return library;
}

}  // namespace processhub
