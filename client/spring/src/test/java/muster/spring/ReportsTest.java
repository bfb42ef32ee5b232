package muster.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a report has, and when it is due. The tests move the clock themselves. */
class ReportsTest {
  private long nowNs;
  private final Reports reports = new Reports(() -> nowNs);

  /** Moves the clock to the next report, which must be due after so many seconds, and returns its services. */
  private JsonNode takeAfter(int seconds) {
    assertThat(reports.isEmpty()).isFalse();
    assertThat(Math.max(reports.waitNs(), 0)).isEqualTo(TimeUnit.SECONDS.toNanos(seconds));
    nowNs += TimeUnit.SECONDS.toNanos(seconds);
    JsonNode services = reports.take().get("services");
    reports.pauseAfter(204);
    return services;
  }

  private static String json(String text) {
    return text.replace('\'', '"');
  }

  @Test
  void callsAreCountedByVersionAndSentOnce() {
    reports.addCall("orders", "2.0", true);
    reports.addCall("orders", "2.0", false);
    reports.addCall("orders", null, false);
    assertThat(takeAfter(5)).hasToString(json("[{'service':'orders','ejected':[],'calls':["
        + "{'version':'2.0','calls':2,'failures':1},{'version':null,'calls':1,'failures':0}]}]"));
    assertThat(reports.isEmpty()).isTrue();
  }

  @Test
  void newEjectionsAreSentAtOnceAndThenRepeatedUntilOneReportHasShownTheirEnd() {
    AtomicBoolean lasts = new AtomicBoolean(true);
    reports.addEjection("orders", "b", lasts::get);
    assertThat(takeAfter(0)).hasToString(json("[{'service':'orders','ejected':['b']}]"));
    reports.addEjection("orders", "a", lasts::get);
    assertThat(takeAfter(1)).hasToString(json("[{'service':'orders','ejected':['a','b']}]"));
    reports.addEjection("orders", "a", lasts::get);
    assertThat(takeAfter(5)).hasToString(json("[{'service':'orders','ejected':['a','b']}]"));
    lasts.set(false);
    assertThat(takeAfter(5)).hasToString(json("[{'service':'orders','ejected':[]}]"));
    assertThat(reports.isEmpty()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"401,60", "403,60", "404,60", "405,60", "429,1", "503,1", "0,1"})
  void serversThatTakeNoReportsGetNoneForOneMinute(int status, int seconds) {
    reports.pauseAfter(status);
    reports.addEjection("orders", "a", () -> true);
    assertThat(takeAfter(seconds)).hasSize(1);
  }

  @Test
  void servicesBeyondTheLimitComeFirstInTheNextReport() {
    IntStream.range(0, 101).forEach(number -> reports.addEjection("s" + number, "a", () -> true));
    assertThat(takeAfter(0).findValuesAsText("service")).hasSize(100).doesNotContain("s100");
    assertThat(takeAfter(1).findValuesAsText("service")).hasSize(100).startsWith("s100");
  }

  @Test
  void idsAndVersionsKeepToTheirLimits() {
    IntStream.rangeClosed(0, 100).forEach(number -> reports.addEjection("orders", "i" + (200 - number), () -> true));
    IntStream.range(0, 18).forEach(number -> reports.addCall("orders", "v" + number, false));
    JsonNode first = takeAfter(0).get(0);
    assertThat(first.get("ejected")).map(JsonNode::asText).hasSize(100).startsWith("i100").endsWith("i199");
    assertThat(first.get("calls")).hasSize(17);
    assertThat(takeAfter(5).findValuesAsText("version")).containsExactly("v17");
  }
}
