/**
 * Files and folders of a bucket. S3 only has keys: a folder is what keys have in common up to a slash. An empty folder is an object whose
 * key ends with a slash, a marker.
 */
import { elements, s3Document, value } from '../../client.js';

/**
 * @typedef {object} Entry
 * @property {boolean} isFolder
 * @property {string} key of a folder: its prefix, with the slash at its end
 * @property {string} name last part of the key, without the slash
 * @property {number} size
 * @property {string} modified empty for folders
 * @property {string | null} [etag]
 * @property {string} [bucket] in lists with entries of several places
 * @property {boolean} [isShared] it has a link, or other people have access
 * @property {import('./author.js').Author} [author] who has written the file, in a home or team folder
 * @property {string} [version]
 * @property {string} [since] of a deleted folder: files that were deleted before this time did not go with the folder
 * @property {boolean} [isDeleted] the latest version says that the file is deleted, so it can be restored
 */

/** @typedef {Record<string, string>} Next query of the next page */

/** Decodes a name of a reply with `encoding-type=url`. @param {string} text */
const decode = text => decodeURIComponent(text.replaceAll('+', ' '));

/** @param {Element | Document} parent @param {string} name */
const decoded = (parent, name) => decode(value(parent, name));

/** @param {string} key */
export const nameOf = key => key.slice(key.lastIndexOf('/', key.length - 2) + 1).replace(/\/$/, '');

/** Folder that contains a key, with a slash at its end. @param {string} key */
export const folderOf = key => key.slice(0, key.lastIndexOf('/', key.length - 2) + 1);

/** Address of a folder in the page. @param {string} bucket @param {string} prefix */
export const addressOf = (bucket, prefix = '') => `#/files/${[bucket, ...prefix.split('/')].map(encodeURIComponent).join('/')}`;

/** @param {Element} element @returns {Entry} */
function fileOf(element) {
  const key = decoded(element, 'Key');
  return { isFolder: false, key, name: nameOf(key), size: Number(value(element, 'Size')), modified: value(element, 'LastModified'), etag: value(element, 'ETag') };
}

/** @param {Element} element @returns {Entry} */
function folderEntry(element) {
  const key = decoded(element, 'Prefix');
  return { isFolder: true, key, name: nameOf(key), size: 0, modified: '' };
}

/** Folders before files, both in the order of the server. @param {Document} document @param {Entry[]} files @param {string} prefix */
const combine = (document, files, prefix) => [
  ...elements(document, 'CommonPrefixes').map(folderEntry),
  // The marker of the folder itself is not one of its files.
  ...files.filter(file => file.key !== prefix || !prefix.endsWith('/')),
];

/**
 * Returns up to 1,000 files and folders whose key begins with `prefix`.
 * @param {string} bucket
 * @param {string} prefix
 * @param {{ next?: Next, signal?: AbortSignal, isDeep?: boolean }} [options] `isDeep`: all files below, instead of folders
 * @returns {Promise<{ entries: Entry[], next: Next | undefined }>}
 */
export async function listPage(bucket, prefix, { next = {}, signal, isDeep } = {}) {
  /** @type {Record<string, string>} */
  const query = { 'list-type': '2', 'encoding-type': 'url', prefix, ...(!isDeep && { delimiter: '/' }), ...next };
  const document = await s3Document('GET', bucket, '', { query, signal });
  const token = value(document, 'NextContinuationToken');
  const files = elements(document, 'Contents').map(fileOf);
  return { entries: isDeep ? files : combine(document, files, prefix), next: token ? { 'continuation-token': token } : undefined };
}

/**
 * Returns a page of versions: all of them, or with `isLatest` one for each file, including deleted files.
 * @param {string} bucket
 * @param {string} prefix
 * @param {{ next?: Next, signal?: AbortSignal, isDeep?: boolean, isLatest?: boolean }} [options]
 * @returns {Promise<{ entries: Entry[], next: Next | undefined }>}
 */
export async function listVersions(bucket, prefix, { next = {}, signal, isDeep, isLatest } = {}) {
  /** @type {Record<string, string>} */
  const query = { versions: '', 'encoding-type': 'url', prefix, ...(!isDeep && { delimiter: '/' }), ...next };
  const document = await s3Document('GET', bucket, '', { query, signal });
  const files = Array.from(document.documentElement.children)
    .filter(element => /^(Version|DeleteMarker)$/.test(element.localName) && (!isLatest || value(element, 'IsLatest') === 'true'))
    .map(element => ({ ...fileOf(element), version: value(element, 'VersionId'), isDeleted: element.localName === 'DeleteMarker' }));
  const marker = { 'key-marker': decoded(document, 'NextKeyMarker'), 'version-id-marker': value(document, 'NextVersionIdMarker') };
  if (!marker['version-id-marker']) delete /** @type {Next} */ (marker)['version-id-marker'];
  const isTruncated = value(document, 'IsTruncated') === 'true';
  return { entries: isDeep ? files : combine(document, files, prefix), next: isTruncated ? marker : undefined };
}

/**
 * Lists page by page.
 * @param {(options: { next?: Next, signal?: AbortSignal }) => Promise<{ entries: Entry[], next: Next | undefined }>} list
 * @param {AbortSignal} [signal]
 */
export async function* pages(list, signal) {
  let next;
  do {
    const page = await list({ next, signal });
    yield page.entries;
    next = page.next;
  } while (next);
}

/** All objects of some entries, page by page: a folder stands for everything below it. @param {string} bucket @param {Entry[]} entries @param {AbortSignal} [signal] */
export async function* objectsOf(bucket, entries, signal) {
  const files = entries.filter(entry => !entry.isFolder);
  if (files.length > 0) yield files;
  for (const folder of entries.filter(entry => entry.isFolder)) {
    yield* pages(options => listPage(bucket, folder.key, { ...options, isDeep: true }), signal);
  }
}

/** @typedef {{ name: string, created: string }} Bucket */

/** Buckets that a page lists. */
const BUCKETS_MAX = 5000;

/** The first buckets that the person may see, and whether there are more. @param {AbortSignal} [signal] */
export async function listBuckets(signal, prefix = '') {
  /** @type {Bucket[]} */
  const buckets = [];
  let token = '';
  do {
    /** @type {Record<string, string>} */
    const query = { 'max-buckets': '1000', ...(prefix && { prefix }), ...(token && { 'continuation-token': token }) };
    const document = await s3Document('GET', '', '', { query, signal });
    buckets.push(...elements(document, 'Bucket').map(bucket => ({ name: value(bucket, 'Name'), created: value(bucket, 'CreationDate') })));
    token = value(document, 'ContinuationToken');
  } while (token && buckets.length < BUCKETS_MAX);
  return { buckets, hasMore: Boolean(token) };
}

/** Whether the bucket keeps older versions. People without the permission to ask see the bucket as if it did not. @param {string} bucket */
export const isVersioned = bucket =>
  s3Document('GET', bucket, '', { query: { versioning: '' } }).then(
    document => value(document, 'Status') !== '',
    () => false,
  );
