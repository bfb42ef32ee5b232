package muster.spring.lifecycle;

import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.RegistrationLifecycle;
import org.springframework.cloud.client.serviceregistry.ServiceRegistry;

/**
 * The entry of a client that has no status of Eureka's kind: the instance is registered while its stage is listed.
 * Spring still decides whether to register at all, and this holds its registration back.
 */
abstract class RegistrationListing<R extends Registration> implements Listing, RegistrationLifecycle<R> {
  private final Gate gate;
  private final ServiceRegistry<R> registry;
  /** Null unless Spring wants the instance registered. */
  private volatile R wanted;
  private boolean isRegistered;
  /** A deregistration has failed. The client may have ended its heartbeats all the same. */
  private boolean isInDoubt;
  private boolean isHeldBack;

  RegistrationListing(Gate gate, ServiceRegistry<R> registry) {
    this.gate = gate;
    this.registry = registry;
  }

  /** The client's setting that lets Spring register and deregister. */
  abstract boolean springRegisters();

  abstract void letSpringRegister(boolean value);

  /** Whether the application or an operator has taken the registered instance out of service. */
  abstract boolean isSetAside(R registration);

  abstract boolean hasSuccessor(R registration);

  @Override
  public boolean hasSuccessor() {
    R registration = wanted;
    return registration == null || hasSuccessor(registration);
  }

  @Override
  public String host() {
    R registration = wanted;
    return registration == null ? null : registration.getHost();
  }

  @Override
  public synchronized boolean publish() {
    Stage stage = gate.stage();
    if (wanted == null || !isInDoubt && (isRegistered ? stage == Stage.SERVING : !stage.isListed())) {
      return true;
    }
    if (isRegistered && !isInDoubt && stage != Stage.LEFT && staysAside()) {
      return false; // It gets no calls anyway, and a new registration would put it back in service.
    }
    if (stage == Stage.HANDING_OVER) {
      wanted.getMetadata().put(Stage.MARK, "true");
    }
    if (stage.isListed()) {
      registry.register(wanted);
    } else {
      isInDoubt = true;
      registry.deregister(wanted);
    }
    isInDoubt = false;
    isRegistered = stage.isListed();
    return true;
  }

  @Override
  public synchronized void postProcessBeforeStartRegister(R registration) {
    holdBackIf(!gate.stage().isListed());
  }

  @Override
  public synchronized void postProcessAfterStartRegister(R registration) {
    isRegistered = !isHeldBack;
    release();
    wanted = springRegisters() ? registration : null;
    if (isHeldBack) {
      staysAside(); // A client's first request takes seconds, which must not delay the registration.
    }
    gate.publish(); // The stage may have changed meanwhile.
  }

  @Override
  public synchronized void postProcessBeforeStopRegister(R registration) {
    wanted = null;
    holdBackIf(!isRegistered); // Consul's client throws when it deregisters an instance twice.
  }

  @Override
  public synchronized void postProcessAfterStopRegister(R registration) {
    release();
  }

  private boolean staysAside() {
    try {
      return isSetAside(wanted);
    } catch (RuntimeException | NoClassDefFoundError unknown) {
      return false; // Consul's client needs Actuator for this, and before version 5 asks without its token.
    }
  }

  private void holdBackIf(boolean condition) {
    isHeldBack = condition && springRegisters();
    if (isHeldBack) {
      letSpringRegister(false);
    }
  }

  private void release() {
    if (isHeldBack) {
      letSpringRegister(true);
    }
  }
}
