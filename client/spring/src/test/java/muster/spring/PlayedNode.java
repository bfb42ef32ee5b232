package muster.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.netflix.appinfo.InstanceInfo;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.springframework.cloud.netflix.eureka.EurekaClientConfigBean;

/** A server that responds to each path as the test has said, and else with {@code otherwise}. */
final class PlayedNode implements AutoCloseable {
  final Map<String, Consumer<HttpExchange>> responses = new ConcurrentHashMap<>();
  final List<String> paths = new CopyOnWriteArrayList<>();
  final EurekaClientConfigBean config = new EurekaClientConfigBean();
  volatile int otherwise = 404;
  private final HttpServer server;

  PlayedNode() {
    try {
      server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    server.createContext("/", request -> {
      String path = request.getRequestURI().getPath();
      Consumer<HttpExchange> response = responses.getOrDefault(path, reply(otherwise, ""));
      paths.add(path);
      response.accept(request);
    });
    server.start();
    int port = server.getAddress().getPort();
    config.getServiceUrl().put("defaultZone", "http://me:secret@127.0.0.1:" + port + "/eureka/");
  }

  /** Each of {@code flags} is a header with the value true. */
  static Consumer<HttpExchange> reply(int status, String body, String... flags) {
    return request -> {
      try (request) {
        List.of(flags).forEach(flag -> request.getResponseHeaders().add(flag, "true"));
        request.getResponseHeaders().add("Content-Type", "application/json");
        request.sendResponseHeaders(status, body.isEmpty() ? -1 : 0);
        request.getResponseBody().write(body.getBytes(UTF_8));
      } catch (IOException failure) {
        throw new UncheckedIOException(failure);
      }
    };
  }

  static String application(List<InstanceInfo> instances) throws IOException {
    var list = Follower.JSON.createArrayNode();
    for (InstanceInfo instance : instances) {
      list.add(EurekaJson.write(instance));
    }
    return "\"application\": {\"instance\": " + list + "}";
  }

  /** Serves the instances at a path of Eureka's API that has several services. */
  void lists(String path, List<InstanceInfo> instances) throws IOException {
    responses.put(path, reply(200, "{\"applications\": {" + application(instances) + "}}"));
  }

  /** Waits until the path was requested so many times from now on. */
  void awaitRequests(String path, int count) {
    long before = paths.stream().filter(path::equals).count();
    eventually(() -> {
      if (paths.stream().filter(path::equals).count() < before + count) {
        throw new AssertionError("too few requests for " + path + ": " + paths);
      }
    });
  }

  /** Repeats the assertions until they hold, and after a minute throws their last failure. */
  static void eventually(Runnable assertions) {
    for (long endNs = System.nanoTime() + TimeUnit.MINUTES.toNanos(1); ; LockSupport.parkNanos(10_000_000)) {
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

  @Override
  public void close() {
    server.stop(0);
  }
}
