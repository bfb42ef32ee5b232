package muster.spring.lifecycle;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Records the stages that it is asked to publish. */
final class PlayedListing implements Listing {
  final BlockingQueue<Stage> published = new LinkedBlockingQueue<>();
  volatile BooleanSupplier accepts = () -> true;
  volatile BooleanSupplier successor = () -> true;
  private final Gate gate;

  PlayedListing(Gate gate) {
    this.gate = gate;
  }

  Stage next() throws InterruptedException {
    return published.poll(30, TimeUnit.SECONDS);
  }

  @Override
  public boolean publish() {
    published.add(gate.stage());
    return accepts.getAsBoolean();
  }

  @Override
  public boolean hasSuccessor() {
    return successor.getAsBoolean();
  }

  @Override
  public String host() {
    return "10.0.0.7";
  }
}
