package muster.spring.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.info.BuildProperties;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cloud.commons.util.InetUtils;
import org.springframework.cloud.commons.util.InetUtilsProperties;
import org.springframework.cloud.netflix.eureka.EurekaInstanceConfigBean;

/** Which version a client gets. The tests of spring-lifecycle read it at a node, with each registry's client. */
class VersionAutoConfigurationTest {
  private static final String STATED = "spring.application.version=2.0";

  private final ApplicationContextRunner plain =
      new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(VersionAutoConfiguration.class));
  private final ApplicationContextRunner built = plain.withBean(BuildProperties.class, () -> {
    Properties entries = new Properties();
    entries.put("version", "1.9");
    return new BuildProperties(entries);
  });

  private static void check(ApplicationContextRunner runner, Map<String, String> given, Map<String, String> expected) {
    InetUtilsProperties noLookups = new InetUtilsProperties();
    noLookups.setIgnoredInterfaces(List.of(".*"));
    try (InetUtils network = new InetUtils(noLookups)) {
      EurekaInstanceConfigBean instance = new EurekaInstanceConfigBean(network);
      instance.setMetadataMap(given);
      runner.withBean(EurekaInstanceConfigBean.class, () -> instance).run(
          context -> assertThat(context.getBean(EurekaInstanceConfigBean.class).getMetadataMap()).isEqualTo(expected));
    }
  }

  @Test
  void theSettingComesBeforeTheBuildInformation() {
    check(built.withPropertyValues(STATED), Map.of("zone", "a"), Map.of("zone", "a", "version", "2.0"));
    check(built.withPropertyValues("spring.application.version="), Map.of(), Map.of("version", "1.9"));
  }

  @Test
  void theVersionInTheMetadataStays() {
    check(built.withPropertyValues(STATED), Map.of("version", "blue"), Map.of("version", "blue"));
  }

  @Test
  void withoutAnyVersionTheMetadataStays() {
    check(plain, Map.of("zone", "a"), Map.of("zone", "a"));
  }

  @Test
  void missingClientsAreLeftOut() {
    plain.withClassLoader(new FilteredClassLoader("com.alibaba", "org.springframework.cloud.consul"))
        .run(context -> assertThat(context).hasSingleBean(VersionMetadata.class));
  }
}
