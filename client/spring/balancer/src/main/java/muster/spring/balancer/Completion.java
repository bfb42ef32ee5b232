package muster.spring.balancer;

import org.springframework.cloud.client.loadbalancer.CompletionContext;
import org.springframework.cloud.client.loadbalancer.ResponseData;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.util.ClassUtils;
import org.springframework.web.servlet.function.ServerResponse;

/** What Spring's report on the end of a call means. It counts only for HTTP clients that have no adapter here. */
final class Completion {
  private static final boolean HAS_MVC = ClassUtils.isPresent(
      "org.springframework.web.servlet.function.ServerResponse", Completion.class.getClassLoader());

  private Completion() {}

  static Outcome outcomeOf(CompletionContext<?, ?, ?> report) {
    return switch (report.status()) {
      case SUCCESS -> ofResponse(report.getClientResponse());
      case FAILED -> Errors.outcomeOf(report.getThrowable(), Attempt.Stage.UNKNOWN);
      case DISCARD -> Outcome.CALLER_ERROR;
    };
  }

  /** For Spring, any response is a success. */
  private static Outcome ofResponse(Object response) {
    if (response instanceof ResponseData data && data.getHttpStatus() != null) {
      return Outcome.ofStatus(data.getHttpStatus().value());
    }
    if (response instanceof ClientHttpResponse) {
      // Spring passes it on only if reading the status has failed, as when a POST of HttpURLConnection times out.
      return Thread.currentThread().isInterrupted() ? Outcome.CANCELLED : Outcome.TIMEOUT;
    }
    if (HAS_MVC && response instanceof ServerResponse ofGateway) {
      try {
        return Outcome.ofStatus(ofGateway.statusCode().value());
      } catch (IllegalStateException stillToCome) {
        return Outcome.CALLER_ERROR;
      }
    }
    return Outcome.SUCCESS;
  }
}
