package muster.spring.balancer;

import io.netty.handler.codec.http.websocketx.WebSocketClientHandshakeException;
import java.net.URI;
import java.util.List;
import org.springframework.http.HttpHeaders;
import org.springframework.web.reactive.socket.WebSocketHandler;
import org.springframework.web.reactive.socket.WebSocketSession;
import org.springframework.web.reactive.socket.client.ReactorNettyWebSocketClient;
import reactor.core.publisher.Mono;

/**
 * The adapter for the WebSockets of the WebFlux gateway. That accepts its client's handshake first, and connects to the
 * instance when the route has already ended. So the {@link Attempts} come here in Reactor's context.
 */
final class WebSocketCalls extends ReactorNettyWebSocketClient {
  private final ReactorNettyWebSocketClient springs;

  private WebSocketCalls(ReactorNettyWebSocketClient springs) {
    super(springs.getHttpClient());
    this.springs = springs;
  }

  static Object around(Object springs) {
    return new WebSocketCalls((ReactorNettyWebSocketClient) springs);
  }

  @Override
  public Mono<Void> execute(URI uri, HttpHeaders headers, WebSocketHandler handler) {
    return Mono.deferContextual(context -> {
      Attempts attempts = context.getOrDefault(Attempts.class, null);
      return attempts == null || !attempts.claim(uri) ? springs.execute(uri, headers, handler)
          : attempts.send(uri, () -> false, attempt -> connect(attempt, headers, handler));
    });
  }

  private Mono<Void> connect(Attempt attempt, HttpHeaders headers, WebSocketHandler handler) {
    String scheme = attempt.uri.getScheme().replace("http", "ws");
    URI uri = URI.create(scheme + ":" + attempt.uri.getRawSchemeSpecificPart());
    return springs.execute(uri, headers, new WebSocketHandler() {
      @Override
      public List<String> getSubProtocols() {
        return handler.getSubProtocols();
      }

      @Override
      public Mono<Void> handle(WebSocketSession session) {
        attempt.responded(Call.SWITCHING_PROTOCOLS);
        return handler.handle(session);
      }
    }).doOnError(WebSocketClientHandshakeException.class, refusal -> {
      if (refusal.response() != null) {
        attempt.responded(refusal.response().status().code());
      }
    });
  }
}
