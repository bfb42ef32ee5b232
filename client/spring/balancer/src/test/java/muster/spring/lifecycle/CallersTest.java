package muster.spring.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CallersTest {
  @ParameterizedTest
  @CsvSource({
      "/orders, 10.0.0.7:8080, Java, true",
      "/orders, , , true",
      "/orders, localhost.example.org, Java, true",
      "/orders, 127.0.0.1:8080, Java, true", // the registered address
      "/orders, localhost:8080, Java, false",
      "/orders, localhost, Java, false",
      "/orders, [::1]:8080, Java, false",
      "/shop/actuator/prometheus, 10.0.0.7:8080, Prometheus, false",
      "/livez, 10.0.0.7:8080, kube-probe/1.34, false",
      "/ping, 10.0.0.7:8080, musterd-check, false"})
  void tellsCallsFromOtherRequests(String path, String host, String agent, boolean isCall) {
    Callers callers = new Callers(Duration.ofHours(1), "/actuator", "127.0.0.1"::equals);
    callers.saw(path, host, agent);
    assertThat(callers.arePresent()).isEqualTo(isCall);
  }

  @Test
  void actuatorAtTheRootHidesNoCalls() {
    Callers callers = new Callers(Duration.ofHours(1), "/", host -> false);
    callers.saw("/health", "10.0.0.7", null);
    assertThat(callers.arePresent()).isFalse();
    callers.saw("/orders", "10.0.0.7", null);
    assertThat(callers.arePresent()).isTrue();
  }

  @Test
  void forgetsOldCalls() {
    Callers callers = new Callers(Duration.ZERO, "/actuator", host -> false);
    callers.saw("/orders", "10.0.0.7", null);
    assertThat(callers.arePresent()).isFalse();
  }
}
