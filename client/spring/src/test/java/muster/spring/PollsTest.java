package muster.spring;

import static muster.spring.Events.info;
import static muster.spring.Events.infos;
import static muster.spring.Events.instance;
import static muster.spring.Events.list;
import static muster.spring.Events.synced;
import static muster.spring.PlayedNode.eventually;
import static muster.spring.PlayedNode.reply;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;

/** What the starter polls, and what it keeps. The tests play a server without streams. */
@Timeout(120)
class PollsTest {
  private static final String ORDERS = "/eureka/vips/orders";

  private final PlayedNode node = new PlayedNode();
  private final BlockingQueue<Object> events = new LinkedBlockingQueue<>();
  private Discovery discovery;

  @BeforeEach
  void start() {
    node.config.setRegistryFetchIntervalSeconds(1);
    Nodes nodes = new Nodes(node.config, null, null);
    discovery = new Discovery(node.config, new Settings(true, null), nodes, events::add, () -> {});
  }

  @AfterEach
  void stop() {
    discovery.close();
    node.close();
  }

  private List<String> lookUp(String vip) {
    discovery.follow(vip).join();
    return Events.ids(discovery.bestList(vip, List.of()));
  }

  private List<String> polls() {
    return node.paths.stream().filter(path -> path.startsWith("/eureka")).distinct().toList();
  }

  @Test
  void heartbeatsGoOnAndNothingIsSentUntilTheProgramAsks() throws InterruptedException {
    Object first = ((HeartbeatEvent) events.take()).getValue();
    assertThat(((HeartbeatEvent) events.take()).getValue()).isNotEqualTo(first);
    assertThat(discovery.services(List.of())).isEmpty();
    assertThat(node.paths).isEmpty();
  }

  @Test
  void theFirstLookupPollsItsAddressAndTheServiceOfThatName() throws IOException {
    node.lists(ORDERS, List.of(info(instance("new", "n", "orders", "UP")), infos("orders", "cached").get(0)));
    node.responses.put("/eureka/apps/ORDERS", reply(200, "{" + PlayedNode.application(List.of(
        info(instance("orders", "a", "Orders", "UP")), info(instance("orders", "other", "shop", "UP")),
        info(instance("orders", "down", "orders", "DOWN")))) + "}"));
    assertThat(lookUp("orders")).containsExactlyInAnyOrder("n", "a");
    assertThat(polls()).containsExactly(ORDERS, "/eureka/apps/ORDERS");
    assertThat(discovery.services(List.of())).containsExactly("new", "orders");
    assertThat(discovery.applications().size()).isEqualTo(2);
  }

  @Test
  void namesThatFitNoPathAreFoundInTheWholeRegistry() throws IOException {
    node.lists("/eureka/apps/", List.of(info(instance("orders", "a", "../a", "UP")), infos("shop", "s").get(0)));
    assertThat(lookUp("../a")).containsExactly("a");
    assertThat(polls()).containsExactly("/eureka/apps/");
    assertThat(discovery.services(List.of())).containsExactly("orders");
  }

  @Test
  void serversThatHaveKeptNoRegistrationOrFailTakeNothingAway() throws IOException {
    node.lists(ORDERS, infos("orders", "a", "b", "c"));
    lookUp("orders");
    node.lists(ORDERS, infos("orders", "a", "b"));
    eventually(() -> assertThat(lookUp("orders")).containsExactlyInAnyOrder("a", "b"));
    for (var failure : List.of(reply(503, ""), reply(200, "<html>"), reply(200, "{}"))) {
      node.responses.put(ORDERS, failure);
      node.awaitRequests(ORDERS, 1);
    }
    node.lists(ORDERS, infos("orders", "new"));
    eventually(() -> assertThat(lookUp("orders")).containsExactlyInAnyOrder("a", "b", "new"));
  }

  @ParameterizedTest
  @CsvSource({"401, true", "403, true", "302, true", "429, false", "500, false", "503, false"})
  void eurekasListIsNeededOnlyWhileNodesObjectToThePolls(int status, boolean isNeeded) throws IOException {
    node.otherwise = status;
    assertThat(lookUp("orders")).isEmpty();
    assertThat(discovery.needsEurekasList()).isEqualTo(isNeeded);
    node.otherwise = 404;
    node.lists(ORDERS, infos("orders", "a"));
    eventually(() -> assertThat(lookUp("orders")).containsExactly("a"));
    eventually(() -> assertThat(discovery.needsEurekasList()).isFalse());
  }

  @Test
  void nodesOfMusterAreBelievedUnlessTheyRefill() throws IOException {
    node.responses.put("/v1/whoami", reply(200, "{}"));
    node.lists(ORDERS, infos("orders", "a"));
    lookUp("orders");
    node.lists(ORDERS, infos("orders", "b"));
    eventually(() -> assertThat(lookUp("orders")).containsExactly("b"));
    node.responses.put("/v1/whoami", reply(200, "{}", "Muster-Refilling"));
    node.lists(ORDERS, infos("orders", "c"));
    eventually(() -> assertThat(lookUp("orders")).containsExactlyInAnyOrder("b", "c"));
  }

  @Test
  void theFirstPollAfterAnOutageTakesNothingAway() throws IOException {
    node.responses.put("/v1/whoami", reply(200, "{}"));
    node.lists(ORDERS, infos("orders", "a", "b"));
    lookUp("orders");
    node.responses.put(ORDERS, reply(503, ""));
    node.awaitRequests(ORDERS, 2);
    node.lists(ORDERS, infos("orders", "a", "c"));
    eventually(() -> assertThat(lookUp("orders")).containsExactlyInAnyOrder("a", "b", "c"));
  }

  @Test
  void nodesThatRefillAreDoubtedAlthoughTheyHaveKnownRegistrations() throws IOException {
    node.responses.put("/v1/whoami", reply(200, "{}", "Muster-Refilling"));
    node.lists(ORDERS, infos("orders", "a", "b"));
    lookUp("orders");
    node.lists(ORDERS, infos("orders", "a", "c"));
    eventually(() -> assertThat(lookUp("orders")).containsExactlyInAnyOrder("a", "b", "c"));
  }

  @Test
  void theOnlyNodeIsPolledAlthoughItSendsItsReadersAway() throws IOException {
    node.lists(ORDERS, infos("orders", "a"));
    var served = node.responses.get(ORDERS);
    AtomicInteger requests = new AtomicInteger();
    node.responses.put(ORDERS, request -> (requests.incrementAndGet() == 4 ? served : reply(502, "")).accept(request));
    assertThat(lookUp("orders")).containsExactly("a");
  }

  @Test
  void pollsKeepTheSpellingsThatTheStreamHasShown() throws IOException {
    String event = Events.change("new", "n", instance("new", "n", "OrDers", "UP"));
    node.responses.put("/v1/watch", reply(200, event + synced(true, false, "1")));
    eventually(() -> assertThat(discovery.follow("orders")).isDone()
        .satisfies(done -> assertThat(discovery.instances("orders")).isPresent()));
    node.responses.remove("/v1/watch");
    node.lists("/eureka/vips/OrDers", List.of(info(instance("new", "n", "OrDers", "UP"))));
    node.lists(ORDERS, infos("orders", "a"));
    eventually(() -> assertThat(lookUp("orders")).containsExactlyInAnyOrder("n", "a"));
  }

  @Test
  void streamsThatReturnAtAnEmptyClusterKeepWhatWasPolled() throws IOException {
    node.lists(ORDERS, infos("orders", "a"));
    lookUp("orders");
    node.responses.put(ORDERS, reply(503, ""));
    node.responses.put("/v1/watch", reply(200, list("orders", "b") + synced(true, false, "1"), "Muster-Refilling"));
    eventually(() -> assertThat(lookUp("orders")).containsExactlyInAnyOrder("a", "b"));
  }

  @Test
  void programsThatGoThroughAllServicesFollowTheRestAtOnce() throws IOException {
    List<String> names = IntStream.range(10, 50).mapToObj(number -> "s" + number).toList();
    node.lists("/eureka/apps/", names.stream().map(name -> infos(name, "a").get(0)).toList());
    for (String name : names) {
      node.lists("/eureka/vips/" + name, infos(name, "a"));
    }
    discovery.followServices().join();
    assertThat(discovery.services(List.of())).isEqualTo(names);
    names.subList(0, 18).forEach(name -> assertThat(lookUp(name)).containsExactly("a"));
    eventually(() -> assertThat(discovery.applications().size()).isEqualTo(names.size()));
  }
}
