package muster.spring;

import static muster.spring.PlayedNode.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpExchange;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** How reports reach a node, which the tests play. */
@Timeout(120)
class ReporterTest {
  private final BlockingQueue<HttpExchange> requests = new LinkedBlockingQueue<>();
  private final PlayedNode node = new PlayedNode();
  private final Nodes nodes = new Nodes(node.config, null, "shop");
  private final Reporter reporter = new Reporter(nodes, () -> nodes.list().get(0));

  @BeforeEach
  void start() {
    node.responses.put("/v1/reports", requests::add);
  }

  @AfterEach
  void stop() {
    reporter.close();
    nodes.close();
    node.close();
  }

  private static void awaitEndOfThread() {
    eventually(() -> assertThat(Thread.getAllStackTraces().keySet()).map(Thread::getName)
        .doesNotContain("muster-reports"));
  }

  @Test
  void reportsHaveTheCredentialsAndTheThreadEndsWithTheLast() throws Exception {
    reporter.ejected("orders", "a", () -> false);
    HttpExchange request = requests.take();
    assertThat(request.getRequestMethod()).isEqualTo("POST");
    assertThat(request.getRequestHeaders().getFirst("Authorization")).isEqualTo("Basic bWU6c2VjcmV0");
    PlayedNode.reply(204, "").accept(request);
    awaitEndOfThread();
    assertThat(requests).isEmpty();
  }

  @Test
  void countsThatGetNoResponseAreNotRepeated() throws Exception {
    reporter.ended("orders", "2.0", true);
    reporter.ejected("orders", "a", () -> true);
    JsonNode first = Follower.JSON.readTree(requests.take().getRequestBody());
    assertThat(first.findValuesAsText("failures")).containsExactly("1");
    reporter.ejected("orders", "b", () -> true);
    JsonNode second = Follower.JSON.readTree(requests.take().getRequestBody());
    assertThat(second.get("services")).hasToString("[{\"service\":\"orders\",\"ejected\":[\"a\",\"b\"]}]");
    assertThat(second.get("caller").asText()).isNotEmpty().isEqualTo(first.get("caller").asText());
    reporter.close();
    awaitEndOfThread();
  }
}
