package muster.spring.balancer;

import java.util.List;
import java.util.function.DoubleSupplier;

/** Picks an instance by a {@link Policy}. The balancer's lock guards it. */
final class Policies {
  /** Of a suspect with other instances. */
  private static final int COMPARISONS = 8;
  private static final double TWICE_AS_BUSY = 2;
  /** The golden ratio less one. Its multiples spread evenly, so a share is met after few calls. */
  private static final double SPLIT_STEP = 0.6180339887498949;

  private final DoubleSupplier random;
  private boolean hasFailedSincePick;
  /** Where the last first attempt fell among the shares of a split, from 0 to below 1. */
  private double splitPoint = Double.NaN;

  Policies(DoubleSupplier random) {
    this.random = random;
  }

  void noteFailure() {
    hasFailedSincePick = true;
  }

  /** The selection must have a usable instance. `tried` is null for a first attempt. */
  InstanceState pick(Selection among, Choice choice, InstanceKey tried, Evidence known) {
    Pool usable = tried == null ? among.usable() : among.usableAfter(tried);
    if (among.split() != null) {
      return pick(groupFor(among.split(), choice, usable, tried != null), choice, tried, known);
    }
    return switch (choice.policy()) {
      // A retry takes no turn: else all first attempts could go to the same instance.
      case AUTOMATIC -> tried != null || skipsTurn(known) ? unlessHarmful(usable.draw(random), usable, known)
          : inTurn(among, known);
      case CONSISTENT_HASH -> among.owners().usableOwner(choice.slot(), usable::contains);
      case LEAST_ACTIVE -> lessActive(usable);
      case ROUND_ROBIN -> smoothlyByWeight(usable.targets());
      case RANDOM -> usable.draw(random);
    };
  }

  private Selection groupFor(Split split, Choice choice, Pool usable, boolean isRetry) {
    if (choice.policy() == Policy.CONSISTENT_HASH) {
      return split.ownerOf(choice.slot(), usable);
    }
    if (isRetry) {
      return split.at(random.getAsDouble(), usable);
    }
    splitPoint = ((Double.isNaN(splitPoint) ? random.getAsDouble() : splitPoint) + SPLIT_STEP) % 1;
    return split.at(splitPoint, usable);
  }

  private InstanceState inTurn(Selection among, Evidence known) {
    if (!staysInZone(among.near(), among.usable())) {
      return unlessHarmful(among.nextInTurn(), among.usable(), known);
    }
    InstanceState own = unlessHarmful(among.nextNearInTurn(), among.near(), known);
    InstanceState better = firstOrBetter(own, among.usable(), known);
    if (better == own || Evidence.wouldOverload(own, better)) {
      return own;
    }
    return random.getAsDouble() < known.leavingShare(own, better) ? better : own;
  }

  /** A zone with small weights, such as that of a canary, gets only a part of the calls. */
  private boolean staysInZone(Pool near, Pool usable) {
    return !near.isEmpty() && random.getAsDouble() < 2 * near.meanWeight() / usable.meanWeight();
  }

  /** Without this, a request that fails everywhere and comes at a fixed interval could always hit the same instance. */
  private boolean skipsTurn(Evidence known) {
    boolean hasFailed = hasFailedSincePick;
    hasFailedSincePick = false;
    return hasFailed && !known.isAtLimit() && 3 * random.getAsDouble() >= 1;
  }

  private InstanceState unlessHarmful(InstanceState first, Pool among, Evidence known) {
    first.traffic.crowd.add(first.traffic.waiting);
    if (!known.isSuspect(first.traffic)) {
      return first;
    }
    double tolerated = -Math.log1p(-random.getAsDouble());
    for (int compared = 0; compared < COMPARISONS; compared++) {
      InstanceState second = among.secondTo(first, random);
      if (Evidence.mayMove(first, second) && known.harm(first, second) > tolerated) {
        return second;
      }
    }
    return first;
  }

  /** The first instance, or a random other one if that is more than twice as good. */
  private InstanceState firstOrBetter(InstanceState first, Pool among, Evidence known) {
    InstanceState second = among.secondTo(first, random);
    double cost = Math.exp(known.difference(first, second)) / TWICE_AS_BUSY;
    boolean isBusier = Evidence.isBusier(first, first.traffic.waiting, second, second.traffic.waiting, cost);
    return isBusier && Evidence.mayMove(first, second) ? second : first;
  }

  private InstanceState lessActive(Pool among) {
    InstanceState first = among.draw(random);
    InstanceState second = among.secondTo(first, random);
    boolean isBusier = Evidence.isBusier(first, first.traffic.inFlight, second, second.traffic.inFlight, 1);
    return isBusier && Evidence.mayMove(first, second) ? second : first;
  }

  /** With the weights 5, 1 and 1, the picks are a a b a c a a. */
  private static InstanceState smoothlyByWeight(List<InstanceState> targets) {
    double total = 0;
    InstanceState best = targets.get(0);
    for (InstanceState one : targets) {
      one.credit += one.weight;
      total += one.weight;
      if (one.credit > best.credit) {
        best = one;
      }
    }
    best.credit -= total;
    return best;
  }
}
