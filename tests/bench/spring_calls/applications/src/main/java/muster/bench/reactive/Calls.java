package muster.bench.reactive;

import java.time.Duration;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Mono;

/** Makes one call to the service for each request of the load: a POST if the request has a body, or else a GET. */
@RestController
class Calls {
  private static final String URL = "http://orders/orders/{id}";

  private final WebClient client;
  private final Duration timeLimit;

  Calls(WebClient.Builder builder, @Value("${caller.time-limit:#{null}}") Duration timeLimit) {
    client = builder.build();
    this.timeLimit = timeLimit;
  }

  @RequestMapping("/WebClient/{id}")
  Mono<String> webClient(@PathVariable("id") long id, @RequestBody(required = false) String order) {
    Mono<String> call = (order == null ? client.get().uri(URL, id) : client.post().uri(URL, id).bodyValue(order))
        .retrieve().bodyToMono(String.class);
    return timeLimit == null ? call : call.timeout(timeLimit);
  }
}
