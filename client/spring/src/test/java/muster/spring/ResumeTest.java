package muster.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static muster.spring.Events.change;
import static muster.spring.Events.ids;
import static muster.spring.Events.infos;
import static muster.spring.Events.list;
import static muster.spring.Events.synced;
import static muster.spring.PlayedNode.eventually;
import static muster.spring.PlayedNode.reply;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.Headers;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import muster.spring.InstanceLists.Doubt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The lists are right whether a node resumes a stream or sends everything. The tests play the node's events. */
@Timeout(120)
class ResumeTest {
  private static final Scope ORDERS = Scope.NONE.with("orders");
  private static final String FIRST = list("orders", "a", "b") + synced(true, false, "1");

  private final InstanceLists lists = new InstanceLists(true, () -> {});

  private static EventReader reader(String events) {
    return new EventReader(new ByteArrayInputStream(events.getBytes(UTF_8)), Follower.BYTES_MAX);
  }

  private void apply(String events, Scope scope) throws IOException {
    lists.apply(reader(events).next(), scope, Doubt.NONE, 0);
  }

  /** The headers of the request after a stream with these events. */
  private static Headers headersAfter(String events, String... flags) throws InterruptedException {
    BlockingQueue<Headers> requests = new LinkedBlockingQueue<>();
    try (PlayedNode node = new PlayedNode()) {
      node.responses.put("/v1/watch", request -> {
        requests.add(request.getRequestHeaders());
        reply(200, events, flags).accept(request);
      });
      Nodes nodes = new Nodes(node.config, null, null);
      Discovery discovery = new Discovery(node.config, new Settings(true, null), nodes, event -> {}, () -> {});
      try {
        discovery.follow("orders");
        assertThat(requests.take().getFirst("Muster-Resume")).isNull();
        eventually(() -> assertThat(requests).isNotEmpty());
        return requests.take();
      } finally {
        discovery.close();
      }
    }
  }

  @Test
  void theNextStreamSaysWhatTheLastHasLeftUnlessThatWasInDoubt() throws InterruptedException {
    Headers headers = headersAfter(FIRST);
    assertThat(headers.getFirst("Muster-Resume")).isEqualTo("vip=ORDERS&service=orders");
    assertThat(headers.getFirst("Muster-Omit")).isEqualTo("idle-ids,not-up");
    assertThat(headersAfter(FIRST, "Muster-Refilling").getFirst("Muster-Resume")).isNull();
    assertThat(headersAfter(synced(true, true, "1")).getFirst("Muster-Resume")).isNull();
  }

  @Test
  void resumedStreamsKeepWhatTheyDoNotMentionAndCompleteOnesDropIt() throws IOException {
    apply(FIRST, ORDERS);
    apply(list("shop", "s") + change("orders", "b", "null") + synced(false, false, "2"), ORDERS.with("shop"));
    assertThat(ids(lists.instances("orders"))).containsExactly("a");
    apply(list("shop", "s") + synced(true, false, "3"), ORDERS.with("shop").with("more"));
    assertThat(lists.heldServices()).containsExactly("shop");
  }

  @Test
  void resumedStreamsDropWhatTheDiskHadForTheirNewAddress() throws IOException {
    apply(FIRST, ORDERS);
    lists.restore(List.of(infos("shop", "gone").get(0), infos("later", "l").get(0)), false, 0);
    apply(synced(false, false, "2"), ORDERS.with("shop"));
    assertThat(lists.heldServices()).containsExactly("later", "orders");
  }

  @Test
  void anEmptyCommentIsAnEmptyBatchButEndsNoOther() throws IOException {
    EventReader events = reader(":\n\n" + FIRST + ":\n\n" + change("orders", "a", "null") + ":\n\nid: 2\n\n");
    assertThat(events.next().complete()).isTrue();
    assertThat(events.next()).isEqualTo(new EventReader.Batch(List.of(), false, false, "1"));
    EventReader.Batch last = events.next();
    assertThat(last.id()).isEqualTo("2");
    assertThat(last.updates()).hasSize(1);
  }
}
