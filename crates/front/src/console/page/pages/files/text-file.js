/** Reads and writes a file for the editor, so that nothing changes but what the person has typed. */
import { elements, s3, s3Document, value } from '../../client.js';
import { size } from '../../format.js';
import { encode } from '../../sigv4.js';
import { t } from '../../text.js';
import { BINARY } from '../preview/encodings.js';

/**
 * @typedef {object} TextFile
 * @property {string} text as a text area has it: without the byte order mark, and with LF
 * @property {string} mark the byte order mark, if the file has one
 * @property {string} lineEnd the most frequent one
 * @property {boolean} isMixed the file has other line ends, too
 * @property {string} etag
 * @property {Record<string, string>} attributes headers that write them again
 */

/** Typing is slow in a longer text area. */
const BYTES_MAX = 1e6;

/** Headers of a reply that are attributes of the object. rclone and s3cmd note a checksum of the content, which a change makes wrong. */
const KEPT = /^(cache-control|expires|content-(type|language|disposition)|x-amz-(meta-(?!md5chksum$|s3cmd-attrs$).+|server-side-encryption.*|storage-class|website-redirect-location))$/;

const tooLarge = () => new Error(t('editor.tooLarge', { limit: size(BYTES_MAX) }));

/** @param {string} bucket @param {string} key @param {Headers} headers of a reply about the object */
async function attributesOf(bucket, key, headers) {
  const attributes = Object.fromEntries([...headers].filter(([name]) => KEPT.test(name)));
  const tags = elements(await s3Document('GET', bucket, key, { query: { tagging: '' }, cache: 'no-store' }), 'Tag');
  if (tags.length > 0) attributes['x-amz-tagging'] = tags.map(tag => `${encode(value(tag, 'Key'))}=${encode(value(tag, 'Value'))}`).join('&');
  return attributes;
}

/** Headers that give an object its ACL again. There are none for the default ACL, or if the person may not read it. @param {string} bucket @param {string} key */
async function grantsOf(bucket, key) {
  const acl = await s3Document('GET', bucket, key, { query: { acl: '' }, cache: 'no-store' }).catch(error => (error.code === 'AccessDenied' ? null : Promise.reject(error)));
  if (!acl) return {};
  const [grants, owner] = [elements(acl, 'Grant'), value(elements(acl, 'Owner')[0], 'ID')];
  // A bucket without ACLs reports the default one, but refuses it in headers.
  if (grants.every(grant => value(grant, 'ID') === owner && value(grant, 'Permission') === 'FULL_CONTROL')) return {};
  const headers = new Headers();
  for (const grant of grants) {
    const grantee = value(grant, 'URI') ? `uri="${value(grant, 'URI')}"` : `id="${value(grant, 'ID')}"`;
    headers.append(`x-amz-grant-${value(grant, 'Permission').replace('_', '-')}`, grantee);
  }
  return Object.fromEntries(headers);
}

/** Returns `null` for all but text in UTF-8, the only encoding that browsers write. @param {ArrayBuffer} bytes */
function decode(bytes) {
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
    return BINARY.test(text) ? null : text;
  } catch {
    return null;
  }
}

/** @param {string} bucket @param {string} key @param {AbortSignal} signal @returns {Promise<TextFile>} */
export async function readText(bucket, key, signal) {
  const { headers } = await s3('HEAD', bucket, key, { cache: 'no-store', signal });
  if (Number(headers.get('content-length')) > BYTES_MAX) throw tooLarge();
  // A proxy that compresses replies leaves out the length, and marks the ETag as weak.
  if (headers.has('content-encoding') && headers.has('content-length')) throw new Error(t('editor.notUtf8'));
  const etag = headers.get('etag')?.replace(/^W\//, '') ?? '';
  const range = headers.get('content-length') !== '0' && { range: `bytes=0-${BYTES_MAX}` };
  const reply = await s3('GET', bucket, key, { headers: { 'if-match': etag, ...range }, cache: 'no-store', signal });
  const bytes = await reply.arrayBuffer();
  if (bytes.byteLength > BYTES_MAX) throw tooLarge();
  const stored = decode(bytes);
  if (stored === null) throw new Error(t('editor.notUtf8'));
  const mark = stored.startsWith('\ufeff') ? '\ufeff' : '';
  const ends = stored.match(/\r\n?|\n/g) ?? [];
  const uses = (/** @type {string} */ end) => ends.filter(other => other === end).length;
  const [lineEnd] = ['\n', '\r\n', '\r'].sort((a, b) => uses(b) - uses(a));
  const text = stored.slice(mark.length).replace(/\r\n?/g, '\n');
  return { text, mark, lineEnd, isMixed: uses(lineEnd) < ends.length, etag, attributes: await attributesOf(bucket, key, headers) };
}

/** The content of a file with another text. @param {TextFile} file @param {string} text */
export const contentOf = ({ mark, lineEnd }, text) => mark + text.replaceAll('\n', lineEnd);

/** @param {string} bucket @param {string} key @param {string} body @param {Record<string, string>} headers */
async function put(bucket, key, body, headers) {
  if (new Blob([body]).size > BYTES_MAX) throw tooLarge();
  // In the default mode, browsers add a Cache-Control to a conditional request, which the object would keep. No PUT is cached.
  await s3('PUT', bucket, key, { body, cache: 'force-cache', headers: { ...headers, 'x-amz-meta-mtime': String(Date.now() / 1000) } });
}

/** Whether a file was changed, moved or deleted since it was read. @param {any} error */
export const isConflict = error => [404, 412].includes(error?.status) || error?.code === 'ConditionalRequestConflict';

/** Replaces the file, if it still has the content that was read. @param {string} bucket @param {string} key @param {TextFile} file @param {string} text */
export async function writeText(bucket, key, file, text) {
  // Tags and metadata change without a new ETag, so they are read again.
  const { headers } = await s3('HEAD', bucket, key, { cache: 'no-store' });
  const [attributes, grants] = await Promise.all([attributesOf(bucket, key, headers), grantsOf(bucket, key)]);
  await put(bucket, key, contentOf(file, text), { ...attributes, ...grants, 'if-match': file.etag });
}

/** Names that are tried for a copy. Each try sends the text. */
const COPIES_MAX = 100;

/** Writes a new file such as `notes (2).txt`, and returns its key. @param {string} bucket @param {string} key @param {TextFile} file @param {string} text */
export async function writeCopy(bucket, key, file, text) {
  for (let number = 2; ; number++) {
    const copy = key.replace(/\.[^./]*$|$/, ending => ` (${number})${ending}`);
    try {
      await put(bucket, copy, contentOf(file, text), { ...file.attributes, 'if-none-match': '*' });
      return copy;
    } catch (/** @type {any} */ error) {
      if (error.status !== 412 || number === COPIES_MAX) throw error;
    }
  }
}
