package muster.spring.balancer;

import java.io.IOException;
import muster.spring.balancer.Attempts.BlockingSender;

/** Aborts an attempt by interrupting its thread, which ends the wait of the JDK's HttpClient, Jetty and Reactor. */
final class Interruptions {
  private Interruptions() {}

  static <T> T send(Attempt attempt, BlockingSender<T> sender) throws IOException {
    attempt.onAbort(Thread.currentThread()::interrupt);
    try {
      return sender.send(attempt);
    } finally {
      attempt.onAbort(null);
      if (attempt.isAborted()) {
        Thread.interrupted(); // the application must not see it
      }
    }
  }
}
