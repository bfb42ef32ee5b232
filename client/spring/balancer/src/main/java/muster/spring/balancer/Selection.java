package muster.spring.balancer;

import java.util.List;
import java.util.Set;

/**
 * The instances that may get a call: all of the service, or those that one of Spring's filters has left. It keeps their
 * turns, and what takes long to compute. The balancer's lock guards it.
 */
final class Selection {
  private final Set<InstanceKey> keys;
  private List<InstanceState> listed;
  private List<InstanceState> candidates;
  private Owners owners;
  private long version = -1;
  private long nextEjectionEnd;
  private Pool usable;
  private Pool near;
  private long turn;
  private long nearTurn;

  Selection(Set<InstanceKey> keys, long firstTurn) {
    this.keys = keys;
    this.turn = firstTurn;
    this.nearTurn = firstTurn;
  }

  /** Call it before each pick. `version` changes with the list, the weights and the ejections. */
  void refresh(List<InstanceState> listed, long version, String zone, long now) {
    if (listed != this.listed) {
      this.listed = listed;
      candidates = InstanceState.candidates(listed.stream().filter(one -> keys.contains(one.key())).toList());
      owners = null;
    }
    if (version != this.version || now >= nextEjectionEnd) {
      this.version = version;
      nextEjectionEnd = candidates.stream().filter(one -> one.isEjected(now)).mapToLong(one -> one.ejection.until())
          .min().orElse(Long.MAX_VALUE);
      List<InstanceState> working = candidates.stream().filter(one -> !one.isEjected(now)).toList();
      usable = new Pool(working.isEmpty() ? candidates : working);
      near = usable.only(one -> !zone.isEmpty() && zone.equals(one.endpoint.zone()));
    }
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

  Owners owners() {
    if (owners == null) {
      owners = new Owners(candidates);
    }
    return owners;
  }
}
