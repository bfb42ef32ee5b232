package muster.spring.lifecycle;

import jakarta.servlet.ServletRequestEvent;
import jakarta.servlet.ServletRequestListener;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import muster.spring.balancer.Feature;
import muster.spring.balancer.IfOn;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.autoconfigure.condition.SearchStrategy;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.PropertySource;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;
import org.springframework.http.HttpHeaders;
import org.springframework.web.server.WebFilter;

/** Lists a registered instance only while it is ready, and drains it before Spring shuts down. */
@AutoConfiguration(after = ListingAutoConfiguration.class)
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@ConditionalOnBean(value = Listing.class, search = SearchStrategy.CURRENT)
@EnableConfigurationProperties({Settings.OfReadiness.class, Settings.OfShutdown.class})
public class LifecycleAutoConfiguration {
  /** An instance that has got no call for this long has no callers. */
  private static final Duration QUIET = Duration.ofSeconds(10);

  /** Only SpringApplication reports ready, and it has left its arguments in the context. */
  @Bean
  Gate musterGate(ApplicationContext context, Settings.OfReadiness readiness) {
    boolean waits = readiness.enabled() && context.containsLocalBean("springApplicationArguments");
    return new Gate(waits ? Stage.STARTING : Stage.SERVING);
  }

  @Bean
  Callers musterCallers(Gate gate, Environment environment) {
    return new Callers(QUIET, environment.getProperty("management.endpoints.web.base-path", "/actuator"),
        gate::isListedAt);
  }

  @Bean
  ContextEvents musterContextEvents(ApplicationContext context, Gate gate, Callers callers,
      Settings.OfReadiness readiness, Settings.OfShutdown shutdown) {
    return new ContextEvents(context, gate, readiness.enabled() ? new Readiness(gate, readiness.timeout()) : null,
        shutdown.enabled() ? Drain.of(gate, callers, shutdown) : null);
  }

  @Bean
  @IfOn(Settings.READINESS_SWITCH)
  Feature musterReadinessFeature() {
    return new Feature("calls only while ready");
  }

  @Bean
  @IfOn(Settings.SHUTDOWN_SWITCH)
  Feature musterShutdownFeature() {
    return new Feature("drain at shutdown");
  }

  /** Nacos's own pause at shutdown would add 10 s to the drain. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "com.alibaba.cloud.nacos.NacosDiscoveryProperties")
  @IfOn(Settings.SHUTDOWN_SWITCH)
  @PropertySource("classpath:muster/spring/lifecycle/nacos.properties")
  static class WithNacos {}

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
  @IfOn(Settings.SHUTDOWN_SWITCH)
  static class WithServlets {
    @Bean
    ServletRequestListener musterServletCallers(Callers callers) {
      return new ServletRequestListener() {
        @Override
        public void requestInitialized(ServletRequestEvent event) {
          if (event.getServletRequest() instanceof HttpServletRequest request) {
            callers.saw(request.getRequestURI(), request.getHeader(HttpHeaders.HOST),
                request.getHeader(HttpHeaders.USER_AGENT));
          }
        }
      };
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
  @IfOn(Settings.SHUTDOWN_SWITCH)
  static class WithWebFlux {
    @Bean
    @Order(Ordered.HIGHEST_PRECEDENCE)
    WebFilter musterWebFluxCallers(Callers callers) {
      return (exchange, chain) -> {
        HttpHeaders headers = exchange.getRequest().getHeaders();
        callers.saw(exchange.getRequest().getPath().value(), headers.getFirst(HttpHeaders.HOST),
            headers.getFirst(HttpHeaders.USER_AGENT));
        return chain.filter(exchange);
      };
    }
  }
}
