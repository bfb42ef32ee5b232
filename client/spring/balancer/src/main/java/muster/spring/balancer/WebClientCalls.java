package muster.spring.balancer;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import muster.spring.balancer.Attempt.Stage;
import org.apache.commons.logging.LogFactory;
import org.springframework.cloud.client.loadbalancer.reactive.ReactorLoadBalancerExchangeFilterFunction;
import org.springframework.cloud.client.loadbalancer.reactive.RetryableLoadBalancerExchangeFilterFunction;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.client.reactive.ClientHttpRequest;
import org.springframework.web.reactive.function.client.ClientRequest;
import org.springframework.web.reactive.function.client.ClientResponse;
import org.springframework.web.reactive.function.client.ExchangeFilterFunction;
import org.springframework.web.reactive.function.client.ExchangeFunction;
import org.springframework.web.reactive.function.client.WebClientRequestException;
import org.springframework.web.reactive.function.client.WebClientResponseException;
import reactor.core.publisher.Mono;
import reactor.netty.http.client.HttpClientResponse;

/** The adapter for WebClient. It runs right after Spring's filter, whose bean it replaces with one of the same type. */
final class WebClientCalls {
  private final Attempt attempt;
  private volatile Object ofNetty;

  private WebClientCalls(Attempt attempt) {
    this.attempt = attempt;
  }

  static Object around(Object bean) {
    ExchangeFilterFunction springs = (ExchangeFilterFunction) bean;
    boolean pins = Transformers.areOwnIn(springs);
    if (springs instanceof ReactorLoadBalancerExchangeFilterFunction) {
      return new ReactorLoadBalancerExchangeFilterFunction(null, List.of()) {
        @Override
        public Mono<ClientResponse> filter(ClientRequest request, ExchangeFunction next) {
          return exchange(springs, pins, false, request, next);
        }
      };
    }
    LogFactory.getLog(WebClientCalls.class).warn("With spring.cloud.loadbalancer.retry.enabled=true, WebClient repeats "
        + "a POST whose connection broke, and with retry-on-all-exceptions also one that timed out. Remove both "
        + "settings: muster retries the calls for which that is safe");
    return new RetryableLoadBalancerExchangeFilterFunction(null, null, List.of()) {
      @Override
      public Mono<ClientResponse> filter(ClientRequest request, ExchangeFunction next) {
        return exchange(springs, pins, true, request, next);
      }
    };
  }

  private static Mono<ClientResponse> exchange(
      ExchangeFilterFunction springs, boolean pins, boolean retries, ClientRequest original, ExchangeFunction next) {
    return springs.filter(ClientRequest.from(original).attribute(Handover.TAKEN, true).build(), request -> {
      Attempts attempts = Handover.take(request.url());
      return attempts == null ? next.exchange(request)
          : attempts.pinnedIf(pins).send(request.url(), () -> retries, attempt -> send(attempt, request, next));
    });
  }

  private static Mono<ClientResponse> send(Attempt attempt, ClientRequest request, ExchangeFunction next) {
    WebClientCalls call = new WebClientCalls(attempt);
    WriteHooks hooks = attempt.attempts.service.hooks;
    attempt.setStage(hooks.firstStage());
    return next.exchange(ClientRequest.from(request).url(attempt.uri).httpRequest(call::beginWriting).build())
        .doOnSuccess(response -> {
          hooks.learnFrom(attempt);
          call.report(response == null ? null : response.statusCode());
        }).doOnError(call::reportError).doOnCancel(() -> call.report(null));
  }

  /** Reactor Netty asks for the request once it is connected. The other connectors ask before. */
  private void beginWriting(ClientHttpRequest message) {
    try {
      attempt.beginWriting();
    } catch (IOException aborted) {
      throw new UncheckedIOException(aborted);
    }
    if (message.getClass().getSimpleName().equals("ReactorClientHttpRequest")) {
      ofNetty = message.getNativeRequest();
    } else {
      attempt.setStage(Stage.UNKNOWN);
    }
  }

  private void reportError(Throwable error) {
    report(error instanceof WebClientResponseException told ? told.getStatusCode() : null);
    if (error instanceof WebClientRequestException && error.getCause() instanceof IllegalArgumentException
        && ofNetty != null) {
      attempt.setStage(Stage.SENT); // Netty could not parse the response
    }
  }

  /** A later filter may turn the response into an error or another response. Netty's request knows the real status. */
  private void report(HttpStatusCode told) {
    if (ofNetty == null && told != null) {
      attempt.responded(told.value());
    } else if (ofNetty instanceof HttpClientResponse response) {
      try {
        attempt.responded(response.status().code());
      } catch (IllegalStateException expected) {
        // No response has come.
      }
    }
  }
}
