/** Drains and cancels on SIGTERM, and only then gives the signal to the program's own listeners. */
import { MusterError } from './errors.js';

const SIGTERM_STATUS = 128 + 15;

/** @type {{leave: () => Promise<unknown>, then?: () => void}[]} */
const waiting = [];
/** @type {((...values: any[]) => boolean)|null} `process.emit` as it was before this module replaced it */
let emit = null;
/** The number of signals that the program's listeners have got. */
let delivered = 0;

/** While the signal has a listener, it does not end the program. Bun and Deno call it past `process.emit`. */
function keepSignal() {
  if (!waiting.length) return;
  closeAll(['SIGTERM']);
  if (process.listenerCount('SIGTERM')) delivered += 1;
}

/**
 * @param {() => Promise<unknown>} leave drains and cancels
 * @param {(error: Error) => void} log
 * @param {() => void} [then]
 */
export function closeOnSigterm(leave, log, then) {
  if (!emit && ('Bun' in globalThis || 'Deno' in globalThis)) warnOfEarlyListeners(log);
  if ('Deno' in globalThis && !then) {
    const text = 'the drain cannot delay listeners of Deno.addSignalListener; pass your shutdown to closeOnSigterm';
    log(new MusterError(text, 'ERR_MUSTER_RUNTIME'));
  }
  if (!emit) intercept();
  if (!waiting.length) process.prependListener('SIGTERM', keepSignal); // so that it counts listeners of `once` too
  waiting.push({ leave, then });
}

/** @param {(error: Error) => void} log */
function warnOfEarlyListeners(log) {
  let hasWarned = false;
  const warn = () => {
    const text = "Bun and Deno give SIGTERM to the program's listeners before the drain; pass them to closeOnSigterm";
    if (!hasWarned) log(new MusterError(text, 'ERR_MUSTER_RUNTIME'));
    hasWarned = true;
  };
  if (process.listenerCount('SIGTERM')) warn();
  process.on('newListener', (event, listener) => event === 'SIGTERM' && listener !== keepSignal && warn());
}

/** A listener cannot delay the other listeners, so this replaces `process.emit`. The program's listeners stay. */
function intercept() {
  /** @type {import('node:events').EventEmitter} */
  const emitter = process;
  const before = (emit = emitter.emit.bind(emitter));
  emitter.emit = (event, ...values) => {
    if (event !== 'SIGTERM') return before(event, ...values);
    if (waiting.length) {
      closeAll(values);
      return true;
    }
    delivered += 1;
    return before(event, ...values);
  };
  // Node looks up `process.emit` only when a signal gets its first listener.
  const listeners = /** @type {(() => void)[]} */ (emitter.rawListeners('SIGTERM'));
  emitter.removeAllListeners('SIGTERM');
  for (const listener of listeners) emitter.on('SIGTERM', listener);
  // Some programs remove all listeners of a signal.
  const restore = () => waiting.length && !emitter.listenerCount('SIGTERM') && emitter.on('SIGTERM', keepSignal);
  emitter.on('removeListener', (_, listener) => listener === keepSignal && process.nextTick(restore));
}

/** @param {unknown[]} values the arguments for listeners */
async function closeAll(values) {
  const closing = waiting.splice(0);
  const before = delivered;
  process.off('SIGTERM', keepSignal);
  await Promise.all(closing.map(({ leave }) => leave()));
  // An error of a listener must be an uncaught exception, as without the client, and not a rejection.
  setImmediate(() => {
    const isHandled = delivered > before || emit?.('SIGTERM', ...values);
    for (const { then } of closing) then?.();
    if (isHandled || closing.every(({ then }) => then)) return;
    process.kill(process.pid, 'SIGTERM');
    process.exit(SIGTERM_STATUS); // the signal does not end PID 1 of a container
  });
}
