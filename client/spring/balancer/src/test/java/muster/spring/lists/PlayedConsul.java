package muster.spring.lists;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A node with Consul's API, which gives one list for every service. An instance's zone is its id's first letter. */
final class PlayedConsul implements AutoCloseable {
  /** Each request's path and query, and its token. */
  final List<String> requests = new CopyOnWriteArrayList<>();
  final List<String> bodies = new CopyOnWriteArrayList<>();
  volatile int statusOfWrites = 200;
  /** For the requests that lack the parameter `passing`, which Spring's client always sends. */
  volatile int statusOfQueries = 200;
  volatile String tag = "old";

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
  private String list = "[]";
  private int index = 1;

  PlayedConsul() throws IOException {
    server.createContext("/", this::respond);
    server.setExecutor(threads);
    server.start();
  }

  static void eventually(Runnable assertions) {
    for (long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(25); ; LockSupport.parkNanos(10_000_000)) {
      try {
        assertions.run();
        return;
      } catch (AssertionError failure) {
        if (System.nanoTime() - endNs > 0) {
          throw failure;
        }
      }
    }
  }

  int port() {
    return server.getAddress().getPort();
  }

  long count(String text) {
    return requests.stream().filter(request -> request.contains(text)).count();
  }

  synchronized void list(String... ids) {
    String entry =
        """
        {"Node": {}, "Checks": [],
         "Service": {"ID": "%s", "Address": "127.0.0.1", "Port": %d, "Tags": ["%s"], "Meta": {"zone": "%c"}}}
        """;
    list = Stream.of(ids).map(id -> entry.formatted(id, port(), tag, id.charAt(0)))
        .collect(Collectors.joining(",", "[", "]"));
    index++;
    notifyAll();
  }

  @Override
  public void close() {
    threads.shutdownNow();
    server.stop(0);
  }

  private synchronized void respond(HttpExchange exchange) throws IOException {
    String query = Objects.toString(exchange.getRequestURI().getQuery(), "");
    int status = exchange.getRequestMethod().equals("PUT") ? statusOfWrites : 200;
    requests.add(exchange.getRequestURI() + " " + exchange.getRequestHeaders().getFirst("X-Consul-Token"));
    bodies.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
    try (exchange) {
      while (query.endsWith("index=" + index)) {
        wait();
      }
      if (exchange.getRequestURI().getPath().startsWith("/v1/health/") && !query.contains("passing")) {
        status = statusOfQueries;
      }
      exchange.getResponseHeaders().add("X-Consul-Index", "" + index);
      exchange.sendResponseHeaders(status, list.length());
      exchange.getResponseBody().write(list.getBytes(UTF_8));
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }
}
