package muster.spring.balancer;

import java.util.List;

/** What the balancer knows about one instance. It has a fixed size, and ends with the process that it describes. */
final class InstanceState {
  static final long NO_WARM_UP = -1;
  static final int NO_SLOT = -1;
  private static final int POINTS_AT_START = 100;
  /** An instance keeps a point, so that the caller notices when it has recovered. */
  private static final int POINTS_MIN = 1;
  private static final int POINTS_MAX = 200;

  final Traffic traffic = new Traffic();
  final long warmUpBegan;
  Endpoint endpoint;
  boolean isListed = true;
  /** At this moment of the warm-up; never 0. */
  double weight;
  /** For the policy round_robin. */
  double credit;
  /** No policy here uses them, but the shared cases tell from them how each outcome has counted. */
  int points = POINTS_AT_START;
  /** The slot of the last call's key, if that call ended with a server error. */
  int badSlot = NO_SLOT;
  /** Null while its calls succeed. */
  Ejections.State ejection;

  InstanceState(Endpoint endpoint, long warmUpBegan, double credit) {
    this.endpoint = endpoint;
    this.warmUpBegan = warmUpBegan;
    this.credit = credit;
  }

  /** Those that have weight, or all if none has. */
  static List<InstanceState> candidates(List<InstanceState> targets) {
    List<InstanceState> weighted = targets.stream().filter(one -> one.endpoint.weight() > 0).toList();
    return weighted.isEmpty() ? targets : weighted;
  }

  InstanceKey key() {
    return endpoint.key();
  }

  /** The weight after the warm-up. An instance of weight 0 is only ever compared with others like it. */
  int fullWeight() {
    return Math.max(endpoint.weight(), 1);
  }

  boolean isEjected(long now) {
    return ejection != null && ejection.lasts(now);
  }

  void addPoints(Outcome outcome) {
    int change = switch (outcome) {
      case SUCCESS, REJECTED -> 1;
      case TIMEOUT, SERVER_ERROR -> -5;
      case NETWORK_ERROR, NOT_SENT -> -10;
      case CANCELLED, CALLER_ERROR -> 0;
    };
    points = Math.max(POINTS_MIN, Math.min(points + change, POINTS_MAX));
  }
}
