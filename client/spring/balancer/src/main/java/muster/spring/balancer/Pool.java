package muster.spring.balancer;

import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.DoubleSupplier;
import java.util.function.Predicate;

/** The instances among which a policy chooses, sorted by id, with their weights of one moment. It never changes. */
final class Pool {
  /** Draws by weight that may hit the first instance; then weights are ignored. */
  private static final int SECOND_DRAWS_MAX = 8;
  /** 2^64 divided by the golden ratio, whose multiples spread evenly. */
  private static final long GOLDEN_STEP = 0x9e3779b97f4a7c15L;
  private static final Comparator<InstanceState> BY_KEY = Comparator.comparing(InstanceState::key);

  private final List<InstanceState> targets;
  /** Of the weights up to each target. */
  private final double[] sums;
  private final boolean hasEqualWeights;

  Pool(List<InstanceState> targets) {
    this.targets = targets;
    this.sums = targets.stream().mapToDouble(one -> one.weight).toArray();
    this.hasEqualWeights = Arrays.stream(sums).allMatch(weight -> weight == sums[0]);
    for (int at = 1; at < sums.length; at++) {
      sums[at] += sums[at - 1];
    }
  }

  List<InstanceState> targets() {
    return targets;
  }

  boolean isEmpty() {
    return targets.isEmpty();
  }

  boolean contains(InstanceState target) {
    return Collections.binarySearch(targets, target, BY_KEY) >= 0;
  }

  Pool only(Predicate<InstanceState> wanted) {
    return new Pool(targets.stream().filter(wanted).toList());
  }

  double meanWeight() {
    return sums[sums.length - 1] / sums.length;
  }

  /** Picks each target with a probability that is proportional to its weight. */
  InstanceState draw(DoubleSupplier random) {
    return at(random.getAsDouble());
  }

  /** A weighted round robin that needs only a counter, however long the list is. */
  InstanceState inTurn(long turn) {
    return hasEqualWeights ? targets.get((int) (turn % sums.length)) : at((turn * GOLDEN_STEP >>> 11) * 0x1p-53);
  }

  /** Draws another target, if there is one. */
  InstanceState secondTo(InstanceState first, DoubleSupplier random) {
    if (targets.size() == 1) {
      return targets.get(0);
    }
    for (int draws = 0; draws < SECOND_DRAWS_MAX; draws++) {
      InstanceState second = draw(random);
      if (second != first) {
        return second;
      }
    }
    int at = (int) (random.getAsDouble() * (targets.size() - 1));
    return targets.get(BY_KEY.compare(targets.get(at), first) >= 0 ? at + 1 : at);
  }

  /** The target at this part of all weights, from 0 to 1. */
  private InstanceState at(double part) {
    if (hasEqualWeights) {
      return targets.get((int) (part * sums.length));
    }
    int last = sums.length - 1;
    int found = Arrays.binarySearch(sums, 0, last, part * sums[last]);
    return targets.get(found >= 0 ? found + 1 : -found - 1);
  }
}
