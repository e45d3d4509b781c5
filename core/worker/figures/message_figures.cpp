#include "core/worker/figures/message_figures.hpp"

#include "core/api/error_text.hpp"
#include "core/api/sending.hpp"

namespace processhub::runtime {

namespace {

/// What equal failures of different workers have in common. The text of a returned error may hold users'
/// data.
std::string_view cause_of(const Error& error) {
  if (!error.reason.empty()) return error.reason;
  const auto at = error.message.find(kCrashedBecause);
  if (error.code != ErrorCode::worker_crashed || at == std::string::npos) return to_string(error.code);
  return std::string_view(error.message).substr(at + 1);
}

constexpr std::size_t kLongestCause = 200;

}  // namespace

void MessageFigures::note_error(const Error& error, Time now) {
  errors_.fetch_add(1, std::memory_order_relaxed);
  owner->note_failure(error, now);
}

std::uint64_t MessageFigures::handled() const {
  std::uint64_t sum = 0;
  for (const auto& stripe : stripes_) sum += stripe.handled.load(std::memory_order_relaxed);
  return sum;
}

void MessageFigures::note(const Breakdown& times) {
  const LockGuard lock(mutex_);
  if (times.mailbox) times_.mailbox.note(*times.mailbox);
  times_.handler.note(times.handler);
  if (times.store) times_.store.note(*times.store);
}

MessageTotals MessageFigures::read() const {
  const LockGuard lock(mutex_);
  auto totals = times_;
  totals.type = type;
  totals.message = message;
  totals.errors = errors_.load(std::memory_order_relaxed);
  totals.handled = handled();
  return totals;
}

TypeFigures::TypeFigures(const WorkerClass& type, bool has_room)
    : last_(has_room ? type.handlers.size() : 0), rows_(last_ + 1), totals_{type.type} {
  for (std::size_t i = 0; i <= last_; ++i) {
    rows_[i].type = type.type;
    rows_[i].message = i < last_ ? type.handlers[i].name : "*";
    rows_[i].owner = this;
  }
}

std::uint64_t TypeFigures::attempts() const {
  auto sum = totals_.failed_starts;
  for (const auto& row : rows_) sum += row.handled();
  return sum;
}

std::uint64_t TypeFigures::workflow_ends() const {
  std::uint64_t sum = 0;
  for (const auto& [status, count] : totals_.ended) sum += count;
  return sum;
}

void TypeFigures::note_failure(const Error& error, Time now) {
  const LockGuard lock(mutex_);
  failures_.note(now, cause_of(error).substr(0, kLongestCause), is_passing(error),
                 [this]() PH_REQUIRES(mutex_) { return attempts(); });
}

void TypeFigures::note_failed_start(std::string_view why, Time now) {
  const auto cause = std::string("did not start: ").append(why.substr(0, kLongestCause));
  const LockGuard lock(mutex_);
  ++totals_.failed_starts;
  failures_.note(now, cause, true, [this]() PH_REQUIRES(mutex_) { return attempts(); });
}

void TypeFigures::note_workflow_end(std::string_view status, const Error* failure, Time now) {
  const LockGuard lock(mutex_);
  ++totals_.ended[status];
  if (failure == nullptr) return;
  const bool is_fault = is_passing(*failure) && failure->code != ErrorCode::timeout;  // as of a `receive`
  failed_workflows_.note(now, cause_of(*failure).substr(0, kLongestCause), is_fault,
                         [this]() PH_REQUIRES(mutex_) { return workflow_ends(); });
}

TypeTotals TypeFigures::totals() const {
  const LockGuard lock(mutex_);
  return totals_;
}

void TypeFigures::add_recent_failures(Time now, std::vector<RecentFailures>& out) const {
  const LockGuard lock(mutex_);
  for (auto [of, recent] : {std::pair("workflow", failed_workflows_.read(now, workflow_ends())),
                            std::pair("type", failures_.read(now, attempts()))}) {
    if (!recent) continue;
    recent->of = of;
    recent->name = totals_.type;
    recent->commonest = storable_text(recent->commonest);
    out.push_back(std::move(*recent));
  }
}

TypeFigures& FigureTable::of(const WorkerClass& type) {
  const LockGuard lock(mutex_);
  const auto [at, is_new] = types_.try_emplace(type.type, type, rows_ + type.handlers.size() < kMostRows);
  if (is_new) rows_ += at->second.rows().size();
  return at->second;
}

std::vector<MessageTotals> FigureTable::read() const {
  std::vector<MessageTotals> all;
  const LockGuard lock(mutex_);
  for (const auto& [name, type] : types_)
    for (const auto& row : type.rows())
      if (auto totals = row.read(); totals.handled != 0) all.push_back(std::move(totals));
  return all;
}

std::vector<TypeTotals> FigureTable::read_types() const {
  const LockGuard lock(mutex_);
  std::vector<TypeTotals> all;
  all.reserve(types_.size());
  for (const auto& [name, type] : types_) all.push_back(type.totals());
  return all;
}

std::vector<RecentFailures> FigureTable::recent_failures(Time now) const {
  std::vector<RecentFailures> all;
  const LockGuard lock(mutex_);
  for (const auto& [name, type] : types_) type.add_recent_failures(now, all);
  return all;
}

}  // namespace processhub::runtime
