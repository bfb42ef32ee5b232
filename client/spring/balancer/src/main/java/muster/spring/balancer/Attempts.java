package muster.spring.balancer;

import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import muster.spring.balancer.Attempt.Stage;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.LoadBalancerUriTools;
import org.springframework.cloud.client.loadbalancer.Request;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * Sends one request, for which Spring has chosen an instance, and moves it to other instances while that is safe. All
 * HTTP clients share these rules. Their adapters only send.
 */
final class Attempts {
  static final int AFTER_BREAK_MAX = 3;
  static final int UNSENT_MAX = 10;

  /** Sends an attempt on the caller's thread, and tells it the status. */
  interface BlockingSender<T> {
    T send(Attempt attempt) throws IOException;
  }

  final MusterLoadBalancer service;
  final Request<?> request;
  private final List<InstanceKey> tried = new CopyOnWriteArrayList<>();
  private final AtomicBoolean isClaimed = new AtomicBoolean();
  private volatile int broken;
  private volatile boolean isPinned;
  private volatile boolean hasFailed;
  private volatile BooleanSupplier hasOwnRetries = () -> false;

  Attempts(MusterLoadBalancer service, Request<?> request, InstanceKey first) {
    this.service = service;
    this.request = request;
    tried.add(first);
  }

  InstanceKey lastInstance() {
    return tried.get(tried.size() - 1);
  }

  /** True only once, and only for the chosen host. Filters can send a request again, or elsewhere. */
  boolean claim(URI uri) {
    return lastInstance().isHostOf(uri) && isClaimed.compareAndSet(false, true);
  }

  /** Keeps the request at its first instance if it was made for that one. */
  Attempts pinnedIf(boolean isPinned) {
    this.isPinned = isPinned;
    return this;
  }

  /** Whether the last attempt has counted against its instance. */
  boolean hasFailed() {
    return hasFailed;
  }

  /** Whether a request is GET or HEAD. Any other may have an effect, and is never sent twice. */
  boolean isSafe() {
    return Requests.isSafe(request);
  }

  /** `uri` names the first instance. `hasOwnRetries` tells whether the application repeats this request itself. */
  <T> T sendBlocking(URI uri, boolean hasOwnRetries, BlockingSender<T> sender) throws IOException {
    Thread thread = Thread.currentThread();
    this.hasOwnRetries = () -> hasOwnRetries || RetryLibraries.areCalling(thread);
    for (URI next = uri; ; ) {
      Attempt attempt = begin(next);
      try {
        return sender.send(attempt);
      } catch (IOException | RuntimeException error) {
        next = fail(attempt, error).block();
        if (next == null && attempt.isAborted()) {
          throw attempt.silence(error);
        } else if (next == null) {
          throw error;
        }
      } finally {
        attempt.end(Outcome.CALLER_ERROR, Call.NO_STATUS);
      }
    }
  }

  /** As {@link #sendBlocking}. An abort cancels the sender's result. */
  <T> Mono<T> send(URI uri, BooleanSupplier hasOwnRetries, Function<Attempt, Mono<T>> sender) {
    this.hasOwnRetries = hasOwnRetries;
    return Mono.defer(() -> {
      Attempt attempt = begin(uri);
      Sinks.One<T> abort = Sinks.one();
      attempt.onAbort(() -> abort.tryEmitError(attempt.silence(null)));
      return Mono.firstWithSignal(Mono.defer(() -> sender.apply(attempt)), abort.asMono())
          .doOnSuccess(result -> attempt.end(Outcome.CALLER_ERROR, Call.NO_STATUS))
          .doOnCancel(() -> attempt.end(Outcome.CANCELLED, Call.NO_STATUS))
          .onErrorResume(error -> fail(attempt, error).switchIfEmpty(Mono.error(error))
              .flatMap(next -> send(next, hasOwnRetries, sender)));
    });
  }

  /** Whether the attempt would go to another instance if it were aborted now. */
  boolean wouldMove(Attempt attempt) {
    return service.size() > tried.size()
        && (attempt.stage() == Stage.UNSENT ? mayMoveUnsent() : mayRepeat(attempt) && service.budget.hasRetry());
  }

  void ended(Attempt attempt, Call call, Outcome outcome, int status) {
    hasFailed = outcome.isFailure();
    service.watchdog.forget(attempt, status != Call.NO_STATUS);
    if (call != null) {
      if (status != Call.NO_STATUS) {
        service.balancer.responded(call, status);
      }
      service.balancer.end(call, outcome);
    }
  }

  private Attempt begin(URI uri) {
    if (tried.size() == 1) {
      service.budget.addRequest();
    }
    Attempt attempt = new Attempt(this, lastInstance(), uri, service.begin(lastInstance(), request));
    service.watchdog.watch(attempt);
    return attempt;
  }

  /** Ends an attempt, and gives the URI of the next, if there is one. */
  private Mono<URI> fail(Attempt attempt, Throwable error) {
    Stage stage = attempt.stage();
    Outcome outcome = !attempt.isAborted() ? Errors.outcomeOf(error, stage)
        : stage == Stage.UNSENT ? Outcome.NOT_SENT : Outcome.NETWORK_ERROR;
    if (!attempt.end(outcome, Call.NO_STATUS)) {
      return Mono.empty(); // the instance has responded
    }
    Mono<ServiceInstance> other = Mono.defer(() -> service.chooseOther(request, tried));
    if (outcome == Outcome.NETWORK_ERROR && mayRepeat(attempt)) {
      broken++;
      other = other.filter(instance -> service.budget.takeRetry());
    } else if (outcome != Outcome.NOT_SENT || !mayMoveUnsent()) {
      return Mono.empty();
    } else if (stage == Stage.UNKNOWN && !isSafe()) {
      // The instance may have taken the request, and the client have failed to follow a redirect.
      other = other.filterWhen(instance -> Probe.once(attempt.instance).map(answer -> answer != Probe.Answer.ACCEPTED));
    }
    return other.map(instance -> {
      tried.add(Endpoints.keyOf(instance));
      return LoadBalancerUriTools.reconstructURI(instance, attempt.uri);
    }).onErrorComplete();
  }

  /** Such an attempt has reached nobody, so it moves even if the application has retries of its own. */
  private boolean mayMoveUnsent() {
    return service.settings.retries() && !isPinned && tried.size() < UNSENT_MAX;
  }

  private boolean mayRepeat(Attempt attempt) {
    return mayMoveUnsent() && isSafe() && broken + 1 < AFTER_BREAK_MAX && !attempt.hasSpentBody()
        && !hasOwnRetries.getAsBoolean();
  }
}
