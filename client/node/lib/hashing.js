/**
 * Finds the owner of each key: weighted rendezvous hashing (Thaler and Ravishankar, 1998) over a fixed number of slots.
 * Logarithms are whole numbers, as in the straw2 buckets of Ceph, so that clients of all languages agree. All numbers
 * stay below 2^53, so that JavaScript computes them exactly.
 */
import { createHash } from 'node:crypto';
import { crc32 } from 'node:zlib';

export const SLOTS = 2 ** 20;
const LOGS = Float64Array.from({ length: 1025 }, (_, at) => Math.round(Math.log2(1 + at / 1024) * 2 ** 32));

/** The last step of MurmurHash3, for 32 bits. Each bit of the value changes about half of the result. */
export function mix(value) {
  value = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  value = Math.imul(value ^ (value >>> 13), 0xc2b2ae35);
  return (value ^ (value >>> 16)) >>> 0;
}

/** @param {string} key */
export function slotOf(key) {
  return mix(crc32(key)) % SLOTS;
}

/** -log2(value / 2^32) in units of 2^-32, for a value from 1 to 2^32 - 1. */
export function distance(value) {
  const zeros = Math.clz32(value);
  const mantissa = value << zeros;
  const at = (mantissa >>> 21) & 1023;
  const rest = mantissa & (2 ** 21 - 1);
  return (zeros + 1) * 2 ** 32 - LOGS[at] - Math.floor(((LOGS[at + 1] - LOGS[at]) * rest) / 2 ** 21);
}

/** Which instance owns each slot. Finds an owner when it is first needed, and keeps it. */
export class Owners {
  #seeds;
  #found = new Int32Array(SLOTS); // 1 + the position of the owner; 0 until it is known

  /** @param {{id: string, weight: number}[]} instances sorted by id */
  constructor(instances) {
    this.#seeds = instances.map(({ id, weight }) => {
      const digest = createHash('sha256').update(id).digest();
      return { first: digest.readInt32BE(0), second: digest.readInt32BE(4), weight };
    });
  }

  /** The position of the owner. */
  of(slot) {
    this.#found[slot] ||= 1 + this.#find(slot);
    return this.#found[slot] - 1;
  }

  #find(slot) {
    let owner = 0;
    let best = { value: 0, weight: 0 };
    this.#seeds.forEach(({ first, second, weight }, at) => {
      const value = mix(mix(slot ^ first) + second) || 1;
      if (at > 0 && !isNearer(value, weight, best)) return;
      owner = at;
      best = { value, weight };
    });
    return owner;
  }
}

function isNearer(value, weight, best) {
  if (weight === best.weight) return value > best.value; // the greater value has the smaller distance
  return distance(value) * best.weight < distance(best.value) * weight;
}
