package muster.interop;

import io.micronaut.discovery.consul.client.v1.ConsulClient;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.client.HttpClient;
import io.micronaut.http.client.annotation.Client;
import io.micronaut.runtime.Micronaut;
import jakarta.inject.Inject;
import java.util.Map;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Runs an application of the service `books` at each port that its arguments name. */
@Controller
public class Program {
  @Inject @Client(id = "books") HttpClient books;
  @Inject ConsulClient consul;

  @Get("/port")
  public String port(HttpRequest<?> request) {
    return String.valueOf(request.getServerAddress().getPort());
  }

  @Get("/call")
  public Mono<String> call() {
    return Mono.from(books.retrieve("/port"));
  }

  @Get("/documents")
  public Mono<Long> documents() {
    return Flux.<Object>concat(consul.getSelf(), consul.getMembers(), consul.getNodes(), consul.getServiceNames(),
        consul.findServices(), consul.findHealthyServices("books"), consul.status()).count();
  }

  public static void main(String[] ports) {
    // Detecting a cloud would ask its metadata service. That is off by default, and must stay off.
    for (String port : ports)
      Micronaut.build(new String[0]).deduceCloudEnvironment(false).banner(false).properties(Map.of(
          "consul.client.defaultZone", "localhost:8500",
          "micronaut.application.name", "books",
          "micronaut.server.port", port)).start();
  }
}
