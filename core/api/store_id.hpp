// The id of a store. Its name is in its tables, and so in each copy of them: the id of a file goes on with
// which file of which machine it is.
#pragma once

#include <string>
#include <string_view>

namespace processhub::store {

inline constexpr char kFileFollows = '@';

inline std::string_view name_in(std::string_view id) { return id.substr(0, id.find(kFileFollows)); }
inline bool names_file(std::string_view id) { return name_in(id) != id; }

/// Earlier versions name no file.
inline bool same_store(std::string_view a, std::string_view b) {
  return names_file(a) && names_file(b) ? a == b : name_in(a) == name_in(b);
}

/// HubConfig::store for logs and peers. The address of a server may have a password.
inline std::string shown_store(const std::string& where) {
  return where.starts_with("postgres") ? "PostgreSQL" : where;
}

}  // namespace processhub::store
