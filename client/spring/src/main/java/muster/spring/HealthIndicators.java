package muster.spring;

/**
 * Actuator's health indicators list the services. They get the names at hand: otherwise one request for
 * /actuator/health would start the {@link ServicePoller} for good, in every program of a fleet. Spring gives them the
 * same bean as other callers, so only the stack tells them apart.
 */
final class HealthIndicators {
  private static final String PACKAGE_PREFIX = "org.springframework.cloud.client.discovery.health.";
  /** The reactive indicator calls through a method reference, whose frame is hidden. */
  private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.SHOW_HIDDEN_FRAMES);

  private HealthIndicators() {}

  static boolean areCalling() {
    return STACK.walk(frames -> frames.anyMatch(frame -> frame.getClassName().startsWith(PACKAGE_PREFIX)));
  }
}
