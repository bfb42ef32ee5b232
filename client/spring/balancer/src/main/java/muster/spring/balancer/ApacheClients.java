package muster.spring.balancer;

import java.io.IOException;
import muster.spring.balancer.Attempts.BlockingSender;
import org.apache.hc.client5.http.HttpRoute;
import org.apache.hc.client5.http.config.ConnectionConfig;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManager;
import org.apache.hc.core5.concurrent.Cancellable;
import org.apache.hc.core5.function.Resolver;
import org.apache.hc.core5.http.protocol.HttpContext;
import org.apache.hc.core5.http.protocol.HttpCoreContext;
import org.apache.hc.core5.util.TimeValue;
import org.apache.hc.core5.util.Timeout;

/**
 * Follows an attempt of Apache's HttpClient 5, which Spring prefers as soon as Eureka's client has brought it. The pool
 * asks for its settings on the thread of each request, so they change only for balanced ones.
 */
final class ApacheClients {
  private static final ThreadLocal<Attempt> CURRENT = new ThreadLocal<>();

  private record PoolSettings(Resolver<HttpRoute, ConnectionConfig> own)
      implements Resolver<HttpRoute, ConnectionConfig> {
    @Override
    public ConnectionConfig resolve(HttpRoute route) {
      ConnectionConfig config = own == null ? null : own.resolve(route);
      Attempt attempt = CURRENT.get();
      return attempt == null ? config : adapt(config == null ? ConnectionConfig.DEFAULT : config, attempt.attempts);
    }
  }

  private ApacheClients() {}

  /** `request` and `context` are null if they are out of reach. */
  @SuppressWarnings("unchecked")
  static <T> T send(Object client, Object request, Object context, Attempt attempt, BlockingSender<T> sender)
      throws IOException {
    if (Fields.read(client, "connManager") instanceof PoolingHttpClientConnectionManager pool) {
      Object own = Fields.read(pool, "connectionConfigResolver");
      if (!(own instanceof PoolSettings)) {
        pool.setConnectionConfigResolver(new PoolSettings((Resolver<HttpRoute, ConnectionConfig>) own));
      }
    }
    if (request instanceof Cancellable cancellable) {
      attempt.onAbort(cancellable::cancel);
    }
    CURRENT.set(attempt);
    try {
      return sender.send(attempt);
    } finally {
      CURRENT.remove();
      // The client sends some requests again by itself, so its last error does not tell whether one was sent.
      if (context instanceof HttpContext exchange && HttpCoreContext.cast(exchange).getEndpointDetails() != null) {
        attempt.setStage(Attempt.Stage.WRITING);
      }
    }
  }

  private static ConnectionConfig adapt(ConnectionConfig own, Attempts attempts) {
    ConnectionConfig.Builder config = ConnectionConfig.copy(own);
    int connectMillis = attempts.service.settings.connectMillis();
    if (connectMillis > 0 && ConnectionConfig.DEFAULT.getConnectTimeout().equals(own.getConnectTimeout())) {
      config.setConnectTimeout(Timeout.ofMilliseconds(connectMillis));
    }
    // Otherwise a POST can go into a connection that a dead process has closed, and nobody knows that it never arrived.
    if (attempts.service.settings.retries() && !attempts.isSafe() && own.getValidateAfterInactivity() == null) {
      config.setValidateAfterInactivity(TimeValue.ZERO_MILLISECONDS);
    }
    return config.build();
  }
}
