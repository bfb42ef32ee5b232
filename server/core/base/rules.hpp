#pragma once

namespace muster::core {

/// Rules that keep a cluster safe. Each has a scenario that fails without it (tests/sim/cluster/rules_test.cpp).
enum class Rule {
  no_gaps,                 ///< a version vector never advances past a missing write
  deleted_stays,           ///< a write that a node knows but no longer has was deleted, and is not accepted again
  floors,                  ///< a peer gets the full state if this node has forgotten a delete that the peer lacks
  full_state_drops,        ///< the receiver of a full state drops the writes that the sender knew but did not send
  floors_are_sent,         ///< a node that receives a state also learns which deletes its sender has forgotten
  forget_when_all_know,    ///< a delete is remembered until every peer knows of it
  silent_home_preserved,   ///< leases of a silent home node are preserved while most of them have not renewed elsewhere
  move_beats_eviction,     ///< an eviction does not end a lease that has moved since
  old_metadata_ends,       ///< metadata patched before an instance left does not show after it returns
  later_incarnation_wins,  ///< a registration of an earlier incarnation does not hide a later one
  ends_only_its_override,  ///< if an override expires or ends with its instance, a later one stays
  ticks_are_relayed,       ///< a node is reachable while any linked peer receives from it
  /// A node that receives the renewals of an instance undoes an eviction by a node that did not know of them.
  home_defends,
  lease_sums_match,        ///< beacons renew leases only if both sides agree on which leases the sender has
  clock_mark,              ///< versions stay above those of earlier boots, whatever the wall clock does
  anti_entropy_repairs,    ///< registries that differ although they know the same writes are compared and repaired
  plausible_clocks,        ///< no node follows a clock that is too far ahead of its own
  own_writes_known_best,   ///< what a node reports about its own writes wins over what others report
  absence_explained,       ///< a full state removes a record only if its sender has forgotten a delete that explains it
  refusal_after_success,   ///< a refused connection means nothing if the port has never accepted one
  refused_twice,           ///< an instance is unreachable only if a second node is refused, too
  many_refusals_wait,      ///< if many instances seem to crash together, they are unreachable only if renewals are late
  finding_ends_with_home,  ///< an instance that renews at another node is not unreachable
  readers_learn_deletes,   ///< a reader gets full lists if it may not know of a delete that this node has forgotten
  readers_drop_losses,     ///< a reader gets full lists if it may have seen writes that were lost with their node
  repeats_are_writes,      ///< a durable write gets a version even if it changes nothing here
  owners_times_decide,     ///< of a checked instance's registration and its removal, the later one wins
  parts_merge,             ///< writes to different parts of a checked instance's registration are all kept
  passes_defend,           ///< a node that saw an instance pass undoes its automatic removal
  removals_are_archived,   ///< the removal of a checked instance is remembered for days
  rewrites_do_not_register,  ///< a status or a result does not bring back an instance whose removal is forgotten
  stored_before_reply,       ///< a durable write is acknowledged only when a disk has it
  count,
};

/// Always true in musterd. A test program that defines this function replaces the one in rules.cpp, since the linker
/// then takes nothing from that file.
bool applies(Rule rule);

}  // namespace muster::core
