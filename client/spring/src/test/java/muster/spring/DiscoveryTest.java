package muster.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static muster.spring.Events.list;
import static muster.spring.Events.synced;
import static org.assertj.core.api.Assertions.assertThat;

import com.netflix.discovery.EurekaClient;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import muster.spring.Nodes.Node;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.cloud.netflix.eureka.EurekaClientConfigBean;

/** Which requests go to which node, and when Eureka's list applies. The tests play two nodes, request by request. */
@Timeout(120)
class DiscoveryTest {
  private final BlockingQueue<HttpExchange> requests = new LinkedBlockingQueue<>();
  private final BlockingQueue<Object> events = new LinkedBlockingQueue<>();
  private final EurekaClientConfigBean config = new EurekaClientConfigBean();
  private HttpServer server;
  private Discovery discovery;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext("/", requests::add);
    for (String node : List.of("/one", "/two", "/three")) { // PollsTest has the polls
      server.createContext(node + "/eureka", PlayedNode.reply(401, "")::accept);
    }
    server.start();
    String root = "http://127.0.0.1:" + server.getAddress().getPort();
    config.getServiceUrl().put("defaultZone", root + "/one/eureka/," + root + "/two/eureka/");
    Nodes nodes = new Nodes(config, null, "shop, café");
    discovery = new Discovery(config, new Settings(true, null), nodes, events::add, () -> {});
  }

  @AfterEach
  void stop() {
    discovery.close();
    server.stop(0);
  }

  private static String node(HttpExchange request) {
    return request.getRequestURI().getPath().split("/")[1];
  }

  private static String filter(HttpExchange request) {
    return request.getRequestURI().getRawQuery().replaceFirst("alive_ms=\\d+&?", "");
  }

  private static String cursor(HttpExchange request) {
    return request.getRequestHeaders().getFirst("Last-Event-ID");
  }

  private static HttpExchange respond(HttpExchange request, String text) throws IOException {
    if (request.getResponseCode() < 0) {
      request.sendResponseHeaders(200, 0);
    }
    request.getResponseBody().write(text.getBytes(UTF_8));
    request.getResponseBody().flush();
    return request;
  }

  private void refuse(int status, int times) throws Exception {
    for (int i = 0; i < times; i++) {
      try (HttpExchange request = requests.take()) {
        request.sendResponseHeaders(status, -1);
      }
    }
  }

  private HttpExchange followOrders() throws Exception {
    discovery.follow("orders");
    return respond(requests.take(), list("orders", "a") + synced(true, false, "first"));
  }

  private List<String> orders() {
    return discovery.instances("orders").map(Events::ids).orElse(null);
  }

  @Test
  void streamsNameTheApplication() throws Exception {
    assertThat(followOrders().getRequestHeaders().getFirst("Muster-Caller")).isEqualTo("shop%2C%20caf%C3%A9");
  }

  @Test
  void newNamesOpenTheStreamAgainAtTheSameNode() throws Exception {
    HttpExchange first = followOrders();
    assertThat(filter(first)).isEqualTo("vip=ORDERS");
    discovery.follow("a&b");
    HttpExchange second = requests.take();
    assertThat(filter(second)).isEqualTo("vip=A%26B&vip=ORDERS");
    assertThat(node(second)).isEqualTo(node(first));
    assertThat(cursor(second)).isEqualTo("first");
    assertThat(orders()).containsExactly("a");
    assertThat(discovery.instances("a&b")).isEmpty();
  }

  private HttpExchange followOrdersInStream(String id) throws Exception {
    discovery.follow("orders");
    HttpExchange request = requests.take();
    request.getResponseHeaders().add("Muster-Stream", id);
    return respond(request, list("orders", "a") + synced(true, false, "first"));
  }

  @Test
  void anyNumberOfNewNamesNeedsNoNewConnectionForTheStream() throws Exception {
    HttpExchange stream = followOrdersInStream("0");
    Set<InetSocketAddress> connections = new HashSet<>(Set.of(stream.getRemoteAddress()));
    for (int number = 1; number <= 10; number++) {
      discovery.follow("name" + number);
      try (HttpExchange end = requests.take()) {
        assertThat(end.getRequestMethod()).isEqualTo("DELETE");
        assertThat(end.getRequestURI()).hasPath("/" + node(stream) + "/v1/watch/" + (number - 1));
        connections.add(end.getRemoteAddress());
        end.sendResponseHeaders(204, -1);
      }
      stream.close();
      stream = requests.take();
      assertThat(filter(stream)).contains("vip=NAME" + number);
      connections.add(stream.getRemoteAddress());
      stream.getResponseHeaders().add("Muster-Stream", "" + number);
      respond(stream, synced(false, false, "next"));
    }
    assertThat(connections).hasSizeLessThan(6); // two, unless a request overtakes the return of a connection
  }

  /** 404 comes from another node behind a balancer, and 0 stands for no response. */
  @ParameterizedTest
  @ValueSource(ints = {204, 404, 405, 0})
  void streamsThatDoNotEndWhenAskedAreClosed(int status) throws Exception {
    final HttpExchange first = followOrdersInStream("7");
    discovery.follow("billing");
    HttpExchange end = requests.take();
    if (status != 0) {
      end.sendResponseHeaders(status, -1);
    }
    HttpExchange second = requests.take();
    assertThat(filter(second)).isEqualTo("vip=BILLING&vip=ORDERS");
    assertThat(node(second)).isEqualTo(node(first));
  }

  @Test
  void silentStreamsResumeAtAnotherNodeWithoutTheEventsThatHadNoId() throws Exception {
    HttpExchange first = respond(followOrders(), list("orders"));
    HttpExchange second = requests.take();
    assertThat(node(second)).isNotEqualTo(node(first));
    assertThat(cursor(second)).isEqualTo("first");
    assertThat(orders()).containsExactly("a");
  }

  @Test
  void reportsGoToTheNodeOfTheStream() throws Exception {
    followOrders().close();
    HttpExchange stream = respond(requests.take(), synced(false, false, "second"));
    discovery.reporter().ejected("orders", "a", () -> true);
    assertThat(requests.take().getRequestURI()).hasPath("/" + node(stream) + "/v1/reports");
  }

  @Test
  void streamsPassTwoNodesThatHangAndStayWithTheIsolatedThird() throws Exception {
    config.getServiceUrl().compute("defaultZone",
        (zone, urls) -> urls + ",http://127.0.0.1:" + server.getAddress().getPort() + "/three/eureka/");
    HttpExchange first = followOrders();
    HttpExchange second = requests.take();
    HttpExchange third = requests.take();
    assertThat(List.of(node(first), node(second), node(third))).doesNotHaveDuplicates();
    third.getResponseHeaders().add("Muster-Isolated", "true");
    respond(third, list("orders", "a", "b") + synced(true, true, "third")).close();
    assertThat(cursor(requests.take())).isEqualTo("third");
    assertThat(orders()).containsExactlyInAnyOrder("a", "b");
  }

  @Test
  void instancesStayIfTheClusterHasStartedWithoutDataSinceTheLastStream() throws Exception {
    followOrders().close();
    for (String id : List.of("b", "c")) {
      HttpExchange request = requests.take();
      request.getResponseHeaders().add("Muster-Refilling", "true");
      respond(request, list("orders", id) + synced(true, false, id)).close();
    }
    assertThat(cursor(requests.take())).isEqualTo("c");
    assertThat(orders()).containsExactlyInAnyOrder("a", "c");
  }

  @Test
  void streamsLeaveNodesThatBecomeIsolated() throws Exception {
    HttpExchange first = respond(followOrders(), list("orders", "old") + synced(false, true, "isolated"));
    HttpExchange second = requests.take();
    assertThat(node(second)).isNotEqualTo(node(first));
    assertThat(cursor(second)).isEqualTo("first");
    assertThat(orders()).containsExactly("a");
  }

  @ParameterizedTest
  @ValueSource(ints = {400, 431})
  void refusedResumptionsAreRepeatedWithoutTheHeader(int status) throws Exception {
    followOrders().close();
    try (HttpExchange resumed = requests.take()) {
      assertThat(resumed.getRequestHeaders().getFirst("Muster-Resume")).isNotNull();
      resumed.sendResponseHeaders(status, -1);
    }
    HttpExchange second = requests.take();
    assertThat(second.getRequestHeaders().getFirst("Muster-Resume")).isNull();
    assertThat(filter(second)).isEqualTo("vip=ORDERS");
  }

  @Test
  void nodesThatRefuseTheFilterAreAskedForFullListsOfEverything() throws Exception {
    followOrders().close();
    refuse(400, 2); // with Muster-Resume, and without
    HttpExchange second = respond(requests.take(), list("shop", "s") + synced(true, false, "second"));
    assertThat(filter(second)).isEmpty();
    assertThat(cursor(second)).isNull();
    second.close();
    assertThat(cursor(requests.take())).isEqualTo("second");
    assertThat(discovery.instances("shop").map(Events::ids)).contains(List.of("s"));
  }

  @Test
  void nodesThatAreCutOffAreUsedOnlyAfterAllOthersHaveFailed() throws Exception {
    discovery.follow("orders");
    for (String id : List.of("refused", "used")) {
      try (HttpExchange request = requests.take()) {
        assertThat(orders()).isNull();
        request.getResponseHeaders().add("Muster-Isolated", "true");
        byte[] text = (list("orders", id) + synced(true, true, id)).getBytes(UTF_8);
        request.sendResponseHeaders(200, id.equals("used") ? text.length : -1);
        if (id.equals("used")) {
          request.getResponseBody().write(text);
        }
      }
    }
    requests.take();
    assertThat(orders()).containsExactly("used");
  }

  @Test
  void listsOutlastTheNodesUntilEurekaHasNewerOnes() throws Exception {
    followOrders().close();
    refuse(503, 3);
    final HttpExchange waiting = requests.take();
    assertThat(orders()).containsExactly("a");
    discovery.follow("shop").join();
    Object eureka = Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {EurekaClient.class},
        (proxy, method, arguments) -> null);
    discovery.onApplicationEvent(new HeartbeatEvent(eureka, 1));
    waiting.close();
    refuse(404, 2);
    assertThat(cursor(requests.take())).isNull();
    assertThat(orders()).isNull();
    assertThat(discovery.follow("cart")).isDone();
  }

  @Test
  void servicesAreLongPolledAndTheirChangesAnnounced() throws Exception {
    discovery.followServices();
    assertThat(discovery.services(List.of("old"))).containsExactly("old");
    try (HttpExchange first = requests.take()) {
      first.getResponseHeaders().add("ETag", "W/\"1\"");
      respond(first,
          """
          {"services": [{"name": "drained", "statuses": {"OUT_OF_SERVICE": 1}},
            {"name": "new", "statuses": {"UP": 1}}, {"name": "stays", "statuses": {"UP": 1, "DOWN": 1}}]}\
          """);
    }
    assertThat(((HeartbeatEvent) events.take()).getValue()).isInstanceOf(Long.class);
    assertThat(discovery.services(List.of("old", "stays"))).containsExactly("new", "stays");
    try (HttpExchange poll = requests.take()) {
      assertThat(poll.getRequestHeaders().getFirst("If-None-Match")).isEqualTo("W/\"1\"");
      poll.sendResponseHeaders(304, -1);
    }
    try (HttpExchange check = requests.take()) {
      assertThat(check.getRequestURI().getQuery()).isNull();
      respond(check, "{\"services\": [{\"name\": \"drained\", \"statuses\": {\"UP\": 1}}]}");
    }
    events.take();
    assertThat(discovery.services(List.of())).containsExactly("drained");
  }

  @Test
  void settingsThatChangeEurekasListTurnTheStreamOff() {
    config.setRegistryRefreshSingleVipAddress("orders");
    assertThat(discovery.follow("orders")).isDone();
  }

  @Test
  void tooManyNamesLongNamesAndOtherScriptsWatchEverything() {
    Scope scope = Scope.NONE;
    for (int i = 0; i < 256; i++) {
      scope = scope.with("service-" + i);
    }
    assertThat(scope.has("orders")).isFalse();
    assertThat(scope.with("orders")).isSameAs(Scope.ALL);
    assertThat(List.of("x".repeat(8000), "größe", "")).allMatch(name -> Scope.NONE.with(name).all());
  }

  @Test
  void credentialsLeaveTheUrlAndStayOutOfLogs() {
    Node node = Node.of("https://shop:t%40+@my_node:8761/proxy/eureka/v2/").orElseThrow();
    assertThat(node).hasToString("https://my_node:8761/proxy");
    assertThat(node.eurekaPath()).isEqualTo("/eureka/v2");
    assertThat(node.authorization()).isEqualTo("Basic c2hvcDp0QCs=");
    assertThat(Node.of("http://[::1]:8761/eureka/")).contains(new Node("http://[::1]:8761", "/eureka", null));
    assertThat(Node.of("http://eureka/registry/")).contains(new Node("http://eureka", "/registry", null));
    assertThat(Node.of("node:8761")).isEmpty();
  }
}
