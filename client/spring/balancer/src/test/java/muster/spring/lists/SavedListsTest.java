package muster.spring.lists;

import static org.assertj.core.api.Assertions.assertThat;

import com.alibaba.cloud.nacos.NacosDiscoveryProperties;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

class SavedListsTest {
  private static final String SERVICE = "../bestellungen ü";
  private static final String NODES = "server-addr";
  private static final List<ServiceInstance> LIST = List.of(
      new DefaultServiceInstance("a", SERVICE, "10.0.0.1", 443, true, Map.of("x.metadata.= y", "ü\n#", "empty", "")),
      new DefaultServiceInstance(null, SERVICE, "::1", 80, false, Map.of()));

  @TempDir
  private Path home;

  /** The arguments are names of settings, each followed by its value. The process's own variables do not apply. */
  static SavedLists lists(String... settings) {
    Map<String, Object> values = new HashMap<>(Map.of(NODES, "node.test:8848"));
    for (int at = 0; at < settings.length; at += 2) {
      values.put(settings[at], settings[at + 1]);
    }
    ConfigurableEnvironment environment = new AbstractEnvironment() {};
    environment.getPropertySources().addFirst(new MapPropertySource("test", values));
    NacosDiscoveryProperties nacos = new NacosDiscoveryProperties();
    nacos.setServerAddr(environment.getProperty(NODES));
    nacos.setNamespace(environment.getProperty("namespace"));
    nacos.setGroup(environment.getProperty("group"));
    nacos.setPassword(environment.getProperty("password"));
    return new SavedLists(environment, new NacosRegistry(nacos, null), Runnable::run);
  }

  private SavedLists.Entry entry(String name, String value) {
    return lists("XDG_CACHE_HOME", home.toString(), name, value).new Entry(SERVICE);
  }

  private SavedLists.Entry entry() {
    return entry("unused", "");
  }

  private File save() {
    entry().confirm(LIST, true);
    File[] files = home.resolve("muster").toFile().listFiles();
    assertThat(files).hasSize(1);
    return files[0];
  }

  private static void age(File file, int days) {
    assertThat(file.setLastModified(System.currentTimeMillis() - Duration.ofDays(days).toMillis())).isTrue();
  }

  @Test
  void listsComeBackUntilTheyAreEmpty() throws IOException {
    File file = save();
    assertThat(Files.getPosixFilePermissions(file.toPath())).isEqualTo(PosixFilePermissions.fromString("rw-------"));
    assertThat(entry().read()).isCompletedWithValue(LIST);
    entry().confirm(List.of(), true);
    assertThat(file).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource({NODES + ", other.test:8848", "namespace, dev", "group, other", "password, other",
      "muster.cache-dir, none"})
  void otherSettingsGetNoList(String name, String value) {
    save();
    assertThat(entry(name, value).read()).isCompletedWithValue(List.of());
  }

  @Test
  void nodesOnLoopbackGetNoDefaultFolder() {
    entry(NODES, "127.0.0.1:8848,localhost:8848").confirm(LIST, true);
    assertThat(home).isEmptyDirectory();
  }

  @Test
  void oldListsAreUsedOnlyInNamedFoldersAndAtLastRemoved() throws IOException {
    File file = save();
    age(file, 2);
    assertThat(entry().read()).isCompletedWithValue(List.of());
    assertThat(entry("muster.cache-dir", file.getParent()).read()).isCompletedWithValue(LIST);
    File foreign = Files.createFile(file.toPath().resolveSibling("spring-notes.properties")).toFile();
    age(file, 31);
    age(foreign, 31);
    lists("muster.cache-dir", file.getParent()).sweep();
    assertThat(file.getParentFile().listFiles()).containsExactly(foreign);
  }

  @Test
  void damagedFilesAreIgnored() throws IOException {
    Path file = save().toPath();
    String whole = Files.readString(file);
    for (String text : List.of("", "\\u12", whole.substring(0, whole.length() - 3), whole.replace("=443", "=x"),
        whole.replace("format=1", "format=2"), whole.replace("instances=2", "instances=3"))) {
      Files.writeString(file, text);
      assertThat(entry().read()).as(text).isCompletedWithValue(List.of());
    }
  }
}
