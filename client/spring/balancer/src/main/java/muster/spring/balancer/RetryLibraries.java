package muster.spring.balancer;

import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;

/** Finds out whether a blocking call runs inside a retry of the application. Nothing but the stack tells that. */
final class RetryLibraries {
  /** Spring's load balancer uses this one. */
  private static final String SPRING_RETRY = "org.springframework.retry.";
  /** With spring-retry, its filter repeats a request after a 5xx, but not after a broken connection. */
  private static final String MVC_GATEWAY = "org.springframework.cloud.gateway.server.mvc.";

  private RetryLibraries() {}

  static boolean areCalling(Thread thread) {
    List<String> classes = Arrays.stream(thread.getStackTrace()).map(StackTraceElement::getClassName).toList();
    Predicate<String> calls = prefix -> classes.stream().anyMatch(name -> name.startsWith(prefix));
    return calls.test("org.springframework.core.retry.") || calls.test("io.github.resilience4j.retry.")
        || (calls.test(SPRING_RETRY) && !calls.test(MVC_GATEWAY));
  }
}
