package muster.bench.reactive;

import static java.nio.charset.StandardCharsets.UTF_8;

import muster.bench.Failures;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.cloud.gateway.route.RouteLocator;
import org.springframework.cloud.gateway.route.builder.RouteLocatorBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.http.HttpStatus;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.web.reactive.function.client.WebClient;
import org.springframework.web.server.WebFilter;
import reactor.core.publisher.Mono;

/** A caller with WebClient and the WebFlux gateway. */
@SpringBootApplication(proxyBeanMethods = false)
public class Application {
  public static void main(String[] arguments) {
    SpringApplication.run(Application.class, arguments);
  }

  @Bean
  @LoadBalanced
  WebClient.Builder balancedBuilder() {
    return WebClient.builder();
  }

  @Bean
  RouteLocator gateway(RouteLocatorBuilder builder) {
    return builder.routes().route("orders", route -> route.path("/orders/**").uri("lb://orders")).build();
  }

  /** Tells the load why a call has failed. */
  @Bean
  WebFilter failures() {
    return (exchange, chain) -> chain.filter(exchange).onErrorResume(failure -> {
      ServerHttpResponse response = exchange.getResponse();
      response.setStatusCode(HttpStatus.BAD_GATEWAY);
      return response.writeWith(Mono.just(response.bufferFactory().wrap(Failures.describe(failure).getBytes(UTF_8))));
    });
  }
}
