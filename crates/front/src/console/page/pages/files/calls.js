/** The file calls of the server that read. `tasks.js` has those that change. */
import { call } from '../../client.js';
import { COMPARED_MAX } from '../../format.js';
import { language } from '../../text.js';
import { sorted } from './entries.js';
import { nameOf } from './listing.js';

/** @typedef {import('./entries.js').Batch} Batch */

/** A call takes 1,000 keys and 64 KiB. Half of it is left for the names of files to replace. */
const [KEYS_MAX, BYTES_MAX] = [1000, 30_000];

/** @param {string} name @param {object} body @param {AbortSignal} [signal] */
export const fileCall = (name, body, signal) => call('POST', `files/${name}`, body, { signal });

/** Splits keys into lists that fit into a call. @param {string[]} keys */
export function portions(keys) {
  /** @type {string[][]} */
  const lists = [];
  let bytes = Infinity;
  for (const key of keys) {
    const length = new TextEncoder().encode(JSON.stringify(key)).length + 1;
    if (bytes + length > BYTES_MAX || lists[lists.length - 1].length === KEYS_MAX) {
      lists.push([]);
      bytes = 0;
    }
    lists[lists.length - 1].push(key);
    bytes += length;
  }
  return lists;
}

/** @param {{ bucket: string, key: string, size: number, date: string | null, etag?: string | null, shared?: boolean, author?: import('./author.js').Author }} entry @returns {import('./listing.js').Entry} */
export const toEntry = ({ bucket, key, size, date, etag, shared, author }) => ({
  bucket,
  key,
  size,
  etag,
  author,
  isFolder: key === '' || key.endsWith('/'),
  name: nameOf(key),
  modified: date ?? '',
  isShared: shared,
});

/**
 * A page of a folder, in the order of the whole folder. The server orders names as English does. For other languages, the first page
 * has the whole folder, unless that is too large to sort here.
 * @param {string} bucket @param {string} folder @param {import('./entries.js').Sort} sort @param {any} after @param {AbortSignal} signal
 * @returns {Promise<Batch>}
 */
export async function listFolder(bucket, folder, { by, isDescending }, after, signal) {
  // The server reads the whole folder for each page, so all but the first are as large as it allows.
  const load = (/** @type {any} */ after) =>
    fileCall('list', { bucket, folder, sort: by === 'modified' ? 'date' : by, descending: isDescending, ...(after && { after, limit: 5000 }) }, signal);
  const isCollated = by === 'name' && !after;
  let reply = await load(after);
  const entries = reply.entries.map(toEntry);
  while (isCollated && language !== 'en' && reply.next && reply.total <= COMPARED_MAX) {
    reply = await load(reply.next);
    entries.push(...reply.entries.map(toEntry));
  }
  const facts = { total: reply.total, bytes: reply.bytes, isPartial: !reply.complete, mayChange: reply.may_change, hasTrash: reply.has_trash };
  return { entries: isCollated && !reply.next ? sorted(entries, { by, isDescending }, true) : entries, next: reply.next ?? undefined, facts };
}

/**
 * @param {{ text: string, extensions?: string[], since?: string, until?: string, within?: { bucket: string, folder: string }, recent?: boolean }} query
 * @param {AbortSignal} signal
 * @returns {Promise<Batch>}
 */
export async function search(query, signal) {
  const reply = await fileCall('search', query, signal);
  const entries = reply.entries.map((/** @type {any} */ entry) => toEntry(query.recent ? { ...entry, date: entry.uploaded } : entry));
  return { entries, facts: { total: reply.total, isPartial: !reply.complete } };
}
