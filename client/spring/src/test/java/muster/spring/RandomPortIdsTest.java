package muster.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cloud.commons.util.IdUtils;
import org.springframework.cloud.commons.util.InetUtils;
import org.springframework.cloud.commons.util.InetUtilsProperties;
import org.springframework.cloud.netflix.eureka.EurekaInstanceConfigBean;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/** Which ids get a random part. */
class RandomPortIdsTest {
  private final Map<String, Object> settings = new HashMap<>(
      Map.of("server.port", "0", "spring.application.name", "orders", "spring.cloud.client.hostname", "web1"));
  private final StandardEnvironment environment = new StandardEnvironment();
  private final RandomPortIds ids = new RandomPortIds(environment);

  RandomPortIdsTest() {
    environment.getPropertySources().addFirst(new MapPropertySource("own", settings));
  }

  private static String idAfter(RandomPortIds processor, String id) {
    InetUtilsProperties noLookups = new InetUtilsProperties();
    noLookups.setIgnoredInterfaces(List.of(".*"));
    try (InetUtils network = new InetUtils(noLookups)) {
      EurekaInstanceConfigBean instance = new EurekaInstanceConfigBean(network);
      instance.setInstanceId(id);
      processor.postProcessAfterInitialization(instance, "instance");
      return instance.getInstanceId();
    }
  }

  @Test
  void eachProcessHasAnIdOfItsOwnAndKeepsIt() {
    String id = idAfter(ids, "web1:orders:0");
    assertThat(id).matches("web1:orders:0-[0-9a-f]{8}").isEqualTo(idAfter(ids, id))
        .isEqualTo(idAfter(ids, "web1:orders:0"))
        .isNotEqualTo(idAfter(new RandomPortIds(environment), "web1:orders:0"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"server.port=8080", "spring.application.instance_id=0", "vcap.application.instance_id=a7",
      "eureka.instance.instanceId=web1:orders:0"})
  void idsFromSettingsStay(String setting) {
    settings.put(setting.split("=")[0], setting.split("=")[1]);
    String id = IdUtils.getDefaultInstanceId(environment);
    assertThat(idAfter(ids, id)).isEqualTo(id);
  }

  @Test
  void idsFromCodeStay() {
    assertThat(idAfter(ids, "own:0")).isEqualTo("own:0");
  }
}
