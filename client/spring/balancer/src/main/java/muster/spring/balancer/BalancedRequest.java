package muster.spring.balancer;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.ProtocolException;
import java.net.URI;
import muster.spring.balancer.Attempt.Stage;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.StreamingHttpOutputMessage;
import org.springframework.http.client.AbstractClientHttpRequest;
import org.springframework.http.client.ClientHttpRequest;
import org.springframework.http.client.ClientHttpRequestFactory;
import org.springframework.http.client.ClientHttpResponse;

/**
 * A request of RestTemplate, RestClient or the MVC gateway, below all interceptors. Each of its attempts is a request
 * of the application's own factory.
 */
final class BalancedRequest extends AbstractClientHttpRequest implements StreamingHttpOutputMessage {
  private final ClientHttpRequestFactory factory;
  private final Attempts attempts;
  private final URI uri;
  private final HttpMethod method;
  private Body body;

  BalancedRequest(ClientHttpRequestFactory factory, Attempts attempts, URI uri, HttpMethod method) {
    this.factory = factory;
    this.attempts = attempts;
    this.uri = uri;
    this.method = method;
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
  public void setBody(Body body) {
    this.body = body;
  }

  @Override
  protected OutputStream getBodyInternal(HttpHeaders headers) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    body = new Body() {
      @Override
      public void writeTo(OutputStream out) throws IOException {
        bytes.writeTo(out);
      }

      @Override
      public boolean repeatable() {
        return true;
      }
    };
    return bytes;
  }

  @Override
  protected ClientHttpResponse executeInternal(HttpHeaders headers) throws IOException {
    return attempts.sendBlocking(uri, false, attempt -> send(attempt, headers));
  }

  private ClientHttpResponse send(Attempt attempt, HttpHeaders headers) throws IOException {
    ClientHttpRequest request = factory.createRequest(attempt.uri, method);
    headers.forEach(request.getHeaders()::addAll);
    request.getAttributes().putAll(getAttributes());
    if (body != null) {
      setBodyOf(request, attempt);
    }
    Object buffered = Fields.read(request, "request"); // of a BufferingClientHttpRequestFactory
    Object inner = buffered instanceof ClientHttpRequest ? buffered : request;
    if (Fields.read(inner, "connection") instanceof HttpURLConnection connection) {
      UrlConnections urls = new UrlConnections(attempt);
      urls.follow(connection);
      try {
        return execute(request, attempt);
      } catch (IOException error) {
        throw urls.explain(error);
      }
    }
    if (inner.getClass().getSimpleName().equals("HttpComponentsClientHttpRequest")) {
      return ApacheClients.send(Fields.read(inner, "httpClient"), Fields.read(inner, "httpRequest"),
          Fields.read(inner, "httpContext"), attempt, same -> execute(request, attempt));
    }
    try {
      return Interruptions.send(attempt, same -> execute(request, attempt));
    } finally {
      // These clients send the headers before they ask for the body, and an instance may act on the headers alone.
      if (!attempt.isAborted() && attempt.stage() == Stage.UNSENT) {
        attempt.setStage(Stage.UNKNOWN);
      }
    }
  }

  /** All clients write a streaming body only once they are connected. */
  private void setBodyOf(ClientHttpRequest request, Attempt attempt) throws IOException {
    if (!body.repeatable()) {
      attempt.setStream();
    }
    if (!(request instanceof StreamingHttpOutputMessage streaming)) {
      attempt.setStage(body.repeatable() ? Stage.UNKNOWN : Stage.WRITING);
      body.writeTo(request.getBody());
      return;
    }
    attempt.setStage(request.getHeaders().getContentLength() == 0 ? Stage.UNKNOWN : Stage.UNSENT);
    streaming.setBody(new Body() {
      @Override
      public void writeTo(OutputStream out) throws IOException {
        attempt.beginWriting();
        body.writeTo(out);
      }

      @Override
      public boolean repeatable() {
        return body.repeatable();
      }
    });
  }

  /** HttpURLConnection waits for the response to a POST only when it is asked for the status. */
  private static ClientHttpResponse execute(ClientHttpRequest request, Attempt attempt) throws IOException {
    ClientHttpResponse response = request.execute();
    try {
      attempt.responded(response.getStatusCode().value());
      return response;
    } catch (IllegalArgumentException noStatus) {
      throw new ProtocolException(attempt.instance.address() + " has not responded with HTTP");
    }
  }
}
