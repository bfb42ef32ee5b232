/** `fetch` gives each request to a dispatcher, with a handler for the response. undici defines both. */

/**
 * @typedef {object} Handler
 * @property {(controller: any, context: object) => void} onRequestStart the request is about to be written
 * @property {(controller: any, status: number, headers: Record<string, unknown>, text: string) => void} onResponseStart
 * @property {(controller: any, chunk: Uint8Array) => void} onResponseData
 * @property {(controller: any, trailers: object) => void} onResponseEnd
 * @property {(controller: any, error: any) => void} onResponseError
 */

/**
 * What the handler of `fetch` gets with each event, through all attempts. It has every member of undici's public type
 * `DispatchController`, and not only those that one version of `fetch` reads: without `aborted`, undici 8.11.2 takes
 * its own abort for a failure.
 */
export class Controller {
  aborted = false;
  paused = false;
  /** @type {unknown} */
  reason = null;
  /** @type {any[]|null} */
  rawHeaders = null;
  rawTrailers = null;
  #abort;
  #resume = () => {};

  /** @param {(reason?: any) => void} abort */
  constructor(abort) {
    this.#abort = abort;
  }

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
export function headersByName(headers) {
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
