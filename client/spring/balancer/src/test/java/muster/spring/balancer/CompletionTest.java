package muster.spring.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.http.HttpTimeoutException;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.springframework.cloud.client.loadbalancer.CompletionContext;
import org.springframework.cloud.client.loadbalancer.CompletionContext.Status;
import org.springframework.cloud.client.loadbalancer.ResponseData;
import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.servlet.function.ServerResponse;

/** Goal: each of Spring's reports becomes the outcome that the libraries would give. Method: tables of reports. */
class CompletionTest {
  /** Named like the exception of Reactor Netty's pool. */
  private static final class PoolAcquireTimeoutException extends TimeoutException {
    private static final long serialVersionUID = 1;
  }

  private static Outcome ofError(Throwable error) {
    return Completion.outcomeOf(new CompletionContext<>(Status.FAILED, error, null, null));
  }

  private static Outcome ofResponse(Object response) {
    return Completion.outcomeOf(new CompletionContext<>(Status.SUCCESS, null, null, null, response));
  }

  @Test
  void theStatusDecidesAlthoughSpringReportsSuccess() {
    Map.of(200, Outcome.SUCCESS, 302, Outcome.SUCCESS, 429, Outcome.REJECTED, 500, Outcome.SERVER_ERROR,
        502, Outcome.TIMEOUT, 503, Outcome.TIMEOUT, 504, Outcome.TIMEOUT).forEach((status, outcome) -> {
          assertThat(ofResponse(new ResponseData(HttpStatusCode.valueOf(status), null, null, null))).isEqualTo(outcome);
          assertThat(ofResponse(ServerResponse.status(status).build())).isEqualTo(outcome);
        });
    assertThat(ofResponse("what the application's own request returns")).isEqualTo(Outcome.SUCCESS);
  }

  @Test
  void anyCauseOfAnErrorDecides() {
    Map.of(new ConnectException(), Outcome.NOT_SENT,
        new BindException("Permission denied"), Outcome.NOT_SENT,
        new SocketTimeoutException(), Outcome.TIMEOUT,
        new HttpTimeoutException("late"), Outcome.TIMEOUT,
        new ResponseStatusException(HttpStatus.GATEWAY_TIMEOUT, "late", new TimeoutException()), Outcome.TIMEOUT,
        new SocketException("Connection reset"), Outcome.NETWORK_ERROR,
        new IOException(new InterruptedException()), Outcome.CANCELLED).forEach((error, outcome) -> {
          assertThat(ofError(error)).as("%s", error).isEqualTo(outcome);
          assertThat(ofError(new RuntimeException(error))).as("%s", error).isEqualTo(outcome);
        });
  }

  @Test
  void theCallersOwnFaultsSayNothingAboutAnInstance() {
    Exception ring = new Exception();
    ring.initCause(new Exception(ring));
    for (Throwable error : new Throwable[] {new IllegalArgumentException(), ring, null,
        new FileNotFoundException(), new SocketException("Too many open files"), new PoolAcquireTimeoutException()}) {
      assertThat(ofError(error)).isEqualTo(Outcome.CALLER_ERROR);
    }
  }

  @Test
  void failureToConnectAfterBrokenConnectionMayHaveBeenSent() {
    ConnectException second = new ConnectException();
    second.addSuppressed(new SocketException("Connection reset"));
    assertThat(ofError(second)).isEqualTo(Outcome.NETWORK_ERROR);
  }

  @Test
  void theFailuresOfAnInterruptedThreadAreCancellations() {
    Thread.currentThread().interrupt();
    try {
      assertThat(ofError(new IOException())).isEqualTo(Outcome.CANCELLED);
    } finally {
      Thread.interrupted();
    }
  }
}
