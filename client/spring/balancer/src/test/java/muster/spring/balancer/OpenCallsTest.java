package muster.spring.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.cloud.client.loadbalancer.DefaultRequest;

/** Goal: calls whose end is never reported do not pile up. Method: begins calls, and reads how many are in flight. */
class OpenCallsTest {
  private static final InstanceKey KEY = new InstanceKey("a", "h", 80);

  private long now;
  private final Balancer balancer = new Balancer(Settings.of(), () -> now, () -> 0, (key, length) -> {});
  private final OpenCalls calls = new OpenCalls(balancer, () -> now);

  @BeforeEach
  void list() {
    balancer.update(List.of(new Endpoint(KEY, 0, 100, "")));
  }

  private Object begin(Object request) {
    calls.add(request, balancer.begin(KEY, Choice.of(Policy.AUTOMATIC)));
    return request;
  }

  private int inFlight() {
    return balancer.target(KEY).traffic.inFlight;
  }

  @Test
  void oldCallsExpireAndCountAsNoFailures() {
    begin(new Object());
    now += OpenCalls.AGE_MAX_NANOS;
    begin(new Object());
    assertThat(inFlight()).isEqualTo(2);
    now++;
    begin(new Object());
    assertThat(inFlight()).isEqualTo(2);
    assertThat(balancer.target(KEY).traffic.failures.count()).isZero();
  }

  @Test
  void beyondTheLimitTheOldestExpires() {
    Object oldest = begin(new Object());
    for (int more = 0; more < OpenCalls.CALLS_MAX; more++) {
      begin(new Object());
    }
    assertThat(calls.remove(oldest)).isNull();
    assertThat(inFlight()).isEqualTo(OpenCalls.CALLS_MAX);
  }

  @Test
  void equalRequestsAreTwoCallsButOneRequestHasOneAttempt() {
    begin(new DefaultRequest<>("same"));
    begin(begin(new DefaultRequest<>("same")));
    assertThat(inFlight()).isEqualTo(2);
  }
}
