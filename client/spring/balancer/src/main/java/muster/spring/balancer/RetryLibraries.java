package muster.spring.balancer;

import java.util.Arrays;
import java.util.List;

/** Finds out whether a blocking call runs inside a retry of the application. Nothing but the stack tells that. */
final class RetryLibraries {
  /** Spring's load balancer and the MVC gateway's filter use the first two. */
  private static final List<String> PACKAGES = List.of(
      "org.springframework.retry.", "org.springframework.core.retry.", "io.github.resilience4j.retry.");

  private RetryLibraries() {}

  static boolean areCalling(Thread thread) {
    return Arrays.stream(thread.getStackTrace()).map(StackTraceElement::getClassName)
        .anyMatch(name -> PACKAGES.stream().anyMatch(name::startsWith));
  }
}
