package muster.spring.lifecycle;

import java.util.concurrent.atomic.AtomicBoolean;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.SmartApplicationListener;
import org.springframework.context.support.AbstractApplicationContext;

/**
 * Passes the events of one context on to {@link Readiness} and {@link Drain}. It is the first listener, since others
 * begin the shutdown: they deregister the instance, fail its health, and stop the executors.
 */
final class ContextEvents implements SmartApplicationListener {
  private final ApplicationContext context;
  private final Gate gate;
  private final Readiness readiness;
  private final Drain drain;
  private final AtomicBoolean isClosing = new AtomicBoolean();

  /** {@code readiness} and {@code drain} are null while they are off. */
  ContextEvents(ApplicationContext context, Gate gate, Readiness readiness, Drain drain) {
    this.context = context;
    this.gate = gate;
    this.readiness = readiness;
    this.drain = drain;
  }

  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  @Override
  public boolean supportsAsyncExecution() {
    return false;
  }

  @Override
  public boolean supportsEventType(Class<? extends ApplicationEvent> type) {
    return AvailabilityChangeEvent.class.isAssignableFrom(type) || ContextRefreshedEvent.class.isAssignableFrom(type)
        || ContextClosedEvent.class.isAssignableFrom(type);
  }

  @Override
  public void onApplicationEvent(ApplicationEvent event) {
    if (event.getSource() instanceof ApplicationContext source && source != context) {
      return; // from a child, such as the context of the management port
    }
    if (event instanceof ContextClosedEvent) {
      close();
    } else if (event instanceof ContextRefreshedEvent && readiness != null) {
      readiness.contextStarted();
    } else if (event instanceof AvailabilityChangeEvent<?> change
        && change.getState() instanceof ReadinessState state) {
      if (state == ReadinessState.REFUSING_TRAFFIC && event.getSource() == context && isInClose()) {
        close();
      } else if (readiness != null && !isClosing.get()) {
        // The health may include the readiness, so Spring must know the new state before Eureka's client asks.
        context.getBeanProvider(ApplicationAvailabilityBean.class).ifUnique(known -> known.onApplicationEvent(change));
        readiness.changed(state);
      }
    }
  }

  private void close() {
    if (isClosing.compareAndSet(false, true)) {
      if (drain != null) {
        drain.run();
      }
      gate.close();
    }
  }

  /** A web context refuses traffic before it says that it closes. Only the stack tells this from other refusals. */
  private static boolean isInClose() {
    return StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE).walk(frames -> frames.anyMatch(frame ->
        frame.getMethodName().equals("doClose")
            && AbstractApplicationContext.class.isAssignableFrom(frame.getDeclaringClass())));
  }
}
