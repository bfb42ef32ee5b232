package muster.spring.balancer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.stream.IntStream;
import muster.spring.balancer.Attempt.Stage;
import org.junit.jupiter.api.Test;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.DefaultRequest;
import org.springframework.cloud.client.loadbalancer.LoadBalancerRequestFactory;
import org.springframework.cloud.client.loadbalancer.LoadBalancerRequestTransformer;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.RequestData;
import org.springframework.cloud.client.loadbalancer.RequestDataContext;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.loadbalancer.core.LoadBalancerServiceInstanceCookieTransformer;
import org.springframework.cloud.loadbalancer.support.ServiceInstanceListSuppliers;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.StreamingHttpOutputMessage;
import org.springframework.http.client.AbstractClientHttpRequest;
import org.springframework.http.client.ClientHttpResponse;
import reactor.core.Exceptions;
import reactor.core.publisher.Mono;

/**
 * Goal: a request moves only while that is safe, within the contract's limits. Method: the test plays an adapter whose
 * every attempt fails, once blocking and once reactive, and counts the instances that were tried.
 */
class AttemptsTest {
  private static final IOException REFUSED = new ConnectException();
  private static final IOException BROKEN = new SocketException("Connection reset");

  private boolean hasOwnRetries;
  private boolean hasStream;
  private boolean isPinned;

  private static MusterLoadBalancer service(int size, String... settings) {
    ServiceInstance[] instances = IntStream.range(0, size)
        .mapToObj(number -> new DefaultServiceInstance("i" + number, "orders", "127.0.0.1", 1 + number, false))
        .toArray(ServiceInstance[]::new);
    return new MusterLoadBalancer("orders", Settings.of(settings),
        () -> ServiceInstanceListSuppliers.from("orders", instances), () -> 0, () -> {}, CallListener.NONE);
  }

  private static final class Breaking extends AbstractClientHttpRequest implements StreamingHttpOutputMessage {
    private final HttpMethod method;
    private final URI uri;

    Breaking(HttpMethod method, URI uri) {
      this.method = method;
      this.uri = uri;
    }

    @Override
    public HttpMethod getMethod() {
      return method;
    }

    @Override
    public URI getURI() {
      return uri;
    }

    @Override
    public void setBody(Body body) {}

    @Override
    protected OutputStream getBodyInternal(HttpHeaders headers) {
      return OutputStream.nullOutputStream();
    }

    @Override
    protected ClientHttpResponse executeInternal(HttpHeaders headers) throws IOException {
      throw BROKEN;
    }
  }

  /** Does what Spring does before it calls an adapter. */
  private static URI choose(MusterLoadBalancer service, HttpMethod method) {
    Request<Object> request = new DefaultRequest<>(new RequestDataContext(
        new RequestData(method, URI.create("http://orders/it"), new HttpHeaders(), null, new HashMap<>())));
    Response<ServiceInstance> chosen = service.choose(request).block();
    service.onStartRequest(request, chosen);
    return chosen.getServer().getUri().resolve("/it?q=a%20b");
  }

  private int tries(MusterLoadBalancer service, boolean blocks, HttpMethod method, Stage stage, IOException error) {
    URI uri = choose(service, method);
    Attempts attempts = Handover.take(uri).pinnedIf(isPinned);
    List<URI> tried = new ArrayList<>();
    Attempts.BlockingSender<String> sender = attempt -> {
      tried.add(attempt.uri);
      attempt.setStage(stage);
      if (hasStream) {
        attempt.setStream();
      }
      throw error;
    };
    Throwable thrown = catchThrowable(blocks ? () -> attempts.sendBlocking(uri, hasOwnRetries, sender)
        : () -> attempts.send(uri, () -> hasOwnRetries, one -> Mono.fromCallable(() -> sender.send(one))).block());
    assertThat(Exceptions.unwrap(thrown)).isSameAs(error);
    assertThat(tried).doesNotHaveDuplicates().allMatch(one -> one.toString().endsWith("/it?q=a%20b"));
    return tried.size();
  }

  private int tries(int size, HttpMethod method, Stage stage, IOException error, String... settings) {
    int blocking = tries(service(size, settings), true, method, stage, error);
    assertThat(tries(service(size, settings), false, method, stage, error)).isEqualTo(blocking);
    return blocking;
  }

  @Test
  void anUnsentRequestTriesEachInstanceButAtMostTen() {
    assertThat(tries(1, HttpMethod.POST, Stage.UNSENT, REFUSED)).isEqualTo(1);
    assertThat(tries(4, HttpMethod.POST, Stage.UNSENT, BROKEN)).isEqualTo(4);
    assertThat(tries(20, HttpMethod.POST, Stage.UNSENT, REFUSED)).isEqualTo(10);
  }

  @Test
  void onlyGetAndHeadAreSentAgain() {
    for (HttpMethod method : HttpMethod.values()) {
      int wanted = method == HttpMethod.GET || method == HttpMethod.HEAD ? 3 : 1;
      assertThat(tries(9, method, Stage.UNKNOWN, BROKEN)).as("%s", method).isEqualTo(wanted);
      assertThat(tries(9, method, Stage.WRITING, REFUSED)).as("%s", method).isEqualTo(wanted);
    }
  }

  @Test
  void theTimeLimitOfTheApplicationEndsTheRequest() {
    assertThat(tries(9, HttpMethod.GET, Stage.SENT, new SocketTimeoutException())).isEqualTo(1);
    assertThat(tries(9, HttpMethod.GET, Stage.UNSENT, new SocketTimeoutException())).isEqualTo(1);
  }

  @Test
  void streamIsReadOnce() {
    hasStream = true;
    assertThat(tries(9, HttpMethod.GET, Stage.SENT, BROKEN)).isEqualTo(1);
    assertThat(tries(9, HttpMethod.GET, Stage.UNSENT, REFUSED)).isEqualTo(9);
  }

  @Test
  void besideOwnRetriesOnlyUnsentRequestsMove() {
    hasOwnRetries = true;
    assertThat(tries(9, HttpMethod.GET, Stage.SENT, BROKEN)).isEqualTo(1);
    assertThat(tries(9, HttpMethod.POST, Stage.UNSENT, REFUSED)).isEqualTo(9);
  }

  @Test
  void requestThatWasMadeForItsInstanceStays() {
    LoadBalancerRequestTransformer own = (request, instance) -> request;
    LoadBalancerRequestTransformer springs = new LoadBalancerServiceInstanceCookieTransformer(null);
    assertThat(Transformers.areOwnIn(new LoadBalancerRequestFactory(null, List.of(springs)))).isFalse();
    isPinned = Transformers.areOwnIn(new LoadBalancerRequestFactory(null, List.of(springs, own)));
    assertThat(tries(9, HttpMethod.GET, Stage.UNSENT, REFUSED)).isEqualTo(1);
  }

  /** The factory's requests break as the JDK's can: after the headers, and before they have asked for the body. */
  @Test
  void postThatBreaksBeforeItsBodyStays() {
    MusterLoadBalancer service = service(3);
    URI uri = choose(service, HttpMethod.POST);
    List<URI> tried = new ArrayList<>();
    BalancedRequest request = new BalancedRequest((one, method) -> {
      tried.add(one);
      return new Breaking(method, one);
    }, Handover.take(uri), uri, HttpMethod.POST);
    request.setBody(out -> out.write(1));
    assertThat(catchThrowable(request::execute)).isSameAs(BROKEN);
    assertThat(tried).hasSize(1);
  }

  @Test
  void theSwitchTurnsAllOff() {
    assertThat(tries(9, HttpMethod.GET, Stage.SENT, BROKEN, "retries=false")).isEqualTo(1);
    assertThat(tries(9, HttpMethod.GET, Stage.UNSENT, REFUSED, "retries=false")).isEqualTo(1);
  }

  @Test
  void theBudgetKeepsRetriesToOneInFiveButUnsentRequestsAreFree() {
    MusterLoadBalancer service = service(9);
    int tries = IntStream.range(0, 100).map(number -> tries(service, true, HttpMethod.GET, Stage.SENT, BROKEN)).sum();
    assertThat(tries).isEqualTo(100 + RetryBudget.RETRIES_AT_START + 20);
    assertThat(tries(service, true, HttpMethod.GET, Stage.UNSENT, REFUSED)).isEqualTo(9);
  }
}
