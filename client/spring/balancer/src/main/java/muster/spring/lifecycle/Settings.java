package muster.spring.lifecycle;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;

/** The settings, which LIFECYCLE.md describes. A bad value or an unknown name stops the application's start. */
final class Settings {
  private static final String READINESS = "muster.readiness";
  private static final String SHUTDOWN = "muster.shutdown";
  static final String READINESS_SWITCH = READINESS + ".enabled";
  static final String SHUTDOWN_SWITCH = SHUTDOWN + ".enabled";

  @ConfigurationProperties(prefix = READINESS, ignoreUnknownFields = false)
  record OfReadiness(@DefaultValue("true") boolean enabled,
      @DefaultValue("60s") @DurationUnit(ChronoUnit.SECONDS) Duration timeout) {
    OfReadiness {
      check(READINESS + ".timeout", timeout);
    }
  }

  /** A time that the application has not set is null. By setting {@code drain}, it says that it has callers. */
  @ConfigurationProperties(prefix = SHUTDOWN, ignoreUnknownFields = false)
  record OfShutdown(@DefaultValue("true") boolean enabled, @DurationUnit(ChronoUnit.SECONDS) Duration drain,
      @DurationUnit(ChronoUnit.SECONDS) Duration successorWait) {
    OfShutdown {
      check(SHUTDOWN + ".drain", drain);
      check(SHUTDOWN + ".successor-wait", successorWait);
    }
  }

  private Settings() {}

  private static void check(String name, Duration value) {
    if (value != null && (value.isNegative() || value.compareTo(Duration.ofDays(365)) > 0)) {
      throw new IllegalArgumentException(name + " is " + value.toSeconds() + " s, but it must be from 0 to a year");
    }
  }
}
