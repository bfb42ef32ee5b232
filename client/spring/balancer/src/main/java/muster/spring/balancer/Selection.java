package muster.spring.balancer;

import java.util.List;
import java.util.Set;

/**
 * The instances that may get a call: all of the service, those that one of Spring's filters has left, or a group of
 * these in a {@link Split}. It keeps their turns, and what takes long to compute. The balancer's lock guards it.
 */
final class Selection {
  private final Set<InstanceKey> keys;
  private final boolean isGroup;
  private List<InstanceState> listed;
  private List<InstanceState> candidates;
  private Owners<InstanceState> owners;
  private Split split;
  private long version = -1;
  private long nextEjectionEnd;
  private Pool usable;
  private Pool near;
  private long turn;
  private long nearTurn;

  Selection(Set<InstanceKey> keys, long firstTurn) {
    this(keys, firstTurn, false);
  }

  private Selection(Set<InstanceKey> keys, long firstTurn, boolean isGroup) {
    this.keys = keys;
    this.isGroup = isGroup;
    this.turn = firstTurn;
    this.nearTurn = firstTurn;
  }

  /** A selection for one group, which gets only that group's instances to refresh it. */
  Selection newGroup() {
    return new Selection(keys, turn, true);
  }

  /** Call it before each pick. `version` changes with the list, the weights and the ejections. */
  void refresh(List<InstanceState> listed, long version, String zone, long now) {
    if (listed != this.listed) {
      this.listed = listed;
      candidates = InstanceState.candidates(listed.stream().filter(one -> keys.contains(one.key())).toList());
      owners = null;
      boolean isSplit = !isGroup && candidates.stream().allMatch(one -> one.endpoint.share() != null);
      split = isSplit ? new Split(this, candidates, split) : null;
    }
    if (version != this.version || now >= nextEjectionEnd) {
      this.version = version;
      nextEjectionEnd = candidates.stream().filter(one -> one.isEjected(now)).mapToLong(one -> one.ejection.until())
          .min().orElse(Long.MAX_VALUE);
      List<InstanceState> working = candidates.stream().filter(one -> !one.isEjected(now)).toList();
      usable = new Pool(working.isEmpty() ? candidates : working);
      near = usable.only(one -> !zone.isEmpty() && zone.equals(one.endpoint.zone()));
      if (split != null) {
        split.refresh(version, zone, now);
      }
    }
  }

  /** Null unless each candidate has a share. */
  Split split() {
    return split;
  }

  /** The candidates that are not ejected. If all are, all are used. */
  Pool usable() {
    return usable;
  }

  /** For a retry. An ejected instance is better than the one that has just failed, and that is better than none. */
  Pool usableAfter(InstanceKey tried) {
    Pool others = usable.only(one -> !one.key().equals(tried));
    if (others.isEmpty()) {
      others = new Pool(candidates).only(one -> !one.key().equals(tried));
    }
    return others.isEmpty() ? usable : others;
  }

  /** The usable instances in the caller's zone. */
  Pool near() {
    return near;
  }

  InstanceState nextInTurn() {
    return usable.inTurn(turn++);
  }

  InstanceState nextNearInTurn() {
    return near.inTurn(nearTurn++);
  }

  Owners<InstanceState> owners() {
    if (owners == null) {
      owners = Owners.of(candidates);
    }
    return owners;
  }
}
