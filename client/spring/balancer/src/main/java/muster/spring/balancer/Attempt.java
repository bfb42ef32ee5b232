package muster.spring.balancer;

import java.io.IOException;
import java.net.URI;

/**
 * One attempt of a request at one instance. The adapter of an HTTP client tells it how far the request has come, and
 * how to break it off. Thread-safe.
 */
final class Attempt {
  /** How far a request has come. */
  enum Stage {
    /** The client does not tell. */
    UNKNOWN,
    /** The instance cannot have got it. The adapter calls {@link #beginWriting} before that changes. */
    UNSENT,
    WRITING,
    /** All of it is written, so an error now is the instance's, whatever its type. */
    SENT
  }

  final Attempts attempts;
  final InstanceKey instance;
  final URI uri;
  /** Null if the instance has just left the list. */
  private final Call call;
  private Stage stage = Stage.UNKNOWN;
  private boolean hasBegunWriting;
  private boolean hasStream;
  private Runnable breakOff;
  private boolean isAborted;
  private boolean hasEnded;

  Attempt(Attempts attempts, InstanceKey instance, URI uri, Call call) {
    this.attempts = attempts;
    this.instance = instance;
    this.uri = uri;
    this.call = call;
  }

  synchronized Stage stage() {
    return stage;
  }

  synchronized void setStage(Stage stage) {
    this.stage = stage;
  }

  /** Throws after an abort, since the request may already be on its way to another instance. */
  synchronized void beginWriting() throws IOException {
    if (isAborted) {
      throw silence(null);
    }
    stage = Stage.WRITING;
    hasBegunWriting = true;
  }

  synchronized boolean hasBegunWriting() {
    return hasBegunWriting;
  }

  /** The body can be read only once. */
  synchronized void setStream() {
    hasStream = true;
  }

  synchronized boolean hasSpentBody() {
    return hasStream && stage != Stage.UNSENT;
  }

  /** The action runs on the watchdog's thread, maybe repeatedly, but never after the end. It must not block. */
  synchronized void onAbort(Runnable breakOff) {
    this.breakOff = breakOff;
  }

  synchronized void abort() {
    if (!hasEnded && breakOff != null) {
      isAborted = true;
      breakOff.run();
    }
  }

  synchronized boolean isAborted() {
    return isAborted;
  }

  /** What the application gets for an attempt that was aborted. */
  IOException silence(Throwable cause) {
    return new IOException("The host of " + instance.address() + " answers neither this request nor a probe", cause);
  }

  /** Ends the attempt with the head of the response. */
  void responded(int status) {
    end(Outcome.ofStatus(status), status);
  }

  /** Only the first end counts. Returns whether this is the first. */
  boolean end(Outcome outcome, int status) {
    synchronized (this) {
      if (hasEnded) {
        return false;
      }
      hasEnded = true;
    }
    attempts.ended(this, call, outcome, status);
    return true;
  }
}
