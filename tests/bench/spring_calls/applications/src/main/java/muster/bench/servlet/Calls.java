package muster.bench.servlet;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import muster.bench.Failures;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;

/** Makes one call to the service for each request of the load: a POST if the request has a body, or else a GET. */
@RestController
class Calls {
  private static final String URL = "http://orders/orders/{id}";

  private final RestClient client;
  private final RestTemplate template;
  private final Orders feign;

  Calls(@LoadBalanced RestClient.Builder builder, RestTemplate template, Orders feign) {
    client = builder.build();
    this.template = template;
    this.feign = feign;
  }

  @RequestMapping("/RestClient/{id}")
  Object restClient(@PathVariable("id") long id, @RequestBody(required = false) String order) {
    return call(() -> (order == null ? client.get().uri(URL, id) : client.post().uri(URL, id).body(order))
        .retrieve().body(String.class));
  }

  @RequestMapping("/RestTemplate/{id}")
  Object restTemplate(@PathVariable("id") long id, @RequestBody(required = false) String order) {
    return call(() -> order == null ? template.getForObject(URL, String.class, id)
        : template.postForObject(URL, order, String.class, id));
  }

  @RequestMapping("/Feign/{id}")
  Object feign(@PathVariable("id") long id, @RequestBody(required = false) String order) {
    return call(() -> order == null ? feign.get(id) : feign.post(id, order));
  }

  /** Each call has a thread of its own, so that those that hang do not use up Tomcat's. */
  private static CompletableFuture<ResponseEntity<String>> call(Supplier<String> call) {
    return CompletableFuture.supplyAsync(call, Thread::startVirtualThread).thenApply(ResponseEntity::ok)
        .exceptionally(failure -> ResponseEntity.status(HttpStatus.BAD_GATEWAY).body(Failures.describe(failure)));
  }
}
