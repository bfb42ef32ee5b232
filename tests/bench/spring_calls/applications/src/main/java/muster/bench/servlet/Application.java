package muster.bench.servlet;

import static org.springframework.cloud.gateway.server.mvc.filter.LoadBalancerFilterFunctions.lb;
import static org.springframework.cloud.gateway.server.mvc.handler.GatewayRouterFunctions.route;
import static org.springframework.cloud.gateway.server.mvc.handler.HandlerFunctions.http;
import static org.springframework.web.servlet.function.RequestPredicates.path;

import jakarta.servlet.Filter;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import muster.bench.Failures;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.cloud.openfeign.EnableFeignClients;
import org.springframework.context.annotation.Bean;
import org.springframework.http.client.HttpComponentsClientHttpRequestFactory;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;
import org.springframework.web.servlet.function.RouterFunction;
import org.springframework.web.servlet.function.ServerResponse;

/** A caller with RestClient, RestTemplate, Feign and the MVC gateway. A time limit keeps their kinds of connection. */
@SpringBootApplication(proxyBeanMethods = false)
@EnableFeignClients
public class Application {
  @Value("${caller.time-limit:#{null}}")
  private Duration timeLimit;

  public static void main(String[] arguments) {
    SpringApplication.run(Application.class, arguments);
  }

  /** It is no candidate by default, so that the gateway and Eureka's client do not take it for theirs. */
  @Bean(defaultCandidate = false)
  @LoadBalanced
  RestClient.Builder balancedBuilder() {
    if (timeLimit == null) {
      return RestClient.builder();
    }
    var connections = new HttpComponentsClientHttpRequestFactory();
    connections.setConnectionRequestTimeout(timeLimit);
    connections.setReadTimeout(timeLimit);
    return RestClient.builder().requestFactory(connections);
  }

  @Bean
  @LoadBalanced
  RestTemplate restTemplate() {
    if (timeLimit == null) {
      return new RestTemplate();
    }
    var connections = new SimpleClientHttpRequestFactory();
    connections.setReadTimeout(timeLimit);
    return new RestTemplate(connections);
  }

  @Bean
  RouterFunction<ServerResponse> gateway() {
    return route("orders").route(path("/orders/**"), http()).filter(lb("orders")).build();
  }

  /** Tells the load why the gateway has failed. */
  @Bean
  Filter failures() {
    return (request, response, chain) -> {
      try {
        chain.doFilter(request, response);
      } catch (IOException | ServletException | RuntimeException failure) {
        response.reset();
        ((HttpServletResponse) response).setStatus(HttpServletResponse.SC_BAD_GATEWAY);
        response.getWriter().write(Failures.describe(failure));
      }
    };
  }
}
