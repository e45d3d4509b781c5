// The changes of a WorkerCell's state that its turns and timers make. Each function takes the shard's lock
// itself, unless it is given one.
//
//   queued -> running -> idle | queued | frozen | gone        idle, frozen -> queued
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/worker/worker_engine.hpp"

namespace processhub::runtime {

// -- a turn

/// Makes the worker this thread's, with its mailbox as the batch, and sets `now`. False: it is not due, or
/// the gate parked it.
bool claim_turn(const CellPtr& cell, const Runner& runner, Time& now);
/// The same without asking the gate: no user code but the destructor will run.
bool claim_turn_to_end(WorkerCell& cell, const Runner& runner);
/// The batch is done: takes the next one, if mail has arrived meanwhile. `used` are emptied items.
bool take_more_mail(WorkerCell& cell, MailQueue& used);
/// Ends the turn. The worker is idle then, or scheduled again if something waits.
void release_turn(const CellPtr& cell, MailQueue used);
/// Before an object is constructed. True: its host is not ready, so the turn has ended. The worker stays
/// queued, as at a closed gate.
bool awaits_host(const CellPtr& cell);

// -- exclusive handlers

/// In a turn, before the handler runs: messages stay in the mailbox from now on.
void begin_exclusive(WorkerCell& cell);
/// Any thread.
void end_exclusive(const CellPtr& cell);
/// Takes the first call with such a trace out of the mailbox; null if there is none. Walks the mailbox.
std::unique_ptr<MailItem> take_held_call(WorkerCell& cell, const std::function<bool(const Trace&)>& wanted);

// -- start and move

/// on_start has returned.
void mark_up(WorkerCell& cell);
/// A worker that is only prepared waits from now on. False: it has to stop.
bool park_prepared(WorkerCell& cell);
/// True if the freeze wants its state.
bool begin_saving(WorkerCell& cell);
/// Completes a freeze. False: the worker goes on, and its turn must be released.
bool answer_freeze(WorkerCell& cell, protocol::event::WorkerFrozen frozen);

// -- inspection

/// Any thread. False: the worker does not run, or too many inspectors wait for it.
bool add_inspector(const CellPtr& cell, Inspector inspector);
std::vector<Inspector> take_inspectors(WorkerCell& cell);

// -- passivation

/// The idle timer that was armed for `due` has fired.
void check_idle(const CellPtr& cell, SteadyTime due);
/// True once after check_idle() has found the worker idle, unless mail has arrived.
bool take_passivation_order(WorkerCell& cell);
void evict_idle(WorkerEngine& engine, const protocol::effect::EvictIdle& order);
void mark_passivated(WorkerCell& cell);
void mark_activated(WorkerCell& cell);

// -- the end

/// The worker has its shutdown_timeout from now on.
void arm_stop_deadline(WorkerCell& cell);
void check_stop_deadline(const CellPtr& cell);
/// The stop of an entity is a call, and waits in the mailbox. A handler that keeps it waiting is interrupted.
/// The first is called when the stop arrives, with or without the lock.
void watch_stop(const WorkerCell& cell);
void check_waiting_stop(const CellPtr& cell);
/// Ends a running worker whose thread does not return from user code, and releases the lock. False, and the
/// lock is kept: the thread is not in user code.
bool give_up(WorkerTable::Locked& shard, WorkerCell& cell, const std::string& why);
/// Takes the worker out of the table. Returns the messages that it has not handled.
std::vector<protocol::PostedMessage> remove_cell(WorkerCell& cell);
/// Removes the worker and notifies the core.
void announce_down(WorkerCell& cell, Ending ending);

}  // namespace processhub::runtime
