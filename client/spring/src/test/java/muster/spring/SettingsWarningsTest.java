package muster.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** Which settings get a warning. The tests start a context that has a variable of another client, and read the log. */
@ExtendWith(OutputCaptureExtension.class)
class SettingsWarningsTest {
  private static void start(String... settings) {
    String name = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
    var variables = new SystemEnvironmentPropertySource(name, Map.of("MUSTER_NODES", "http://127.0.0.1:1"));
    new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(SettingsWarnings.class))
        .withInitializer(context -> context.getEnvironment().getPropertySources().replace(name, variables))
        .withPropertyValues(settings).run(context -> assertThat(context).hasNotFailed());
  }

  @Test
  void knownSettingsAndVariablesGetNone(CapturedOutput log) {
    start("muster.cacheDir=lists", "muster.watch.only=true", "muster.watch.enabled=true", "muster.balancer.zone=a");
    start("muster.readiness.a=1", "muster.shutdown.b=1", "muster.lists.enabled=false");
    start("muster.watch.enabled=false");
    start("muster.watch.enabled=false", "muster.watch.only=false");
    assertThat(log).doesNotContain("no effect");
  }

  @Test
  void typosAreNamed(CapturedOutput log) {
    start("muster.cache.dir=lists", "muster.watch.onyl=true", "muster.watch-only=true", "muster.lists.enable=no");
    assertThat(log).contains("muster.cache.dir is unknown", "muster.watch.onyl is unknown",
        "muster.watch-only is unknown", "muster.lists.enable is unknown");
  }
}
