/** Drains and cancels on SIGTERM, and only then gives the signal to the program's own listeners. */

const SIGTERM_STATUS = 128 + 15;

/** @type {{leave: () => Promise<unknown>, then?: () => void}[]} */
const waiting = [];
/** @type {((...values: any[]) => boolean)|null} `process.emit` as it was before this module replaced it */
let emit = null;
/** The number of signals that the program's listeners have got. */
let delivered = 0;

/** While the signal has a listener, it does not end the program. */
function keepSignal() {}

/**
 * @param {() => Promise<unknown>} leave drains and cancels
 * @param {() => void} [then]
 */
export function closeOnSigterm(leave, then) {
  if (!emit) intercept();
  if (!waiting.length) process.on('SIGTERM', keepSignal);
  waiting.push({ leave, then });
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
