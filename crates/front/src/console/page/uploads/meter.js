/** Progress of all uploads together. */

/** The speed is that of the last seconds, in milliseconds. */
const WINDOW = 8000;

export class Meter {
  files = { done: 0, total: 0 };
  bytes = { done: 0, total: 0 };
  /** Bytes of each part of the files that are being sent. @type {Map<object, Map<number, number>>} */
  #moving = new Map();
  /** Times with the bytes that had been sent. @type {[number, number][]} */
  #samples = [];
  #sent = 0;

  /** @param {number} files @param {number} bytes */
  expect(files, bytes) {
    this.files.total += files;
    this.bytes.total += bytes;
  }

  /** Notes how many bytes of a part have left. @param {object} task @param {number} part @param {number} bytes */
  move(task, part, bytes) {
    const change = this.#set(task, part, bytes);
    this.#sent += Math.max(change, 0);
    const now = Date.now();
    if (now - (this.#samples.at(-1)?.[0] ?? 0) < 200) return;
    this.#samples.push([now, this.#sent]);
    while (now - this.#samples[0][0] > WINDOW) this.#samples.shift();
  }

  /** Notes a part that need not be sent. @param {object} task @param {number} part @param {number} bytes */
  skip(task, part, bytes) {
    this.#set(task, part, bytes);
  }

  /** @param {object} task @param {number} part @param {number} bytes */
  #set(task, part, bytes) {
    const parts = this.#moving.get(task) ?? new Map();
    const change = bytes - (parts.get(part) ?? 0);
    this.#moving.set(task, parts.set(part, bytes));
    this.bytes.done += change;
    return change;
  }

  /** Bytes of a file that have left. @param {object} task */
  sentOf(task) {
    return [...(this.#moving.get(task)?.values() ?? [])].reduce((sum, bytes) => sum + bytes, 0);
  }

  /** @param {object} task */
  #forget(task) {
    this.#moving.get(task)?.forEach(bytes => (this.bytes.done -= bytes));
    this.#moving.delete(task);
  }

  /** @param {object} task @param {number} size */
  finish(task, size) {
    this.#forget(task);
    this.bytes.done += size;
    this.files.done++;
  }

  /** Leaves out a file that was not sent. @param {object} task @param {number} size */
  drop(task, size) {
    this.#forget(task);
    this.bytes.total -= size;
    this.files.total--;
  }

  /** Bytes in a second. */
  get speed() {
    const [first, last] = [this.#samples[0], this.#samples.at(-1)];
    return first && last && last[0] > first[0] ? ((last[1] - first[1]) * 1000) / (last[0] - first[0]) : 0;
  }

  /** Seconds until everything is sent; `Infinity` if nobody knows. */
  get remaining() {
    return this.speed ? (this.bytes.total - this.bytes.done) / this.speed : Infinity;
  }
}
