package muster.spring.balancer;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.net.http.HttpConnectTimeoutException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.FileSystemException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;
import org.springframework.cloud.client.loadbalancer.CompletionContext;
import org.springframework.cloud.client.loadbalancer.ResponseData;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.util.ClassUtils;
import org.springframework.web.servlet.function.ServerResponse;

/** What Spring's report on the end of a call means. Without a response, the status is {@link Call#NO_STATUS}. */
record Completion(Outcome outcome, int status) {
  private static final boolean HAS_MVC = ClassUtils.isPresent(
      "org.springframework.web.servlet.function.ServerResponse", Completion.class.getClassLoader());
  /** Causes can form a ring. */
  private static final int CAUSES_MAX = 16;
  /**
   * Exceptions of libraries that may be missing: the caller's own pool has no free connection, or the client of a
   * gateway has broken off its request.
   */
  private static final Set<String> CALLERS_FAULTS = Set.of("ConnectionRequestTimeoutException",
      "PoolAcquireTimeoutException", "ClientAbortException", "AsyncRequestNotUsableException", "EofException");

  static Completion of(CompletionContext<?, ?, ?> report) {
    return switch (report.status()) {
      case SUCCESS -> ofResponse(report.getClientResponse());
      case FAILED -> withoutResponse(outcomeOf(report.getThrowable()));
      case DISCARD -> withoutResponse(Outcome.CALLER_ERROR);
    };
  }

  /** For Spring, any response is a success. */
  private static Completion ofResponse(Object response) {
    if (response instanceof ResponseData data && data.getHttpStatus() != null) {
      return ofStatus(data.getHttpStatus().value());
    }
    if (response instanceof ClientHttpResponse) {
      // Spring passes it on only if reading the status has failed, as when a POST of HttpURLConnection times out.
      return withoutResponse(Thread.currentThread().isInterrupted() ? Outcome.CANCELLED : Outcome.TIMEOUT);
    }
    if (HAS_MVC && response instanceof ServerResponse ofGateway) {
      try {
        return ofStatus(ofGateway.statusCode().value());
      } catch (IllegalStateException stillToCome) {
        return withoutResponse(Outcome.CALLER_ERROR);
      }
    }
    return withoutResponse(Outcome.SUCCESS);
  }

  private static Completion ofStatus(int status) {
    return new Completion(Outcome.ofStatus(status), status);
  }

  private static Completion withoutResponse(Outcome outcome) {
    return new Completion(outcome, Call.NO_STATUS);
  }

  private static Outcome outcomeOf(Throwable error) {
    List<Throwable> causes = Stream.iterate(error, Objects::nonNull, Throwable::getCause).limit(CAUSES_MAX).toList();
    // A thread stays interrupted, so Spring's retry fails at the next instance too.
    if (Thread.currentThread().isInterrupted() || causes.stream().anyMatch(Completion::isInterruption)) {
      return Outcome.CANCELLED;
    }
    if (causes.stream().anyMatch(Completion::isCallersFault)) {
      return Outcome.CALLER_ERROR;
    }
    if (causes.stream().anyMatch(Completion::isFailureToConnect)) {
      return Outcome.NOT_SENT;
    }
    // The JDK, Netty and the gateway each have such classes, without a common base.
    if (causes.stream().anyMatch(cause -> cause.getClass().getSimpleName().endsWith("TimeoutException"))) {
      return Outcome.TIMEOUT;
    }
    return causes.stream().anyMatch(IOException.class::isInstance) ? Outcome.NETWORK_ERROR : Outcome.CALLER_ERROR;
  }

  private static boolean isInterruption(Throwable cause) {
    return cause instanceof InterruptedException || cause instanceof ClosedByInterruptException;
  }

  private static boolean isCallersFault(Throwable cause) {
    return cause instanceof BindException || cause instanceof FileNotFoundException
        || cause instanceof FileSystemException || CALLERS_FAULTS.contains(cause.getClass().getSimpleName())
        || (cause instanceof IOException && String.valueOf(cause.getMessage()).contains("Too many open files"));
  }

  private static boolean isFailureToConnect(Throwable cause) {
    return cause instanceof ConnectException || cause instanceof NoRouteToHostException
        || cause instanceof UnknownHostException || cause instanceof SSLHandshakeException
        || cause instanceof HttpConnectTimeoutException;
  }
}
