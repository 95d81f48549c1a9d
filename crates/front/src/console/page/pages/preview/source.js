/** The content of a file in a preview: an object, one of its versions, an earlier version in a home, or a blob that the page has. */
import { objectPath, presigned, send } from '../../client.js';

/** @typedef {import('./content.js').Entry} Entry */

/** A film or a PDF is read in pieces as long as it is open, in seconds. */
const LINK_SECONDS = 12 * 3600;

/** @param {string} bucket @param {Entry} file @returns {[string, Record<string, string>]} path and query */
const locate = (bucket, { key, version, earlier }) => (earlier ? ['/-/earlier/', { bucket, key, earlier }] : [objectPath(bucket, key), version ? { versionId: version } : {}]);

/** An address that works without credentials. @param {string} bucket @param {Entry} file @param {Record<string, string>} [more] parameters */
export function addressOf(bucket, file, more) {
  const [path, query] = locate(bucket, file);
  return presigned(path, { query: { ...query, ...more }, seconds: LINK_SECONDS });
}

/** Reads a file, or the bytes from `start` to before `end`. @param {string} bucket @param {Entry} file @param {AbortSignal} signal */
export async function read(bucket, file, signal, start = 0, end = Infinity) {
  if (end <= start) return new Blob();
  if (file.blob) return file.blob.slice(start, Math.min(end, file.blob.size));
  const [path, query] = locate(bucket, file);
  const reply = await send('GET', path, { query, signal, ...(end < Infinity && { headers: { range: `bytes=${start}-${end - 1}` }, cache: 'no-store' }) });
  return new Blob([await reply.arrayBuffer()]);
}
