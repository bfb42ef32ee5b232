package muster.spring.balancer;

/**
 * Spring's reactive clients do not report that a call was cancelled, as by Reactor's `timeout`. So a filter around
 * Spring's puts this into the request's attributes, and the balancer leaves in it what to do then. Thread-safe.
 */
final class Cancellation {
  static final String ATTRIBUTE = Cancellation.class.getName();

  private Runnable action;
  private boolean hasHappened;

  /** Replaces the action of an earlier attempt. If the call is already cancelled, it runs at once. */
  void onCancel(Runnable action) {
    synchronized (this) {
      if (!hasHappened) {
        this.action = action;
        return;
      }
    }
    action.run();
  }

  void cancel() {
    Runnable due;
    synchronized (this) {
      hasHappened = true;
      due = action;
    }
    if (due != null) {
      due.run();
    }
  }
}
