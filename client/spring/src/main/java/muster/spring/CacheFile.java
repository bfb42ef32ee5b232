package muster.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Decides when one list is written to its file. Any thread may offer lists, and one thread writes. */
final class CacheFile<T> {
  /** An unchanged list is written again after this time, to update its date. */
  private static final long REWRITE_NS = TimeUnit.MINUTES.toNanos(5);

  /** Makes the fields of the file that depend on the list. Equal lists in any order must give equal fields. */
  interface Encoder<T> {
    ObjectNode encode(List<T> list) throws IOException;
  }

  private record Offer<T>(List<T> list, long confirmedAtMs) {}

  private final CacheFolder.Name name;
  private final Encoder<T> encoder;
  private volatile Offer<T> offer;
  // Only the writing thread uses the rest.
  private boolean exists;
  private Offer<T> handled;
  private String writtenHash;
  private long writtenNs;

  CacheFile(CacheFolder.Name name, Encoder<T> encoder) {
    this.name = name;
    this.encoder = encoder;
  }

  /** Notes a list that the registry has confirmed. It must not change afterwards. */
  void offer(List<T> list, long confirmedAtMs) {
    offer = new Offer<>(list, confirmedAtMs);
  }

  /** Notes that an earlier process has left a file, which an empty list must then replace. */
  void found() {
    exists = true;
  }

  /** Returns whether it has written the file. A list that has always been empty gets none. */
  boolean writeIfDue(CacheFolder folder, long nowNs) throws IOException {
    Offer<T> last = offer;
    if (last == handled || (last.list().isEmpty() && !exists)) {
      return false;
    }
    boolean isOutdated = writtenHash == null || nowNs - writtenNs >= REWRITE_NS;
    if (!isOutdated && last.list() == handled.list()) {
      return false;
    }
    ObjectNode content = encoder.encode(last.list());
    String hash = CacheFolder.sha256(content.toString().getBytes(UTF_8));
    boolean isDue = isOutdated || !hash.equals(writtenHash);
    if (isDue) {
      folder.write(name, content.put("confirmed_at_ms", last.confirmedAtMs()));
      exists = true;
      writtenHash = hash;
      writtenNs = nowNs;
    }
    handled = last;
    return isDue;
  }
}
