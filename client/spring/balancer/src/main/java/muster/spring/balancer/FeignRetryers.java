package muster.spring.balancer;

import feign.Capability;
import feign.RetryableException;
import feign.Retryer;

/** Tells {@link FeignCalls} whether a request has a Retryer of the application. It is public for Feign's reflection. */
public final class FeignRetryers implements Capability {
  private static final ThreadLocal<Boolean> MARK = new ThreadLocal<>();

  /** Feign clones a Retryer before a request's first attempt, and asks it before each further one. */
  private record Marking(Retryer own) implements Retryer {
    @Override
    public void continueOrPropagate(RetryableException error) {
      own.continueOrPropagate(error);
      MARK.set(true);
    }

    @Override
    public Retryer clone() {
      MARK.set(true);
      return new Marking(own.clone());
    }
  }

  FeignRetryers() {}

  static boolean takeMark() {
    boolean isMarked = MARK.get() != null;
    MARK.remove();
    return isMarked;
  }

  @Override
  public Retryer enrich(Retryer retryer) {
    return retryer == Retryer.NEVER_RETRY ? retryer : new Marking(retryer);
  }
}
