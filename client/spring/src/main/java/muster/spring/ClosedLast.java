package muster.spring;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * Closes the {@link Discovery} after the program's beans, which may still call a service when they are destroyed. Spring
 * destroys beans in the reverse order of their creation, and creates post-processors first.
 */
final class ClosedLast implements BeanPostProcessor, DisposableBean {
  private volatile Discovery discovery;

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (bean instanceof Discovery made) {
      discovery = made;
    }
    return bean;
  }

  @Override
  public void destroy() {
    if (discovery != null) {
      discovery.close();
    }
  }
}
