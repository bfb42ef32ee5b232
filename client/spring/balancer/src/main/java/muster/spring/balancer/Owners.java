package muster.spring.balancer;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.CRC32;

/**
 * The policy consistent_hash: rendezvous hashing with weights. All languages compute the same numbers, which
 * client/CONTRACT.md explains. The owners are instances, or the groups of a split. An int stands for an unsigned word.
 */
final class Owners<T> {
  private static final int SLOT_MASK = (1 << 20) - 1;
  /** How many other slots are tried if the owner of a key cannot be used. */
  private static final int SLOT_TRIES = 32;
  /** 2^32 divided by the golden ratio, which spreads these slots. */
  private static final int SLOT_STEP = 0x9e3779b9;
  /** The values of log2(1 + i / 1024) in units of 2^-32. */
  private static final long[] LOGS = IntStream.rangeClosed(0, 1024)
      .mapToLong(i -> Math.round(StrictMath.log(1 + i / 1024.0) / StrictMath.log(2) * 0x1p32)).toArray();

  private final List<T> candidates;
  /** For each candidate, the first two words of the SHA-256 of its id. */
  private final long[] digests;
  private final int[] weights;
  private final boolean hasEqualWeights;

  Owners(List<T> candidates, Function<T, String> id, ToIntFunction<T> weight) {
    this.candidates = candidates;
    this.digests = candidates.stream().map(id).mapToLong(Owners::digest).toArray();
    this.weights = candidates.stream().mapToInt(weight).toArray();
    this.hasEqualWeights = Arrays.stream(weights).allMatch(one -> one == weights[0]);
  }

  static Owners<InstanceState> of(List<InstanceState> candidates) {
    // Of instances that share an id, as Consul's may, the first would own all their keys.
    Map<String, Long> uses =
        candidates.stream().collect(Collectors.groupingBy(one -> one.key().id(), Collectors.counting()));
    Function<InstanceKey, String> id = key -> uses.get(key.id()) == 1 ? key.id() : key.id() + "@" + key.address();
    return new Owners<>(candidates, id.compose(InstanceState::key), InstanceState::fullWeight);
  }

  static int slotOf(String key) {
    CRC32 sum = new CRC32();
    sum.update(key.getBytes(UTF_8));
    return mix((int) sum.getValue()) & SLOT_MASK;
  }

  /** Returns -log2(value / 2^32) in units of 2^-32. */
  static long distance(int value) {
    int zeros = Integer.numberOfLeadingZeros(value);
    int fraction = value << zeros;
    int index = (fraction >>> 21) % 1024;
    long rest = fraction & ((1 << 21) - 1);
    return ((zeros + 1L) << 32) - LOGS[index] - ((LOGS[index + 1] - LOGS[index]) * rest >> 21);
  }

  /** If the slot's owner is not usable, that of another slot counts, so that its keys spread over all others. */
  T usableOwner(int slot, Predicate<T> isUsable) {
    for (int attempt = 0; attempt <= SLOT_TRIES; attempt++) {
      T owner = owner(attempt == 0 ? slot : mix(slot + attempt * SLOT_STEP) & SLOT_MASK);
      if (isUsable.test(owner)) {
        return owner;
      }
    }
    return candidates.stream().filter(isUsable).findFirst().orElseThrow();
  }

  private T owner(int slot) {
    int best = 0;
    long nearest = 0;
    for (int at = 0; at < digests.length; at++) {
      int mixed = mix(mix(slot ^ (int) (digests[at] >>> 32)) + (int) digests[at]);
      int value = mixed == 0 ? 1 : mixed;
      long from = hasEqualWeights ? -Integer.toUnsignedLong(value) : distance(value);
      if (at == 0 || (hasEqualWeights ? from < nearest : from * weights[best] < nearest * weights[at])) {
        best = at;
        nearest = from;
      }
    }
    return candidates.get(best);
  }

  /** The last step of MurmurHash3. */
  private static int mix(int word) {
    int mixed = (word ^ word >>> 16) * 0x85ebca6b;
    mixed = (mixed ^ mixed >>> 13) * 0xc2b2ae35;
    return mixed ^ mixed >>> 16;
  }

  private static long digest(String id) {
    try {
      return ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(id.getBytes(UTF_8))).getLong();
    } catch (NoSuchAlgorithmException error) {
      throw new IllegalStateException("every Java platform has SHA-256", error);
    }
  }
}
