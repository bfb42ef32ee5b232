package muster.spring;

import com.netflix.discovery.EurekaClient;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.context.properties.bind.PlaceholdersResolver;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.cloud.context.scope.GenericScope;
import org.springframework.cloud.context.scope.refresh.RefreshScopeRefreshedEvent;
import org.springframework.cloud.netflix.eureka.EurekaClientAutoConfiguration;
import org.springframework.cloud.netflix.eureka.EurekaDiscoveryClientConfiguration;
import org.springframework.cloud.netflix.eureka.serviceregistry.EurekaAutoServiceRegistration;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.Ordered;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;

/**
 * Keeps Eureka's client through a refresh that changes none of its settings. In Spring's refresh scope, each refresh
 * destroys the client, which deregisters the instance.
 *
 * <p>A default of {@code eureka.client.refresh.enable=false} would not do. Spring then creates the client before the
 * server has its random port, and still reports DOWN at each refresh.
 */
final class RegistrationScope extends GenericScope implements ApplicationListener<RefreshScopeRefreshedEvent>, Ordered {
  private static final String NAME = "muster-registration";
  private static final String CLIENT = "scopedTarget.eurekaClient";
  private static final String MANAGER = "scopedTarget.eurekaApplicationInfoManager";
  private static final String REGISTRATION = "scopedTarget.eurekaRegistration";
  private static final String FACTORY =
      EurekaClientAutoConfiguration.class.getName() + "$RefreshableEurekaClientConfiguration";
  private static final String REFRESHER =
      EurekaDiscoveryClientConfiguration.class.getName() + "$EurekaClientConfigurationRefresher";
  /** Also as environment variables. */
  private static final Pattern SETTING = Pattern.compile("(?i)eureka[._].*|spring.application.name");

  private final ConfigurableApplicationContext context;
  /** Those of the present client, or null if the beans have stayed in Spring's scope. */
  private Map<String, Object> settings;

  RegistrationScope(ConfigurableApplicationContext context) {
    this.context = context;
    setName(NAME);
  }

  /** Comes before Spring's refresh scope, which ties the proxies of its beans to itself. */
  @Override
  public int getOrder() {
    return 0;
  }

  @Override
  public void postProcessBeanDefinitionRegistry(BeanDefinitionRegistry registry) {
    List<BeanDefinition> beans = List.of(CLIENT, MANAGER, REGISTRATION).stream()
        .filter(registry::containsBeanDefinition).map(registry::getBeanDefinition).toList();
    if (context.getEnvironment().containsProperty("eureka.client.refresh.enable")
        || !registry.containsBeanDefinition(CLIENT) || !registry.containsBeanDefinition(MANAGER)
        || !beans.stream().allMatch(bean -> FACTORY.equals(bean.getFactoryBeanName()))) {
      return; // The program has made its own choice, or has its own beans.
    }
    beans.forEach(bean -> bean.setScope(NAME));
    if (registry.containsBeanDefinition(REFRESHER)) {
      registry.removeBeanDefinition(REFRESHER);
    }
    settings = readSettings();
    super.postProcessBeanDefinitionRegistry(registry);
  }

  /** After a change, does what Spring's scope and its refresher do at each refresh. */
  @Override
  public synchronized void onApplicationEvent(RefreshScopeRefreshedEvent event) {
    if (settings == null) {
      return;
    }
    Map<String, Object> now = readSettings();
    if (now.equals(settings)) {
      return;
    }
    settings = Map.of(); // If this fails, the next refresh tries again, also with the old settings.
    destroy();
    context.getBean("eurekaClient", EurekaClient.class).getApplications(); // creates the new client
    context.getBeanProvider(EurekaAutoServiceRegistration.class).ifAvailable(registration -> {
      registration.stop();
      registration.start();
    });
    settings = now;
  }

  /** Leaves placeholders such as ${random.uuid} as they are, since each reading would look like a change. */
  private Map<String, Object> readSettings() {
    List<PropertySource<?>> sources = context.getEnvironment().getPropertySources().stream()
        .filter(source -> !source.getName().equals("random")
            && !ConfigurationPropertySources.isAttachedConfigurationPropertySource(source)).toList();
    PlaceholdersResolver resolver = new PropertySourcesPlaceholdersResolver(sources);
    Map<String, Object> found = new HashMap<>();
    for (PropertySource<?> source : sources) {
      if (source instanceof EnumerablePropertySource<?> listed) {
        for (String name : listed.getPropertyNames()) {
          if (SETTING.matcher(name).matches()) {
            found.computeIfAbsent(name, absent -> resolver.resolvePlaceholders(source.getProperty(name)));
          }
        }
      }
    }
    return found;
  }
}
