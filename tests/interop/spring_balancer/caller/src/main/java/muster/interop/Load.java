package muster.interop;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * Takes the test's orders: GET /CLIENT/SERVICE/COUNT, and optionally /HEADER/VALUE, in which N stands for the number of
 * the call. It makes 200 calls a second, however long they take, and responds with a line for each.
 */
final class Load {
  private static final long PAUSE_NANOS = 5_000_000;

  private final Map<String, Client> clients;
  private final ExecutorService threads = Executors.newCachedThreadPool();

  Load(Map<String, Client> clients) {
    this.clients = clients;
  }

  int listen() throws IOException {
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext("/", this::fulfil);
    server.setExecutor(threads);
    server.start();
    return server.getAddress().getPort();
  }

  private void fulfil(HttpExchange order) throws IOException {
    String[] words = order.getRequestURI().getPath().substring(1).split("/");
    List<CompletableFuture<String>> calls = new ArrayList<>();
    for (int number = 0; number < Integer.parseInt(words[2]); number++) {
      long next = System.nanoTime() + PAUSE_NANOS; // after a stall of the machine, no burst makes up for it
      Map<String, String> headers = words.length > 3 ? Map.of(words[3], words[4].replace("N", "" + number)) : Map.of();
      calls.add(CompletableFuture.supplyAsync(() -> call(clients.get(words[0]), words[1], headers), threads));
      LockSupport.parkNanos(next - System.nanoTime());
    }
    byte[] lines = calls.stream().map(CompletableFuture::join).collect(Collectors.joining("\n")).getBytes(UTF_8);
    order.sendResponseHeaders(200, lines.length);
    order.getResponseBody().write(lines);
    order.close();
  }

  private static String call(Client client, String service, Map<String, String> headers) {
    try {
      return client.call(service, headers);
    } catch (Exception error) {
      return "failed: " + error.toString().replaceAll("\\s+", " ");
    }
  }
}
