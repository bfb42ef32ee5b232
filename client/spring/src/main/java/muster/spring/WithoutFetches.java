package muster.spring;

import com.netflix.appinfo.EurekaInstanceConfig;
import com.netflix.discovery.EurekaClient;
import com.netflix.discovery.EurekaClientConfig;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.cloud.netflix.eureka.EurekaClientConfigBean;
import org.springframework.cloud.netflix.eureka.EurekaHealthIndicator;
import org.springframework.util.ReflectionUtils;

/** Adapts Spring's beans for Eureka to {@code muster.watch.only}. */
final class WithoutFetches implements BeanPostProcessor {
  private static final Log LOG = LogFactory.getLog(WithoutFetches.class);

  private final BeanFactory beans;

  WithoutFetches(BeanFactory beans) {
    this.beans = beans;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    // A default for the property would not do, since many programs set fetch-registry=true. Spring also calls this
    // when it binds the settings anew.
    if (bean instanceof EurekaClientConfig config) {
      if (config instanceof EurekaClientConfigBean settings && Discovery.appliesWith(config)) {
        settings.setFetchRegistry(false);
      } else if (config.shouldFetchRegistry() || !Discovery.appliesWith(config)) {
        LOG.warn(Settings.WATCH_ONLY + " has no effect. It needs Spring's own bean for the settings of Eureka's "
            + "client, without use-dns-for-fetching-service-urls, registry-refresh-single-vip-address and "
            + "fetch-remote-regions-registry");
      }
    }
    return bean.getClass() == EurekaHealthIndicator.class ? indicatorWithOurLists(bean) : bean;
  }

  /** Spring Boot 4 has moved the class that an indicator returns, so no subclass would fit both versions. */
  private Object indicatorWithOurLists(Object original) {
    Discovery discovery = beans.getBean(Discovery.class);
    if (!discovery.watchOnly()) {
      return original;
    }
    EurekaClient client = beans.getBean(EurekaClient.class);
    InvocationHandler handler = (proxy, method, arguments) -> method.getName().equals("getApplications")
        ? discovery.applications() : ReflectionUtils.invokeMethod(method, client, arguments);
    EurekaClient view = (EurekaClient) Proxy.newProxyInstance(
        EurekaClient.class.getClassLoader(), new Class<?>[] {EurekaClient.class}, handler);
    return new EurekaHealthIndicator(
        view, beans.getBean(EurekaInstanceConfig.class), beans.getBean(EurekaClientConfig.class));
  }
}
