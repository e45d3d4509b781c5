#include "transport/assembly/open_store.hpp"

#include <string_view>
#include <utility>

#include "core/store/postgresql/postgresql_store.hpp"
#include "core/store/sqlite/sqlite_store.hpp"
#include "core/store/sqlite/store_file.hpp"

namespace processhub::store {

namespace {

template <class T>
using OfStore = Result<T>(const std::string& where, const std::string& hub_id);

template <class T>
Result<T> by_scheme(const std::string& where, const std::string& hub_id, OfStore<T>& sqlite,
                    OfStore<T>& postgresql) {
  constexpr std::string_view kSqlite = "sqlite:";
  if (where.starts_with(kSqlite)) return sqlite(where.substr(kSqlite.size()), hub_id);
  if (where.starts_with("postgresql://") || where.starts_with("postgres://"))
    return postgresql(where, hub_id);
  const auto cut = where.find_first_of(":=");  // a password may follow
  return {ErrorCode::invalid,
          "store: '" + (cut == std::string::npos ? where : where.substr(0, cut + 1) + "...") +
              "' is none that this program knows; it may be sqlite:FILE or postgresql://HOST/DATABASE"};
}

/// The same complaint, about the option that names this file.
Error of_crash_file(const Error& of_store) {
  return {of_store.code, "crash_file" + of_store.message.substr(of_store.message.find(':'))};
}

}  // namespace

Result<std::shared_ptr<Store>> open_crash_file(const std::string& path, const std::string& hub_id,
                                               StoreThread::Report report) {
  auto opened = open_store("sqlite:" + path, hub_id, std::move(report));
  return opened ? opened : of_crash_file(opened.error());
}

Result<void> check_crash_file(const std::string& path, const std::string& hub_id) {
  const auto checked = check_sqlite(path, hub_id);
  return checked ? Result<void>() : of_crash_file(checked.error());
}

Result<std::string> check_store(const std::string& where, const std::string& hub_id) {
  return by_scheme(where, hub_id, check_sqlite, check_postgresql);
}

Result<std::shared_ptr<Store>> open_store(const std::string& where, const std::string& hub_id,
                                          StoreThread::Report report) {
  auto backend = by_scheme(where, hub_id, open_sqlite, open_postgresql);
  if (!backend) return backend.error();
  return std::shared_ptr<Store>(std::make_shared<StoreThread>(std::move(*backend), std::move(report)));
}

}  // namespace processhub::store
