/**
 * Lets the workers of `node:cluster`, as under PM2, share the registration of their port. Otherwise the worker that
 * started last would replace the others, and cancel for all of them when it ends.
 *
 * Each has a file with its incarnation in a temporary folder. A worker first makes or removes its own file, and then
 * looks at the others. So of two that come or go at the same time, at least one knows of the other.
 */
import cluster from 'node:cluster';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { MusterError } from './errors.js';

/**
 * Null if this process is no worker.
 * @param {unknown[]} instance what the workers have in common
 * @param {(error: Error) => void} log
 */
export function workersOf(instance, log) {
  return cluster.isWorker ? new Workers(instance, log) : null;
}

/** If the folder cannot be used, the process acts as if it were the only one. */
class Workers {
  #folder;
  #own;
  #log;
  #isMember = false;

  /**
   * @param {unknown[]} instance
   * @param {(error: Error) => void} log
   */
  constructor(instance, log) {
    const key = JSON.stringify([process.ppid, process.geteuid?.(), instance]);
    const name = createHash('sha256').update(key).digest('hex');
    this.#folder = path.join(os.tmpdir(), `muster-workers-${name.slice(0, 32)}`);
    this.#own = path.join(this.#folder, String(process.pid));
    this.#log = log;
  }

  /**
   * Joins the others, and tells them this incarnation.
   * @param {number} incarnation 0 if it has none yet
   * @param {number} tries the last worker may remove the folder meanwhile
   */
  share(incarnation, tries = 3) {
    try {
      fs.mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
      const found = fs.lstatSync(this.#folder);
      const isOwn = !found.isSymbolicLink() && found.uid === (process.geteuid?.() ?? found.uid);
      if (!isOwn) throw new Error('it belongs to someone else');
      fs.writeFileSync(this.#own, String(incarnation));
      this.#isMember = true;
    } catch (error) {
      const text = `this worker cannot share its registration in ${this.#folder} (${error})`;
      if (tries > 1) this.share(incarnation, tries - 1);
      else this.#log(new MusterError(`${text}, so its end cancels for all; set TMPDIR to a writable folder`));
    }
  }

  /** The newest incarnation of the other workers, or 0. */
  newest() {
    return Math.max(0, ...this.#others());
  }

  /** Returns whether other workers remain. Those with an earlier incarnation cannot renew or cancel this one. */
  leave(incarnation = 0) {
    if (!this.#isMember) return false;
    orNull(() => fs.unlinkSync(this.#own));
    const remain = this.#others().some((one) => one === 0 || one >= incarnation);
    orNull(() => fs.rmdirSync(this.#folder)); // only if it is empty
    this.#isMember = false;
    return remain;
  }

  /** Their incarnations. Removes the files of workers that have crashed. */
  #others() {
    const incarnations = [];
    for (const pid of (this.#isMember && orNull(() => fs.readdirSync(this.#folder))) || []) {
      const file = path.join(this.#folder, pid);
      if (!orNull(() => process.kill(Number(pid), 0))) orNull(() => fs.unlinkSync(file));
      const text = file === this.#own ? null : orNull(() => fs.readFileSync(file, 'utf8'));
      if (text !== null) incarnations.push(Number(text) || 0);
    }
    return incarnations;
  }
}

/**
 * @template T
 * @param {() => T} attempt
 */
function orNull(attempt) {
  try {
    return attempt();
  } catch {
    return null;
  }
}
