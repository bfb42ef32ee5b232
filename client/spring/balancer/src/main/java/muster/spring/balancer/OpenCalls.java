package muster.spring.balancer;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The calls to one service whose end Spring has not reported yet, by their request. Some ends are never reported, and
 * such calls would keep their instance looking busy. So a call expires, which says nothing about it. Thread-safe.
 */
final class OpenCalls {
  static final int CALLS_MAX = 10_000;
  static final long AGE_MAX_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** Spring's requests are equal if their contents are, and these change during a call. */
  private record Identity(Object request) {
    @Override
    public boolean equals(Object other) {
      return other instanceof Identity identity && identity.request == request;
    }

    @Override
    public int hashCode() {
      return System.identityHashCode(request);
    }
  }

  private record Open(Call call, long began) {}

  private final Balancer balancer;
  private final LongSupplier clock;
  /** The oldest comes first. */
  private final Map<Identity, Open> calls = new LinkedHashMap<>();

  OpenCalls(Balancer balancer, LongSupplier clock) {
    this.balancer = balancer;
    this.clock = clock;
  }

  void add(Object request, Call call) {
    Identity identity = new Identity(request);
    List<Call> expired = new ArrayList<>();
    synchronized (this) {
      long now = clock.getAsLong();
      Open earlierAttempt = calls.remove(identity);
      if (earlierAttempt != null) {
        expired.add(earlierAttempt.call());
      }
      calls.put(identity, new Open(call, now));
      Iterator<Open> byAge = calls.values().iterator();
      Open oldest = byAge.next();
      while (calls.size() > CALLS_MAX || now - oldest.began() > AGE_MAX_NANOS) {
        byAge.remove();
        expired.add(oldest.call());
        oldest = byAge.next();
      }
    }
    expired.forEach(one -> balancer.end(one, Outcome.CALLER_ERROR));
  }

  /** Null if the request has no open call. */
  synchronized Call remove(Object request) {
    Open open = calls.remove(new Identity(request));
    return open == null ? null : open.call();
  }
}
