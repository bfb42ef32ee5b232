package muster.interop;

import io.micronaut.discovery.DiscoveryClient;
import io.micronaut.health.HealthStatus;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.client.HttpClient;
import io.micronaut.http.client.LoadBalancerResolver;
import io.micronaut.management.health.indicator.HealthIndicator;
import io.micronaut.management.health.indicator.HealthResult;
import io.micronaut.runtime.Micronaut;
import java.util.Map;
import java.util.Scanner;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;

@Controller
public class Program implements HealthIndicator {
  static volatile HealthStatus health = HealthStatus.UP;
  static String port;

  @Get
  public String home() {
    return port;
  }

  @Override
  public Publisher<HealthResult> getResult() {
    return Mono.just(HealthResult.builder("database", health).build());
  }

  public static void main(String[] args) {
    port = args[2];
    // Detecting a cloud would ask its metadata service. That is off by default, and must stay off.
    var context = Micronaut.build(new String[0]).deduceCloudEnvironment(false).banner(false).properties(Map.of(
        "eureka.client.defaultZone", args[0].replace("/eureka", ""),
        "micronaut.application.name", args[1],
        "micronaut.server.host", "127.0.0.1",
        "micronaut.server.port", port,
        "micronaut.health.monitor.initial-delay", "1s",
        "micronaut.health.monitor.interval", "5s")).start();
    System.out.println("{\"id\": " + args[2] + ", \"can\": [\"find\", \"call\", \"status\", \"cancel\"]}");
    for (var in = new Scanner(System.in); in.hasNext(); ) {
      String command = in.next(), word = in.next();
      Object result = switch (command) {
        case "find" -> Mono.from(context.getBean(DiscoveryClient.class).getInstances(word)).block().stream()
            .filter(one -> one.getHealthStatus().equals(HealthStatus.UP)).map(one -> one.getPort()).toList();
        case "call" -> {
          var balancer = context.getBean(LoadBalancerResolver.class).resolve(word).orElseThrow();
          try (var client = context.createBean(HttpClient.class, balancer)) {
            yield client.toBlocking().retrieve("/");
          }
        }
        default -> (health = word.equals("UP") ? HealthStatus.UP : HealthStatus.DOWN) != null;
      };
      System.out.println("{\"result\": " + result + "}");
    }
    System.exit(0);
  }
}
