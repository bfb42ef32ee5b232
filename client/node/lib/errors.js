/** The errors of this package. Their texts say what to do next; programs use `code`. */

/** The base of all errors of this package. */
export class MusterError extends Error {
  /**
   * @param {string} message
   * @param {string} code
   */
  constructor(message, code = 'ERR_MUSTER') {
    super(message);
    this.name = new.target.name;
    this.code = code;
  }
}

/** A setting or an argument is wrong. */
export class SettingError extends MusterError {
  code = 'ERR_MUSTER_SETTING';
}

/** A limit of the client is reached; the text names it. */
export class LimitError extends MusterError {
  code = 'ERR_MUSTER_LIMIT';
}

/** The client was closed. */
export class ClosedError extends MusterError {
  code = 'ERR_MUSTER_CLOSED';
}

/** The service has no endpoint that can be called. */
export class NoEndpointError extends MusterError {
  code = 'ERR_MUSTER_NO_ENDPOINT';
}

/** No node responded. The client continues with the lists that it has. */
export class UnavailableError extends MusterError {
  code = 'ERR_MUSTER_UNAVAILABLE';
}

/** A node refused the request because it is invalid. Repeating it does not help. */
export class RefusedError extends MusterError {
  /** @type {string|null} what has become of the process that took the id, if the node tells */
  replacement = null;

  /**
   * @param {number} status the HTTP status
   * @param {string} kind the type of the problem without its prefix; empty if the response is not a problem document of muster
   * @param {string} detail
   * @param {string|null} field the wrong field, if the node names one
   */
  constructor(status, kind, detail, field = null) {
    super(kind ? `${status} ${kind}: ${detail}` : `${status}: ${detail}`, 'ERR_MUSTER_REFUSED');
    this.status = status;
    this.kind = kind;
    this.detail = detail;
    this.field = field;
  }
}

/** A request to one node got no readable response. */
export class TransportError extends MusterError {
  code = 'ERR_MUSTER_TRANSPORT';
}

/** A cache file cannot be read or written. Lists are kept in memory. */
export class CacheError extends MusterError {
  code = 'ERR_MUSTER_CACHE';
}
