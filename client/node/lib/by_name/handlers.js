/**
 * `fetch` gives each request to a dispatcher, with a handler for the response. The handler's methods have other names
 * since Node 26 (undici 8). This package uses the older ones, and converts at both ends.
 */

/**
 * @typedef {object} Handler
 * @property {(abort: (reason?: any) => void) => void} onConnect the request is about to be written
 * @property {(status: number, headers: any[], resume: () => void, text: string) => boolean|void} onHeaders
 *   `headers` has names and values in turn
 * @property {(chunk: Uint8Array) => boolean|void} onData false pauses the response until `resume` is called
 * @property {() => void} onComplete
 * @property {(error: any) => void} onError
 */

/** @param {any} handler of `fetch` */
export function isNewer(handler) {
  return typeof handler.onConnect !== 'function';
}

/**
 * What a newer handler gets with each event. It has every member of undici's public type `DispatchController`, and not
 * only those that one version of `fetch` reads: without `aborted`, undici 8.11.2 takes its own abort for a failure.
 */
class Controller {
  aborted = false;
  paused = false;
  /** @type {unknown} */
  reason = null;
  /** @type {any[]|null} */
  rawHeaders = null;
  rawTrailers = null;
  /** @type {(reason?: any) => void} */
  #abort = () => {};
  #resume = () => {};

  /** @param {unknown} reason */
  abort(reason) {
    if (this.aborted) return;
    this.aborted = true;
    this.reason = reason;
    this.#abort(reason);
  }

  pause() {
    this.paused = true;
  }

  resume() {
    if (!this.paused) return;
    this.paused = false;
    this.#resume();
  }

  /** @param {(reason?: any) => void} abort */
  beginRequest(abort) {
    this.#abort = abort;
  }

  /**
   * @param {any[]} rawHeaders
   * @param {() => void} resume
   */
  beginResponse(rawHeaders, resume) {
    this.rawHeaders = rawHeaders;
    this.#resume = resume;
  }
}

/**
 * @param {any} handler with the newer methods, each of which is optional
 * @returns {Handler}
 */
export function asOlder(handler) {
  const controller = new Controller();
  return {
    onConnect(abort) {
      controller.beginRequest(abort);
      handler.onRequestStart?.(controller, {});
    },
    onHeaders(status, rawHeaders, resume, text) {
      controller.beginResponse(rawHeaders, resume);
      handler.onResponseStart?.(controller, status, headersByName(rawHeaders), text);
    },
    onData(chunk) {
      handler.onResponseData?.(controller, chunk);
      return !controller.paused;
    },
    onComplete: () => handler.onResponseEnd?.(controller, {}),
    onError: (error) => handler.onResponseError?.(controller, error),
  };
}

/**
 * @param {Handler} handler
 * @returns {Record<string, (controller: any, ...values: any[]) => void>}
 */
export function asNewer(handler) {
  return {
    onRequestStart: (controller) => handler.onConnect((reason) => controller.abort(reason)),
    onResponseStart(controller, status, headers, text) {
      const raw = Array.isArray(controller.rawHeaders) ? controller.rawHeaders : headers;
      handler.onHeaders(status, flatHeaders(raw), () => controller.resume(), text);
    },
    onResponseData(controller, chunk) {
      if (handler.onData(chunk) === false) controller.pause();
    },
    onResponseEnd: () => handler.onComplete(),
    onResponseError: (_, error) => handler.onError(error),
  };
}

/**
 * Names and values in turn.
 * @param {any[]|Record<string, unknown>} headers
 * @returns {any[]}
 */
export function flatHeaders(headers) {
  if (Array.isArray(headers)) return headers;
  return Object.entries(headers).flatMap(([name, values]) => [values].flat().flatMap((one) => [name, String(one)]));
}

/**
 * The values by lower-case names. A repeated header has an array of them.
 * @param {any[]} headers names and values in turn
 */
function headersByName(headers) {
  /** @type {Record<string, string|string[]>} */
  const found = Object.create(null);
  for (let at = 0; at < headers.length; at += 2) {
    const name = headers[at].toString('latin1').toLowerCase();
    for (const raw of [headers[at + 1]].flat()) {
      const value = raw.toString('latin1');
      found[name] = name in found ? [found[name], value].flat() : value;
    }
  }
  return found;
}
