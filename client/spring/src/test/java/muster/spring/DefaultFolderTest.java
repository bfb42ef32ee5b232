package muster.spring;

import static muster.spring.Events.list;
import static muster.spring.Events.synced;
import static muster.spring.PlayedNode.eventually;
import static muster.spring.PlayedNode.reply;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import muster.spring.CacheFolder.Name;
import muster.spring.lists.DefaultFolder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.netflix.eureka.EurekaClientConfigBean;
import org.springframework.mock.env.MockEnvironment;

/** Goal: without a setting, a program keeps its lists for itself alone, and never complains. */
@Timeout(120)
@ExtendWith(OutputCaptureExtension.class)
class DefaultFolderTest {
  @TempDir
  Path folder;

  private CacheFolder of(String... nodes) {
    return new CacheFolder(folder, () -> List.of(nodes), () -> "");
  }

  private static void write(CacheFolder into, Duration age) throws IOException {
    into.write(Name.SERVICES,
        Follower.JSON.createObjectNode().put("confirmed_at_ms", System.currentTimeMillis() - age.toMillis()));
  }

  private static boolean hasFile(CacheFolder from) {
    return from.read(Name.SERVICES, document -> document).isPresent();
  }

  private Discovery start(PlayedNode node) {
    return new Discovery(node.config, new Settings(true, folder, true), new Nodes(node.config, null, null),
        event -> {}, () -> {});
  }

  private List<String> ordersAfterStart(PlayedNode node) {
    try (Discovery discovery = start(node)) {
      discovery.follow("orders").join();
      return Events.ids(discovery.bestList("orders", List.of()));
    }
  }

  @Test
  void theFolderIsThatOfTheSharedCases() throws IOException {
    for (JsonNode one : Follower.JSON.readTree(new File("../testdata/cache_places.json")).required("cases")) {
      MockEnvironment environment = new MockEnvironment();
      List.of("HOME", "XDG_CACHE_HOME").stream().filter(one::has)
          .forEach(name -> environment.setProperty(name, one.get(name).asText()));
      if (one.has("cache_dir")) {
        environment.setProperty(DefaultFolder.SETTING, one.get("cache_dir").asText());
      }
      List<String> nodes = new ArrayList<>();
      one.required("nodes").forEach(node -> nodes.add(node.asText()));
      Settings settings = Settings.of(environment, () -> nodes);
      Path wanted = one.get("files").isNull() ? null : Path.of(one.get("files").asText()).getParent();
      assertThat(settings).as(one.toString()).isEqualTo(new Settings(true, wanted, !one.has("cache_dir")));
    }
  }

  @Test
  void programsWithWrongUrlsStillStart() {
    EurekaClientConfigBean config = new EurekaClientConfigBean();
    config.getServiceUrl().put("defaultZone", "http://me:100%@a:1/eureka/");
    MockEnvironment environment = new MockEnvironment().withProperty("HOME", "/home/u");
    assertThat(Settings.of(environment, new Nodes(config, null, null)::roots).cacheDir()).isNull();
  }

  @Test
  void listsSurviveRestartsForTheSameTokenAlone() {
    try (PlayedNode node = new PlayedNode()) {
      node.responses.put("/v1/watch", reply(200, list("orders", "a") + synced(true, false, "1")));
      try (Discovery discovery = start(node)) {
        discovery.follow("orders").join();
        eventually(() -> assertThat(folder).isDirectoryContaining("glob:**/vip-orders-*.jsonl"));
      }
      node.responses.clear();
      node.otherwise = 503;
      assertThat(ordersAfterStart(node)).containsExactly("a");
      node.config.getServiceUrl().replaceAll((zone, url) -> url.replace("secret", "other"));
      assertThat(ordersAfterStart(node)).isEmpty();
    }
  }

  @Test
  void clustersWithOneNodeInCommonShareNothing() throws IOException {
    write(of("http://a:1", "http://b:1"), Duration.ZERO);
    assertThat(hasFile(of("http://b:1", "http://a:1"))).isTrue();
    assertThat(hasFile(of("http://a:1"))).isFalse();
  }

  @Test
  void listsAreUsedForOneDayAndInNamedFoldersForLonger() throws IOException {
    write(of("http://a:1"), Duration.ofHours(23));
    assertThat(hasFile(of("http://a:1"))).isTrue();
    write(of("http://a:1"), Duration.ofHours(25));
    assertThat(hasFile(of("http://a:1"))).isFalse();
    assertThat(hasFile(new CacheFolder(folder, () -> List.of("http://a:1")))).isTrue();
  }

  @Test
  void filesOfOtherUsersAreNotRead() throws IOException {
    assumeTrue(System.getProperty("user.name").equals("root"), "only root can give a file away");
    write(of("http://a:1"), Duration.ZERO);
    Files.setAttribute(folder.toFile().listFiles()[0].toPath(), "unix:uid", 12_345);
    assertThat(hasFile(of("http://a:1"))).isFalse();
  }

  @Test
  void foldersThatCannotBeWrittenCauseNoWarning(CapturedOutput log) throws IOException {
    folder = Files.createFile(folder.resolve("in the way"));
    try (PlayedNode node = new PlayedNode()) {
      node.responses.put("/v1/watch", reply(200, list("orders", "a") + synced(true, false, "1")));
      try (Discovery discovery = start(node)) {
        discovery.follow("orders").join();
        node.awaitRequests("/v1/watch", 2);
      }
    }
    assertThat(log).doesNotContain("cache folder");
  }
}
