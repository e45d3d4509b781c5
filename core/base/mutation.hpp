// Bugs on purpose, for the test of the tests: the simulator must find each of them (tests/mutation). In the
// product every question is answered `false` at compile time. To be asked in source files only, never in
// headers: the test links parts that were compiled without.
#pragma once

#include <cstdint>

namespace processhub {

enum class Mutation : std::uint8_t {
  none,
  forgets_removed_starts,       ///< a removed start that is told again comes back
  keeps_what_others_removed,    ///< a snapshot's removals are not applied
  starts_without_release,       ///< starts what another living node still runs
  starts_before_tables,         ///< starts before view and tables are known
  never_takes_over,             ///< orphans stay orphans
  reuses_generation,            ///< a takeover does not raise the epoch
  restart_keeps_generation,     ///< nor a restart the number of restarts
  promotes_without_demotion,    ///< a second active one beside one that still is
  ignores_higher_generation,    ///< goes on beside a later activation elsewhere
  accepts_earlier_life,         ///< an earlier incarnation counts as up while a later one is
  loser_stays,                  ///< of two starts of one id both stay
  never_unlocks,                ///< the lock of a redistribution is not released
  no_gap_repair,                ///< a publication that is missed is not asked for
  no_digests,                   ///< different digests are not compared
  no_resend,                    ///< what was lost on a link is not sent again
  delivers_twice,               ///< a repeated frame of a session is delivered again
  confirms_too_early,           ///< publications are confirmed though some are missing
  answers_too_early,            ///< a start is answered before others confirmed it
  no_timeouts,                  ///< calls have no deadline
  leaves_at_once,               ///< a leaving node does not hand over first
  forgets_last_words,           ///< a leave counts before the rows that belong to it
  no_lease,                     ///< turns go on though no quorum answers
  takes_over_at_once,           ///< the children of a node out of reach, which may have a lease
  thaws_after_commit,           ///< a child goes on though its target was told to run it
  overtakes_moves,              ///< new messages to a child that moved do not wait for earlier ones
  direct_at_once,               ///< threads hand messages to a child that came here, earlier ones or not
  data_path_overtakes,          ///< the data path sends a message although earlier ones wait
  merges_twice,                 ///< a state that comes again is merged again
  activates_without_state,      ///< a child that moved starts from its args
  forgets_votes,                ///< who proposes does not ask what was accepted before
  parent_crashes_alone,         ///< children that crash with their parent run on
  orphans_live_on,              ///< what has lost its parent in a cut stays
  speaks_before_it_is_safe,     ///< a durable child's answers leave before its state is saved
  handles_repeated_calls,       ///< a durable child does what it did again
  ignores_the_referee,          ///< it goes on though the store lets another one save
  forgets_records,              ///< it starts from its args each time
  late_saves_count,             ///< the store takes the save of an earlier generation
  forgets_to_erase,             ///< it keeps a child that was removed
  answers_stops_early,          ///< a stop is answered before the store knows of it
  followers_stay_behind,        ///< a passive instance is not told of saves that it may have missed
  ignores_crash_marks,          ///< a child that crashed its node is taken over
  forgets_crash_marks,          ///< a node that starts does not read the stored marks
  forgets_stored_votes,         ///< a restarted node votes for its predecessor without knowing its promises
  counts_half_of_successors,    ///< half of the voters decide even if some of them have restarted
  trusts_first_attempts,        ///< a first attempt of a caller that was forgotten counts as a new call
  forgets_thrown_calls,         ///< a call whose handler threw is not remembered
  mail_jumps_the_queue,         ///< a new message is put before those that wait in the mailbox
  moves_amid_exclusive,         ///< a cold move takes the state while an exclusive handler is open
  leave_skips_handler,          ///< a node that leaves does not wait for a handler that it cannot interrupt
  drops_unused_state,           ///< a child whose on_start throws after a move starts again from its args
  handles_mail_twice,           ///< a turn runs the handler of a cast twice
  passivates_without_state,     ///< a passivated worker is recreated from its args
  late_batches_count,           ///< the store takes a late copy of a request for an entity
  ignores_leases,               ///< an entity is activated although another node holds it
  ends_leases_again,            ///< both sides of a network partition keep ending the leases of the other
  never_polls,                  ///< a message whose doorbell is lost waits for ever
  keeps_taken_messages,         ///< a save leaves the messages that it has handled in the inbox
  sends_twice,                  ///< the retry of a send is stored again
  commits_failed_transactions,  ///< the changes of a transactional handler stay although it returns an error
  doorbells_begin_entities,     ///< a doorbell starts a new entity although its inbox is empty
  mailbox_goes_first,           ///< sent messages and reminders wait until no call does
  replays_newer_version,        ///< older code continues a workflow of a newer version
  forgets_open_runs,            ///< nothing activates a workflow that was lost during a run
  effects_before_saves,         ///< a blocking function starts before the state is saved
  express_passes_fence,         ///< a message takes the express line although a fence waits
  leaves_bucket_early,          ///< a message leaves its bucket before it is in the mailbox
  direct_call_overtakes,        ///< a call takes the direct path although earlier messages are queued
  repeats_host_step,            ///< a step that a host had begun is run again after the host's crash
  forgets_keys,                 ///< an activation does not see the idempotency keys in the store
  keeps_first_view,             ///< only the first save of an activation writes its view
  registry_file_removes_all,    ///< the dots of a registry file also remove children that it leaves out
  registry_file_forgets_stops,  ///< a node restores the specs of its registry file, but not the dots
  undoes_unsaved_neighbours,    ///< a transaction is undone in place although earlier messages are not saved
  planned_start_is_a_crash,     ///< a new replica of a parent ends its dependents
  reuses_callback_numbers,      ///< the next object of a worker gets the answers of the last one
  keeps_identity_at_gates,  ///< a handler continues with the caller and call id of the code that resumes it
  shadows_stored_entities,  ///< an entity that began without a store goes on beside the stored one
  drops_untaken_signals,    ///< the end of a workflow erases the signals that no step has taken
  index_keeps_cancel,       ///< reading the index of first_of does not use up a cancel
  erases_before_repeats,    ///< a workflow is erased although repeats of its input wait
  registry_file_ends_children,    ///< an old child from a registry file displaces the running one
  keeps_stopped_rival,            ///< a node that has missed a stop removes the next child with that id
  inbox_waits_for_no_room,        ///< a doorbell evicts an entity, and leaves the room to the next call
  mailbox_drops_in_silence,       ///< a subscriber is not notified of what its full mailbox has dropped
  restart_drops_waiting,          ///< the publications in a mailbox end with its worker
  joiner_owes_nothing,            ///< a node gets no publications from before it met their publisher
  confirms_without_subscription,  ///< a node confirms although it lacks a durable subscription of a member
  copies_share_a_number,          ///< the store takes the second copy of a confirmed publication for a retry
  copy_misses_save,               ///< a durable worker's copies for subscriptions are not part of its save
  nobody_is_gone,                 ///< a node that was forgotten, or has left long ago, is still expected
  first_copy_wins,                ///< of two copies of a child, an unused one displaces one that has worked
  forgets_former_voters,          ///< a node that has given up its vote forms a cluster when it is alone
  applies_only_own_rules,         ///< a node ignores the durable subscriptions in the store
  fans_out_at_once,               ///< a turn makes all deliveries of a burst
  moves_without_last_offer,       ///< a cursor is sent without the publication that is being handed out
  leaves_lagging_node,  ///< a subscriber moves on although its node has yet to pass on earlier publications
  leaves_backlogs_behind,   ///< a node that leaves does not wait for what it has not sent
  sender_overtakes_itself,  ///< a worker runs on its next node before its earlier messages have arrived
};

#ifdef PROCESSHUB_MUTATIONS
inline Mutation active_mutation = Mutation::none;
inline bool mutated(Mutation mutation) { return mutation == active_mutation; }
#else
constexpr bool mutated(Mutation) { return false; }
#endif

}  // namespace processhub
