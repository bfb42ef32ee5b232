package muster.spring;

import static muster.spring.Events.list;
import static muster.spring.Events.synced;
import static muster.spring.PlayedNode.eventually;
import static muster.spring.PlayedNode.reply;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.netflix.eureka.EurekaServiceInstance;

/** What a program knows after a restart. The tests play a node, and close and make the starter's lists. */
@Timeout(120)
@ExtendWith(OutputCaptureExtension.class)
class DiskCacheTest {
  private static final String SYNCED = synced(true, false, "1");

  private final PlayedNode node = new PlayedNode();
  private Discovery discovery;

  @TempDir
  Path folder;

  @AfterEach
  void stop() {
    discovery.close();
    node.close();
  }

  private void restart() {
    if (discovery != null) {
      discovery.close();
    }
    Nodes nodes = new Nodes(node.config, null, null);
    discovery = new Discovery(node.config, new Settings(true, folder), nodes, event -> {}, () -> {});
  }

  private void killNode() {
    node.responses.clear();
    node.otherwise = 503;
  }

  private List<ServiceInstance> lookUp(String vip) {
    discovery.follow(vip).join();
    return discovery.bestList(vip, List.of());
  }

  private List<String> orders() {
    return Events.ids(lookUp("orders"));
  }

  private List<String> services() {
    discovery.followServices().join();
    return discovery.services(List.of());
  }

  private void store(String events) {
    node.responses.put("/v1/watch", reply(200, events + SYNCED));
    restart();
    orders();
    eventually(() -> assertThat(folder).isDirectoryContaining("glob:**/vip-orders-*.jsonl"));
  }

  @Test
  void listsAndNamesSurviveRestartsWithoutNodes() {
    node.responses.put("/v1/services", reply(200, "{\"services\": [{\"name\": \"shop\", \"statuses\": {\"UP\": 1}}]}"));
    store(list("orders", "a", "b"));
    services();
    eventually(() -> assertThat(folder).isDirectoryContaining("glob:**/services-*.jsonl"));
    killNode();
    for (int start = 0; start < 2; start++) {
      restart();
      assertThat(services()).containsExactly("shop");
      assertThat(orders()).containsExactlyInAnyOrder("a", "b");
      assertThat(lookUp("unknown")).isEmpty();
    }
    discovery.close();
    assertThat(folder.toFile().listFiles()).hasSize(3)
        .allSatisfy(file -> assertThat(file).content().contains("127.0.0.1").doesNotContain("secret"));
  }

  @Test
  void lookupsWorkAlthoughTheBalancersCacheThrowsWhileFilesAreRead() {
    node.responses.put("/v1/services", reply(200, "{\"services\": [{\"name\": \"shop\", \"statuses\": {\"UP\": 1}}]}"));
    store(list("orders", "a"));
    services();
    eventually(() -> assertThat(folder).isDirectoryContaining("glob:**/services-*.jsonl"));
    discovery.close();
    killNode();
    Nodes nodes = new Nodes(node.config, null, null);
    discovery = new Discovery(node.config, new Settings(true, folder), nodes, event -> {}, () -> {
      if (Thread.currentThread().getName().equals("muster-disk")) {
        throw new IllegalStateException("the cache is broken");
      }
    });
    assertThat(services()).containsExactly("shop");
    assertThat(orders()).containsExactly("a");
  }

  @Test
  void onlyTheFirstLookupWaitsForNodesThatHang() {
    store(list("orders", "a") + list("shop", "s"));
    lookUp("shop");
    eventually(() -> assertThat(folder).isDirectoryContaining("glob:**/vip-shop-*.jsonl"));
    discovery.close();
    List.of("/v1/watch", "/eureka/vips/orders").forEach(path -> node.responses.put(path, request -> {}));
    restart();
    assertThat(orders()).containsExactly("a");
    assertThat(discovery.follow("shop")).succeedsWithin(Duration.ofMillis(900)); // a wait lasts 1 s or more
    assertThat(Events.ids(lookUp("shop"))).containsExactly("s");
  }

  @Test
  void anOldFileServesNoLookupWhileOnlyTheFirstNodeHangs() throws IOException {
    try (PlayedNode second = new PlayedNode()) {
      node.config.getServiceUrl().put("far", second.config.getServiceUrl().get("defaultZone"));
      node.config.getAvailabilityZones().put(node.config.getRegion(), "defaultZone,far");
      store(list("orders", "gone"));
      discovery.close();
      List.of("/v1/watch", "/eureka/vips/orders").forEach(path -> node.responses.put(path, request -> {}));
      second.responses.put("/v1/whoami", reply(200, "{}"));
      second.lists("/eureka/vips/orders", Events.infos("orders", "new"));
      restart();
      assertThat(orders()).containsExactly("new");
    }
  }

  @Test
  void everyFieldOfAnInstanceSurvives() {
    String json =
        """
        {"service": "orders", "id": "a", "vip_address": "Shop,orders", "secure_vip_address": "safe", "status": "UP", \
        "address": "::1", "host_name": "web.example", "port": 80, "secure_port": 443, "zone": "z", "app_group": "G", \
        "asg_name": "asg", "country_id": 2, "incarnation": 7, "metadata": {"te_x$t": "${größe}\\n订单"}, \
        "data_center": {"name": "Amazon", "metadata": {"instance-id": "i-1"}}, "up_since": "2026-01-01T00:00:02Z", \
        "registered_at": "2026-01-01T00:00:00Z", "updated_at": "2026-01-01T00:00:01Z", \
        "lease": {"interval_s": 10, "duration_s": 30}}\
        """;
    store(Events.change("orders", "a", json));
    killNode();
    restart();
    assertThat(((EurekaServiceInstance) lookUp("ORDERS").get(0)).getInstanceInfo())
        .usingRecursiveComparison().ignoringFieldsMatchingRegexes(".*(Explicit|Relative)Url", ".*Unresolved", "version")
        .isEqualTo(Events.info(json));
  }

  @Test
  void theOlderFileOfAnotherAddressBringsNoInstanceBack() {
    String gone = Events.change("orders", "gone", Events.instance("orders", "gone", "orders,Shop", "UP"));
    String kept = Events.change("orders", "kept", Events.instance("orders", "kept", "orders,Shop", "UP"));
    store(gone + kept + list("shop", "s"));
    lookUp("shop");
    eventually(() -> assertThat(folder).isDirectoryContaining("glob:**/vip-shop-*.jsonl"));
    discovery.close();
    store(kept);
    eventually(() -> assertThat(orders()).containsExactly("kept"));
    node.awaitRequests("/v1/watch", 2);
    discovery.close();
    killNode();
    restart();
    assertThat(Events.ids(lookUp("shop"))).contains("kept", "s");
    assertThat(orders()).containsExactly("kept");
  }

  @Test
  void emptyClustersTakeNothingAwayButFullOnesDo() {
    store(list("orders", "a"));
    node.responses.put("/v1/watch", reply(200, list("orders", "b") + SYNCED, "Muster-Refilling"));
    restart();
    eventually(() -> assertThat(orders()).containsExactlyInAnyOrder("a", "b"));
    node.responses.put("/v1/watch", reply(200, SYNCED));
    restart();
    eventually(() -> assertThat(orders()).isEmpty());
    node.awaitRequests("/v1/watch", 2);
    discovery.close();
    killNode();
    restart();
    assertThat(orders()).isEmpty();
  }

  @Test
  void theFirstStreamShowsTheNodeHowFarTheFilesReach() {
    store(list("orders", "a", "b"));
    var behind = reply(200, list("orders", "a") + synced(true, true, "2"));
    var unaware = reply(200, list("orders", "a") + synced(true, false, "2"));
    discovery.close();
    node.responses.put("/v1/watch", request ->
        ("1".equals(request.getRequestHeaders().getFirst("Last-Event-ID")) ? behind : unaware).accept(request));
    restart();
    orders();
    node.awaitRequests("/v1/watch", 2);
    assertThat(orders()).containsExactlyInAnyOrder("a", "b");
  }

  @Test
  void whereNoStreamWorksPollsReplaceTheFile() throws IOException {
    store(list("orders", "a"));
    discovery.close();
    node.responses.clear();
    node.responses.put("/v1/whoami", reply(200, "{}"));
    node.lists("/eureka/vips/orders", Events.infos("orders", "b"));
    restart();
    eventually(() -> assertThat(orders()).containsExactly("b"));
    eventually(() -> assertThat(folder.toFile().listFiles())
        .anySatisfy(file -> assertThat(file).content().contains("\"instanceId\":\"b\"")));
    discovery.close();
    killNode();
    restart();
    assertThat(orders()).containsExactly("b");
  }

  @Test
  void foldersThatCannotBeWrittenAreReportedOnceAndUsedWhenTheyCan(CapturedOutput log) throws IOException {
    folder = Files.createFile(folder.resolve("in the way"));
    node.responses.put("/v1/watch", reply(200, list("orders", "a") + SYNCED));
    restart();
    eventually(() -> assertThat(orders()).containsExactly("a"));
    String warning = "Cannot write to the cache folder " + folder;
    eventually(() -> assertThat(log).contains(warning, "set muster.cache-dir to another folder"));
    node.awaitRequests("/v1/watch", 2);
    Files.delete(folder);
    eventually(() -> assertThat(folder).isDirectoryContaining("glob:**/vip-orders-*.jsonl"));
    assertThat(log.getAll()).containsOnlyOnce(warning);
  }
}
