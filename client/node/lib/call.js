/** One call to an endpoint, and how it ended. */
import { SettingError } from './errors.js';
import { shown } from './settings.js';

const OUTCOMES = ['success', 'rejected', 'timeout', 'network_error', 'server_error', 'not_sent', 'cancelled', 'caller_error'];

/** Ends calls that the program has forgotten, when their memory is reclaimed. They give no measurement. */
const forgotten = new FinalizationRegistry((end) => end('caller_error'));

export class Call {
  #end;
  #responded;

  /** Made by `Service.call`. The functions must not refer to the call, or the call is never reclaimed. */
  constructor(endpoint, end, responded) {
    this.endpoint = endpoint;
    this.#end = end;
    this.#responded = responded;
    forgotten.register(this, end, this);
  }

  /** The head of the response has arrived. Later reports are ignored. */
  responded(status = 200) {
    if (this.#end) this.#responded(status);
  }

  /** Ends the call. Later outcomes are ignored. */
  end(outcome) {
    checkOutcome(outcome);
    this.#end?.(outcome);
    this.#end = null;
    forgotten.unregister(this);
  }
}

export function checkOutcome(outcome) {
  if (!OUTCOMES.includes(outcome)) {
    throw new SettingError(`${shown(outcome)} is not an outcome; use one of ${OUTCOMES.join(', ')}`);
  }
}
