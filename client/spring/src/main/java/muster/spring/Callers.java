package muster.spring;

import java.util.List;
import java.util.stream.Stream;

/**
 * Tells Spring's routine reads from the program's. Otherwise each program of a fleet would follow the whole registry
 * for good, only because it registers or has a health check. Spring gives all callers the same beans, so only the stack
 * tells them apart.
 */
final class Callers {
  private static final String EUREKA = "org.springframework.cloud.netflix.eureka.";
  private static final String HEALTH_PACKAGE = "org.springframework.cloud.client.discovery.health.";
  /** All but the first call {@code getApplications()} only to make Spring create the client. */
  private static final List<String> ROUTINES = List.of(EUREKA + "EurekaHealthIndicator",
      EUREKA + "serviceregistry.EurekaServiceRegistry", EUREKA + "EurekaDiscoveryClientConfiguration",
      RegistrationScope.class.getName());
  /** The frames between a caller and this class, with those of a scoped proxy. */
  private static final List<String> BETWEEN = List.of(Callers.class.getName(), OnDemandClient.class.getName(),
      "java.", "jdk.", "org.springframework.aop.", "org.springframework.util.", "org.springframework.cloud.context.");
  /** The reactive indicator calls through a method reference, whose frame is hidden. */
  private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.SHOW_HIDDEN_FRAMES);

  private Callers() {}

  /** For the discovery clients. */
  static boolean isHealthCheck() {
    return STACK.walk(frames -> classes(frames).anyMatch(name -> name.startsWith(HEALTH_PACKAGE)));
  }

  /** For Eureka's client. Only the nearest caller counts, since a registration also runs the program's listeners. */
  static boolean isRoutine() {
    return STACK.walk(frames -> classes(frames).filter(name -> !isAmong(name, BETWEEN)).findFirst())
        .filter(name -> isAmong(name, ROUTINES)).isPresent();
  }

  private static Stream<String> classes(Stream<StackWalker.StackFrame> frames) {
    return frames.map(StackWalker.StackFrame::getClassName);
  }

  private static boolean isAmong(String name, List<String> prefixes) {
    return prefixes.stream().anyMatch(name::startsWith);
  }
}
