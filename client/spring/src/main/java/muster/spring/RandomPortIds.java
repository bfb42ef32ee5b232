package muster.spring;

import java.util.UUID;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cloud.commons.util.IdUtils;
import org.springframework.cloud.netflix.eureka.EurekaInstanceConfigBean;
import org.springframework.core.env.Environment;

/**
 * Spring's default id ends with {@code server.port}. If that is 0, all processes of a host would replace each other,
 * so this adds a random part. A default for the property would also replace an id that the program's code has set.
 */
final class RandomPortIds implements BeanPostProcessor {
  /** Spring passes the bean here again at each refresh, and the id must stay. */
  private final String suffix = "-" + UUID.randomUUID().toString().substring(0, 8);
  private final Environment environment;

  RandomPortIds(Environment environment) {
    this.environment = environment;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (bean instanceof EurekaInstanceConfigBean instance && "0".equals(environment.getProperty("server.port"))
        && !environment.containsProperty("spring.application.instance_id")
        && !Binder.get(environment).bind("eureka.instance.instance-id", String.class).isBound()) {
      String usual = IdUtils.getDefaultInstanceId(environment);
      if (usual.endsWith(":0") && usual.equals(instance.getInstanceId())) {
        instance.setInstanceId(usual + suffix);
      }
    }
    return bean;
  }
}
