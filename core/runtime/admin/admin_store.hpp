// What tools ask of the store: to read the records of durable children, to put some there, and to take one
// away. Each answers once, on a thread of the store. `store` may be null.
#pragma once

#include <functional>
#include <string>

#include "core/runtime/admin/admin.hpp"
#include "core/runtime/admin/admin_json.hpp"
#include "core/store/store.hpp"

namespace processhub::runtime {

using AnswerAdmin = std::function<void(AdminResult)>;

/// Which revision of its record is there, since when and by whom.
void describe_record(store::Store* store, const std::string& id, const AnswerAdmin& answer);
/// Of the living children behind an id; empty: from the first on.
void read_records(const AdminHub& hub, const std::string& after, std::uint32_t most,
                  const AnswerAdmin& answer);
/// As read_records() gives them. They live from then on: nodes learn of them in the store. Throws BadRequest
/// for what is no record; then nothing has been stored.
void import_records(store::Store* store, const Json& records, const AnswerAdmin& answer);
/// {"index", "error", "of_class"?} of the first record that cannot be imported as it is; null if all can.
/// `lenient`: a field that the class does not know is never taken for a misspelling.
Json first_mistake(const AdminHub& hub, const Json& records, bool lenient);
void reset_record(store::Store* store, const std::string& id, const AnswerAdmin& answer);

}  // namespace processhub::runtime
