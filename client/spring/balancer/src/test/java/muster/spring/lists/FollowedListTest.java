package muster.spring.lists;

import static java.util.concurrent.TimeUnit.SECONDS;
import static muster.spring.lists.PlayedConsul.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;

/** The test answers each read of the list itself. */
@Timeout(60)
class FollowedListTest {
  private static final Duration SHORT = Duration.ofMillis(1);
  private static final Duration LONG = Duration.ofHours(1);
  private static final List<ServiceInstance> ONE = instances("a");
  private static final List<ServiceInstance> OTHER = instances("b");

  private final BlockingQueue<CompletableFuture<List<ServiceInstance>>> reads = new LinkedBlockingQueue<>();
  private final AtomicInteger outdated = new AtomicInteger();
  private FollowedList list;
  @TempDir
  private Path folder;

  private static final class AlwaysChanging implements Registry {
    @Override
    public boolean isItsClient(Object client) {
      return true;
    }

    @Override
    public List<String> nodes() {
      return List.of();
    }

    @Override
    public String selection(String service) {
      return "";
    }

    @Override
    public CompletableFuture<News> awaitNews(String service, String cursor) {
      return CompletableFuture.completedFuture(News.NONE);
    }
  }

  private static List<ServiceInstance> instances(String id) {
    return List.of(new DefaultServiceInstance(id, "orders", id + ".test", 80, false, Map.of()));
  }

  private SavedLists.Entry saved() {
    return SavedListsTest.lists("muster.cache-dir", folder.toString()).new Entry("orders");
  }

  private void follow(Duration patience, Duration readLimit, Duration idle) {
    list = new FollowedList("orders", new AlwaysChanging(), () -> {
      CompletableFuture<List<ServiceInstance>> read = new CompletableFuture<>();
      reads.add(read);
      return read;
    }, saved(), outdated::incrementAndGet, new FollowedList.Times(SHORT, patience, readLimit, idle));
  }

  /** Returns once the next read has begun, and so this one has had its effect. */
  private void answer(List<ServiceInstance> instances) throws InterruptedException {
    reads.take().complete(instances);
    eventually(() -> assertThat(reads).isNotEmpty());
  }

  @AfterEach
  void close() {
    list.close();
  }

  @Test
  void onlyChangesMakeNewLists() throws InterruptedException {
    follow(LONG, LONG, LONG);
    CompletableFuture<List<ServiceInstance>> first = list.lookUp();
    assertThat(first).isNotDone();
    answer(ONE);
    answer(instances("a"));
    assertThat(list.lookUp().join()).isEqualTo(ONE).isSameAs(first.join());
    assertThat(outdated).hasValue(0);
    answer(OTHER);
    assertThat(list.lookUp()).isCompletedWithValue(OTHER);
    assertThat(outdated).hasValue(1);
  }

  @Test
  void readsThatFailOrHangLeaveTheList() throws InterruptedException {
    follow(LONG, LONG, LONG);
    list.lookUp();
    answer(ONE);
    reads.take().completeExceptionally(new IOException("refused"));
    CompletableFuture<List<ServiceInstance>> hanging = reads.take();
    assertThat(list.lookUp()).isCompletedWithValue(ONE);
    hanging.complete(List.of());
    eventually(() -> assertThat(list.lookUp()).isCompletedWithValue(List.of()));
  }

  @Test
  void theSavedListIsUsedWhileReadsHang() throws InterruptedException {
    saved().confirm(ONE, true);
    follow(SHORT, LONG, LONG);
    assertThat(list.lookUp().join()).isEqualTo(ONE);
    answer(OTHER);
    assertThat(list.lookUp()).isCompletedWithValue(OTHER);
    assertThat(saved().read()).isCompletedWithValue(OTHER);
  }

  @Test
  void withoutAnyListLookupsEndAtTheLimit() {
    follow(SHORT, SHORT, LONG);
    assertThat(list.lookUp().join()).isEmpty();
  }

  @Test
  void namesWithoutInstancesAreReadOnlyForLookups() throws InterruptedException {
    follow(LONG, LONG, LONG);
    list.lookUp();
    reads.take().complete(List.of());
    assertThat(reads.poll(1, SECONDS)).isNull();
    assertThat(folder).isEmptyDirectory();
    eventually(() -> assertThat(list.lookUp()).isNotDone());
    answer(ONE);
    assertThat(list.lookUp()).isCompletedWithValue(ONE);
  }

  @Test
  void anUnusedListRestsAndIsReadAgainForTheNextLookup() throws InterruptedException {
    follow(LONG, LONG, Duration.ZERO);
    list.lookUp();
    reads.take().complete(ONE);
    eventually(() -> assertThat(outdated).hasValue(1));
    assertThat(reads).isEmpty();
    CompletableFuture<List<ServiceInstance>> next = list.lookUp();
    reads.take().complete(OTHER);
    assertThat(next.join()).isEqualTo(OTHER);
  }
}
