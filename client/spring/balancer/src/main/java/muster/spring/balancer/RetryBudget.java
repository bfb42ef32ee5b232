package muster.spring.balancer;

import java.util.concurrent.atomic.AtomicInteger;

/** Keeps the repeated requests to one service to about a fifth of all, so that they cannot overload it. Thread-safe. */
final class RetryBudget {
  private static final int REQUESTS_PER_RETRY = 5;
  static final int RETRIES_AT_START = 10;
  private static final int RETRIES_MAX = 100;

  private final AtomicInteger requests = new AtomicInteger(RETRIES_AT_START * REQUESTS_PER_RETRY);

  void addRequest() {
    requests.updateAndGet(count -> Math.min(count + 1, RETRIES_MAX * REQUESTS_PER_RETRY));
  }

  boolean hasRetry() {
    return requests.get() >= REQUESTS_PER_RETRY;
  }

  boolean takeRetry() {
    int before = requests.getAndUpdate(count -> count < REQUESTS_PER_RETRY ? count : count - REQUESTS_PER_RETRY);
    return before >= REQUESTS_PER_RETRY;
  }
}
