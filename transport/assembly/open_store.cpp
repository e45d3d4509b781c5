#include "transport/assembly/open_store.hpp"

#include <string_view>
#include <utility>

#include "core/store/postgresql/postgresql_store.hpp"
#include "core/store/sqlite/sqlite_store.hpp"
#include "core/store/sqlite/store_file.hpp"

namespace processhub::store {

namespace {

/// `more`: what both functions take after the place.
template <class Function, class... More>
auto by_scheme(const std::string& where, Function& sqlite, Function& postgresql, const More&... more)
    -> decltype(sqlite(where, more...)) {
  constexpr std::string_view kSqlite = "sqlite:";
  if (where.starts_with(kSqlite)) return sqlite(where.substr(kSqlite.size()), more...);
  if (where.starts_with("postgresql://") || where.starts_with("postgres://"))
    return postgresql(where, more...);
  const auto cut = where.find_first_of(":=");  // a password may follow
  return {ErrorCode::invalid,
          "store: '" + (cut == std::string::npos ? where : where.substr(0, cut + 1) + "...") +
              "' is not a supported store; expected sqlite:FILE or postgresql://HOST/DATABASE"};
}

/// The same complaint, about the option that names this file.
Error of_crash_file(const Error& of_store) {
  return {of_store.code, "crash_file" + of_store.message.substr(of_store.message.find(':'))};
}

}  // namespace

Result<std::shared_ptr<Store>> open_crash_file(const std::string& path, const std::string& hub_id,
                                               StoreThread::Report report) {
  auto backend = open_sqlite(path, hub_id, 1);  // it holds only notes
  if (!backend) return of_crash_file(backend.error());
  return std::shared_ptr<Store>(std::make_shared<StoreThread>(std::move(*backend), std::move(report)));
}

Result<void> check_crash_file(const std::string& path, const std::string& hub_id) {
  const auto checked = check_sqlite(path, hub_id);
  return checked ? Result<void>() : of_crash_file(checked.error());
}

Result<std::string> check_store(const std::string& where, const std::string& hub_id) {
  return by_scheme(where, check_sqlite, check_postgresql, hub_id);
}

Result<runtime::UnreadableStates> check_stored_states(const std::string& where, const std::string& hub_id,
                                                      const WorkerTypes& types) try {
  const auto id = check_store(where, hub_id);
  if (!id) return id.error();
  if (id->empty()) return runtime::UnreadableStates();
  const auto snapshot = by_scheme(where, snapshot_of_sqlite, snapshot_of_postgresql, *id);
  if (!snapshot) return snapshot.error();
  return runtime::find_unreadable_states(**snapshot, types);
} catch (const std::exception& e) {
  return {ErrorCode::system, std::string("store: its states cannot be read: ") + e.what()};
}

Result<std::shared_ptr<Store>> open_store(const std::string& where, const std::string& hub_id,
                                          StoreThread::Report report) {
  auto backend = by_scheme(where, open_sqlite, open_postgresql, hub_id, kLatestFormat);
  if (!backend) return backend.error();
  return std::shared_ptr<Store>(std::make_shared<StoreThread>(std::move(*backend), std::move(report)));
}

}  // namespace processhub::store
