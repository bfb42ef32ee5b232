package muster.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;

/** The starter reads the files that a real application has written in format 1. Never edit those files. */
class RecordedCacheTest {
  @Test
  void filesOfFormatOneAreRestored(@TempDir Path path) throws IOException, URISyntaxException {
    // The copies have the present date, so that they are not removed as old.
    FileSystemUtils.copyRecursively(Path.of(getClass().getResource("/cache-format-1").toURI()), path);
    CacheFolder folder = new CacheFolder(path, () -> List.of("http://127.0.0.1:14528"));
    assertThat(folder.<String>read(CacheFolder.Name.STREAM, document -> document.get("cursor").asText()))
        .contains("1.2469ab9ebcf6b35e-1a2e23939ec-1a2e2393a400000_.6b0e9ea1");
    InstanceLists lists = new InstanceLists(true, () -> {});
    ServiceNames services = new ServiceNames();
    try (DiskCache disk = new DiskCache(folder, lists, services, () -> {})) {
      disk.restoreServices();
      disk.restore("orders:v2");
      PlayedNode.eventually(() -> assertThat(lists.instances("orders:v2"))
          .extracting(one -> one.getInstanceId() + " " + one.getUri() + " " + one.getMetadata().get("größe"))
          .containsExactlyInAnyOrder("orders-1 http://127.0.0.1:8080 订单 \"1\"",
              "orders-2 https://127.0.0.1:8443 null"));
    }
    assertThat(services.list()).containsExactly("orders:v2");
  }
}
