package muster.interop.reactive;

import java.time.Duration;
import muster.interop.Client;
import muster.interop.GatewayClient;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.cloud.gateway.route.RouteLocator;
import org.springframework.cloud.gateway.route.builder.RouteLocatorBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.http.client.reactive.ReactorClientHttpConnector;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.netty.http.client.HttpClient;

/**
 * WebClient and the WebFlux gateway. With retries, each attempt times out after a second. Without them, the whole call
 * is cancelled then, which Spring does not report.
 */
@Configuration(proxyBeanMethods = false)
class ReactiveClients {
  private static int patienceMs(Environment environment) {
    return GatewayClient.retries(environment) ? 10_000 : 1000;
  }

  @Bean(defaultCandidate = false)
  @LoadBalanced
  WebClient.Builder balancedBuilder(Environment environment) {
    Duration attempt = GatewayClient.retries(environment) ? Duration.ofSeconds(1) : null;
    return WebClient.builder()
        .clientConnector(new ReactorClientHttpConnector(HttpClient.create().responseTimeout(attempt)));
  }

  @Bean("WebClient")
  Client webClient(@LoadBalanced WebClient.Builder builder, Environment environment) {
    WebClient client = builder.build();
    Duration patience = Duration.ofMillis(patienceMs(environment));
    return (service, headers) -> {
      WebClient.RequestHeadersSpec<?> request = client.get().uri("http://" + service + "/");
      headers.forEach((name, value) -> {
        if (name.equals("Cookie")) {
          request.cookie(value.split("=")[0], value.split("=")[1]);
        } else {
          request.header(name, value);
        }
      });
      return request.retrieve().bodyToMono(String.class).timeout(patience).block();
    };
  }

  @Bean("WebFlux-gateway")
  Client gateway(Environment environment) {
    return new GatewayClient(environment, patienceMs(environment));
  }

  @Bean
  RouteLocator routes(RouteLocatorBuilder builder, Environment environment) {
    RouteLocatorBuilder.Builder routes = builder.routes();
    for (String service : GatewayClient.services(environment)) {
      routes.route(service, route -> route.path("/" + service)
          .filters(filters -> GatewayClient.retries(environment)
              ? filters.retry(1).metadata("response-timeout", 1000) : filters)
          .uri("lb://" + service));
    }
    return routes.build();
  }
}
