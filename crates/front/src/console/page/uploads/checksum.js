/** Checksums of files, from a worker. */
import { RequestError } from '../client.js';
import { update } from './crc32.js';

const SMALL = 64 << 10;

/** @param {Error} error @returns {never} */
const unreadable = error => {
  throw new RequestError('Unreadable', error.message, 0);
};

/** @type {Worker | undefined} */
let worker;
let lastId = 0;

/** @type {Map<number, { resolve: (crc: number) => void, reject: (error: Error) => void }>} */
const waiting = new Map();

function start() {
  const worker = new Worker(new URL('worker.js', import.meta.url), { type: 'module' });
  worker.onmessage = ({ data: { id, crc, error } }) => {
    const { resolve, reject } = waiting.get(id) ?? {};
    waiting.delete(id);
    if (error === undefined) resolve?.(crc);
    else reject?.(new RequestError('Unreadable', error, 0));
  };
  worker.onerror = event => {
    waiting.forEach(({ reject }) => reject(new Error(event.message || 'The checksum of the file cannot be computed.')));
    waiting.clear();
  };
  return worker;
}

/** Returns the CRC-32 of a part of a file. @param {Blob} blob @returns {Promise<number>} */
export async function checksum(blob) {
  // For a small file, the way to the worker takes longer.
  if (blob.size <= SMALL) return update(0, new Uint8Array(await blob.arrayBuffer().catch(unreadable)));
  worker ??= start();
  const id = ++lastId;
  worker.postMessage({ id, blob });
  return new Promise((resolve, reject) => waiting.set(id, { resolve, reject }));
}
