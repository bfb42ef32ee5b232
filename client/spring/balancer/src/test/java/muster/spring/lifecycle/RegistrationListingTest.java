package muster.spring.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.ServiceRegistry;

/** The client here lacks Actuator, as Consul's does without that dependency, and cannot deregister. */
class RegistrationListingTest {
  private final List<String> requests = new ArrayList<>();
  private final Gate gate = new Gate(Stage.STARTING);
  @SuppressWarnings("unchecked")
  private final ServiceRegistry<Registration> registry = played(ServiceRegistry.class);
  private final RegistrationListing<Registration> listing = new RegistrationListing<>(gate, registry) {
    @Override
    boolean springRegisters() {
      return true;
    }

    @Override
    void letSpringRegister(boolean value) {}

    @Override
    boolean isSetAside(Registration registration) {
      throw new NoClassDefFoundError("Status");
    }

    @Override
    boolean hasSuccessor(Registration registration) {
      return true;
    }
  };

  private <T> T played(Class<T> type) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, given) -> {
      requests.add(method.getName());
      if (method.getName().equals("deregister")) {
        throw new IllegalStateException("the node is down");
      }
      return null;
    }));
  }

  private void publish(Stage stage) {
    gate.move(stage);
    listing.publish();
  }

  @Test
  void itRegistersAgainAfterFailingToDeregister() {
    Registration registration = played(Registration.class);
    listing.postProcessBeforeStartRegister(registration);
    listing.postProcessAfterStartRegister(registration);
    publish(Stage.SERVING);
    assertThatThrownBy(() -> publish(Stage.REFUSING)).hasMessage("the node is down");
    publish(Stage.SERVING);
    publish(Stage.SERVING);
    assertThat(requests).containsExactly("register", "deregister", "register");
  }
}
