package muster.spring.balancer;

import java.io.IOException;
import java.net.ConnectException;
import java.net.HttpRetryException;
import java.net.HttpURLConnection;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URL;
import java.net.UnknownHostException;
import javax.net.ssl.SSLHandshakeException;
import muster.spring.balancer.Attempt.Stage;

/** Follows an attempt of the JDK's HttpURLConnection, which RestTemplate and Feign use by default. */
final class UrlConnections {
  private final Attempt attempt;
  private HttpURLConnection connection;
  private URL url;

  UrlConnections(Attempt attempt) {
    this.attempt = attempt;
  }

  /** Call it before the connection is made. */
  HttpURLConnection follow(HttpURLConnection connection) {
    this.connection = connection;
    url = connection.getURL();
    if (connection.getConnectTimeout() == 0) {
      connection.setConnectTimeout(attempt.attempts.service.settings.connectMillis());
    }
    attempt.onAbort(this::disconnect);
    return connection;
  }

  /** Afterwards, the connection looks as if it had never been made. One that is still being made ends by its limit. */
  private void disconnect() {
    if (hasConnected()) {
      attempt.setStage(Stage.WRITING);
      connection.disconnect();
    }
  }

  /**
   * Sets the stage after an error, and returns what to throw. The error alone does not tell: the JDK connects again by
   * itself if a connection breaks, and has one exception for both of its timeouts.
   */
  IOException explain(IOException error) {
    if (connection == null) {
      return error;
    }
    if (error instanceof HttpRetryException response) { // a redirect or a 401, for a body that is gone
      attempt.responded(response.responseCode());
    }
    // After a response that it cannot use, the JDK disconnects. So only these errors can show that nothing was sent.
    boolean isOfSocket = error instanceof SocketException || error instanceof SocketTimeoutException
        || error instanceof UnknownHostException || error instanceof SSLHandshakeException;
    if (!isOfSocket || attempt.stage() == Stage.WRITING || hasConnected()) {
      attempt.setStage(Stage.WRITING);
      return error;
    }
    attempt.setStage(Stage.UNSENT);
    if (error instanceof SocketTimeoutException && error.getCause() == null) {
      error.initCause(new ConnectException("no connection within " + connection.getConnectTimeout() + " ms"));
    }
    return error;
  }

  private boolean hasConnected() {
    try {
      connection.setAllowUserInteraction(false);
      return connection.getURL() != url; // after a redirect, it is another connection that has failed
    } catch (IllegalStateException alreadyConnected) {
      return true;
    }
  }
}
