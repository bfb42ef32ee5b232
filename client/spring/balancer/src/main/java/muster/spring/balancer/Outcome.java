package muster.spring.balancer;

/** How a call ended. docs/clients/overview.md defines the outcomes. */
enum Outcome {
  SUCCESS, REJECTED, TIMEOUT, SERVER_ERROR, NETWORK_ERROR, NOT_SENT, CANCELLED, CALLER_ERROR;

  static Outcome ofStatus(int status) {
    return switch (status / 100) {
      case 4 -> REJECTED;
      case 5 -> status == 502 || status == 503 || status == 504 ? TIMEOUT : SERVER_ERROR;
      default -> SUCCESS;
    };
  }

  /** Whether it counts against the instance. */
  boolean isFailure() {
    return this == TIMEOUT || this == SERVER_ERROR || this == NETWORK_ERROR || this == NOT_SENT;
  }

  boolean isEvidence() {
    return this != CANCELLED && this != CALLER_ERROR;
  }
}
