package muster.spring.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class DrainTest {
  private static final Duration ENDLESS = Duration.ofHours(1);
  private static final Duration SHORT = Duration.ofMillis(600);

  private final Gate gate = new Gate(Stage.SERVING);
  private final PlayedListing listing = gate.add(new PlayedListing(gate));

  @Test
  void staysListedUntilThereIsSomeSuccessor() {
    AtomicInteger looks = new AtomicInteger();
    listing.successor = () -> looks.incrementAndGet() == 2 && gate.stage().isListed();
    new Drain(gate, () -> true, ENDLESS, Duration.ZERO, ENDLESS).run();
    assertThat(looks).hasValue(2);
    assertThat(gate.stage()).isEqualTo(Stage.LEFT);
  }

  @Test
  void doesNotWaitWithoutCallers() {
    new Drain(gate, () -> false, ENDLESS, ENDLESS, ENDLESS).run();
    assertThat(listing.published).isEmpty();
  }

  @Test
  void endsWhenTheCallersAreGone() {
    listing.successor = () -> false;
    new Drain(gate, () -> gate.stage() == Stage.SERVING, ENDLESS, ENDLESS, ENDLESS).run();
    assertThat(gate.stage()).isEqualTo(Stage.LEFT);
  }

  @Test
  void endsInTimeWhileTheRegistryHangs() {
    CompletableFuture<Boolean> response = new CompletableFuture<>();
    listing.accepts = response::join;
    listing.successor = response::join;
    new Drain(gate, () -> true, SHORT, ENDLESS, SHORT).run();
    response.complete(true);
    assertThat(gate.stage()).isEqualTo(Stage.LEFT);
  }

  @Test
  void neverListsAnInstanceThatRefusesTraffic() throws InterruptedException {
    gate.move(Stage.REFUSING).join();
    new Drain(gate, () -> true, ENDLESS, Duration.ZERO, ENDLESS).run();
    gate.move(Stage.SERVING).join();
    assertThat(listing.next()).isEqualTo(Stage.REFUSING);
    assertThat(listing.next()).isEqualTo(Stage.LEFT);
    assertThat(gate.stage()).isEqualTo(Stage.LEFT);
  }
}
