package muster.spring.balancer;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** A connection to an instance, which only finds out whether its host answers. It sends no data. */
final class Probe implements AutoCloseable {
  private static final Duration POLL = Duration.ofMillis(2);
  private static final int POLLS_MAX = 500;

  enum Answer {
    ACCEPTED,
    REFUSED,
    /** The host has not answered yet, or has no route. */
    NONE,
    /** The name has no address, or this process has no socket to spare. */
    CANNOT_ASK
  }

  private final InetSocketAddress address;
  private SocketChannel channel;

  /** This can block while it resolves the name. */
  Probe(InstanceKey instance) {
    address = new InetSocketAddress(instance.host(), instance.port());
  }

  /** The answer within about a second. */
  static Mono<Answer> once(InstanceKey instance) {
    Flux<Long> polls = Flux.interval(Duration.ZERO, POLL, Schedulers.boundedElastic()).take(POLLS_MAX);
    return Mono.using(() -> new Probe(instance),
        probe -> polls.map(number -> probe.poll()).filter(answer -> answer != Answer.NONE).next(), Probe::close)
        .defaultIfEmpty(Answer.NONE).subscribeOn(Schedulers.boundedElastic());
  }

  /** Never blocks. After a failure to reach the host, the next call connects again. */
  synchronized Answer poll() {
    if (address.isUnresolved()) {
      return Answer.CANNOT_ASK;
    }
    try {
      if (channel == null) {
        channel = SocketChannel.open();
        channel.configureBlocking(false);
        channel.connect(address);
      }
      return channel.finishConnect() ? Answer.ACCEPTED : Answer.NONE;
    } catch (ConnectException refused) {
      return Answer.REFUSED;
    } catch (IOException failure) {
      Answer answer = channel == null ? Answer.CANNOT_ASK : Answer.NONE;
      close();
      return answer;
    }
  }

  @Override
  public synchronized void close() {
    try {
      if (channel != null) {
        channel.close();
      }
    } catch (IOException expected) {
      // The descriptor is free all the same.
    }
    channel = null;
  }
}
