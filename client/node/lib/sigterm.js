/** Drains and cancels on SIGTERM, and only then gives the signal to the program's own listeners. */
import { MusterError } from './errors.js';

const SIGTERM_STATUS = 128 + 15;

/** @type {{client: object, leave: () => Promise<unknown>, then?: () => void, isClosed?: boolean}[]} */
let waiting = [];
/** @type {((...values: any[]) => boolean)|null} `process.emit` as it was before this module replaced it */
let emit = null;
/** The number of signals that the program's listeners have got. */
let delivered = 0;
/** The number of signals whose drain has not ended yet. */
let draining = 0;
/** @type {(() => unknown)[]} each takes back one change to `process` */
const undos = [];

/** While the signal has a listener, it does not end the program. Bun and Deno call it past `process.emit`. */
function keepSignal() {
  if (!waiting.length) return;
  closeAll(['SIGTERM']);
  if (process.listenerCount('SIGTERM')) delivered += 1;
}

/**
 * @param {object} client
 * @param {() => Promise<unknown>} leave drains and cancels
 * @param {(error: Error) => void} log
 * @param {() => void} [then]
 */
export function closeOnSigterm(client, leave, log, then) {
  if (!emit && ('Bun' in globalThis || 'Deno' in globalThis)) warnOfEarlyListeners(log);
  if ('Deno' in globalThis && !then) {
    const text = 'the drain cannot delay listeners of Deno.addSignalListener; pass your shutdown to closeOnSigterm';
    log(new MusterError(text, 'ERR_MUSTER_RUNTIME'));
  }
  if (!emit) intercept();
  if (!waiting.length) process.prependListener('SIGTERM', keepSignal); // so that it counts listeners of `once` too
  waiting.push({ client, leave, then });
}

/**
 * A closed client no longer waits for the signal, except to call a function of the program. When nothing waits,
 * `process` is as it was before.
 * @param {object} client
 */
export function forgetOnSigterm(client) {
  waiting = waiting.filter((one) => one.client !== client || one.then);
  for (const one of waiting) if (one.client === client) one.isClosed = true;
  if (waiting.length) return;
  process.off('SIGTERM', keepSignal);
  restoreIfIdle();
}

function restoreIfIdle() {
  if (waiting.length || draining) return;
  for (const undo of undos.splice(0)) undo();
  emit = null;
}

/**
 * @param {string} event
 * @param {(...values: any[]) => unknown} listener
 */
function listen(event, listener) {
  process.on(event, listener);
  undos.push(() => process.off(event, listener));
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
  listen('newListener', (event, listener) => event === 'SIGTERM' && listener !== keepSignal && warn());
}

/** A listener cannot delay the other listeners, so this replaces `process.emit`. The program's listeners stay. */
function intercept() {
  /** @type {import('node:events').EventEmitter} */
  const emitter = process;
  const [original, wasOwn] = [emitter.emit, Object.hasOwn(emitter, 'emit')];
  const before = (emit = original.bind(emitter));
  /** @type {typeof original} */
  const ours = (event, ...values) => {
    if (event !== 'SIGTERM' || emit !== before) return before(event, ...values);
    if (waiting.length) {
      closeAll(values);
      return true;
    }
    delivered += 1;
    return before(event, ...values);
  };
  emitter.emit = ours;
  undos.push(() => {
    if (emitter.emit !== ours) return; // another package calls ours, which passes everything on from now on
    if (wasOwn) emitter.emit = original;
    else Reflect.deleteProperty(emitter, 'emit');
  });
  // Node looks up `process.emit` only when a signal gets its first listener.
  const listeners = /** @type {(() => void)[]} */ (emitter.rawListeners('SIGTERM'));
  emitter.removeAllListeners('SIGTERM');
  for (const listener of listeners) emitter.on('SIGTERM', listener);
  // Some programs remove all listeners of a signal.
  const restore = () => waiting.length && !emitter.listenerCount('SIGTERM') && emitter.on('SIGTERM', keepSignal);
  listen('removeListener', (_, listener) => listener === keepSignal && process.nextTick(restore));
}

/** @param {unknown[]} values the arguments for listeners */
async function closeAll(values) {
  const closing = waiting.splice(0);
  const before = delivered;
  draining += 1;
  process.off('SIGTERM', keepSignal);
  await Promise.all(closing.map(({ leave }) => leave()));
  // An error of a listener must be an uncaught exception, as without the client, and not a rejection.
  setImmediate(() => {
    const passOn = emit;
    draining -= 1;
    restoreIfIdle();
    const isHandled = delivered > before || passOn?.('SIGTERM', ...values);
    // A program that has replaced its client has passed the same function again.
    const called = new Set(closing.filter(({ isClosed }) => !isClosed).map(({ then }) => then));
    for (const { then, isClosed } of closing) {
      if (!isClosed || !called.has(then)) then?.();
      called.add(then);
    }
    if (isHandled || closing.every(({ then }) => then)) return;
    process.kill(process.pid, 'SIGTERM');
    process.exit(SIGTERM_STATUS); // the signal does not end PID 1 of a container
  });
}
