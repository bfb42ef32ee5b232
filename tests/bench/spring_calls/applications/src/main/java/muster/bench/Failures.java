package muster.bench;

import org.springframework.core.NestedExceptionUtils;

/** Words a caller's exception for the response to the load. */
public final class Failures {
  private Failures() {}

  public static String describe(Throwable failure) {
    Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
    return cause.getClass().getSimpleName() + ": " + cause.getMessage();
  }
}
