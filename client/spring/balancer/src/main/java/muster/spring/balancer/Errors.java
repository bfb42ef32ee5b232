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
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;
import muster.spring.balancer.Attempt.Stage;

/** What the exceptions of HTTP clients say about an instance. */
final class Errors {
  /** Causes can form a ring. */
  private static final int CAUSES_MAX = 16;
  /**
   * Exceptions of libraries that may be missing: the caller's own pool has no free connection, or the client of a
   * gateway has broken off its request.
   */
  private static final Set<String> CALLERS_FAULTS = Set.of("ConnectionRequestTimeoutException",
      "PoolAcquireTimeoutException", "ClientAbortException", "AsyncRequestNotUsableException", "EofException");

  private Errors() {}

  static Outcome outcomeOf(Throwable error, Stage stage) {
    List<Throwable> causes = Stream.iterate(error, Objects::nonNull, Throwable::getCause).limit(CAUSES_MAX).toList();
    // A thread stays interrupted, so Spring's retry fails at the next instance too.
    if (Thread.currentThread().isInterrupted() || causes.stream().anyMatch(Errors::isInterruption)) {
      return Outcome.CANCELLED;
    }
    if (causes.stream().anyMatch(Errors::isCallersFault)) {
      return Outcome.CALLER_ERROR;
    }
    if (causes.stream().anyMatch(Errors::isFailureToConnect)) {
      boolean isUnsent = stage == Stage.UNSENT || (stage == Stage.UNKNOWN && !hasBrokenBefore(causes));
      return isUnsent ? Outcome.NOT_SENT : Outcome.NETWORK_ERROR;
    }
    // The JDK, Netty and the gateway each have such classes, without a common base.
    if (causes.stream().anyMatch(cause -> cause.getClass().getSimpleName().endsWith("TimeoutException"))) {
      return Outcome.TIMEOUT;
    }
    if (causes.stream().anyMatch(IOException.class::isInstance)) {
      return stage == Stage.UNSENT ? Outcome.NOT_SENT : Outcome.NETWORK_ERROR;
    }
    // If a port speaks no HTTP, Netty throws an IllegalArgumentException.
    return stage == Stage.SENT ? Outcome.NETWORK_ERROR : Outcome.CALLER_ERROR;
  }

  private static boolean isInterruption(Throwable cause) {
    return cause instanceof InterruptedException || cause instanceof ClosedByInterruptException;
  }

  private static boolean isCallersFault(Throwable cause) {
    return cause instanceof FileNotFoundException || cause instanceof FileSystemException
        || CALLERS_FAULTS.contains(cause.getClass().getSimpleName())
        || (cause instanceof IOException && String.valueOf(cause.getMessage()).contains("Too many open files"));
  }

  /** A route that prohibits the connection causes a BindException. Apache's timeout is no ConnectException. */
  private static boolean isFailureToConnect(Throwable cause) {
    return cause instanceof ConnectException || cause instanceof NoRouteToHostException
        || cause instanceof BindException || cause instanceof UnknownHostException
        || cause instanceof SSLHandshakeException || cause instanceof HttpConnectTimeoutException
        || cause.getClass().getSimpleName().equals("ConnectTimeoutException");
  }

  /** OkHttp connects again after a connection has broken, and keeps the first error as a suppressed one. */
  private static boolean hasBrokenBefore(List<Throwable> causes) {
    return causes.stream().flatMap(cause -> Arrays.stream(cause.getSuppressed()))
        .anyMatch(earlier -> earlier instanceof IOException && !isFailureToConnect(earlier));
  }
}
