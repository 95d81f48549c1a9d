/**
 * Changes that are S3 requests: new folders and buckets, and the versions of buckets that keep them. Versions are changed page by page, so
 * a change can be stopped and tells how far it is.
 */
import { RequestError, elements, objectPath, s3, s3Document, send, value } from '../../client.js';
import { encodePath, sha256 } from '../../sigv4.js';
import { listVersions, pages } from './listing.js';

/** @typedef {import('./listing.js').Entry} Entry */

/**
 * A running change.
 * @typedef {object} Progress
 * @property {AbortSignal} signal
 * @property {(count: number) => void} add counts finished objects
 * @property {(key: string, error: any) => void} fail
 */

/** @param {string} text */
export const escape = text => text.replace(/[&<>"'\x00-\x1f]/g, char => `&#${char.charCodeAt(0)};`);

/** S3 wants it for some documents. @param {string} body */
const checksumOf = body => ({ 'x-amz-checksum-sha256': btoa(String.fromCharCode(...sha256(body))) });

/** Sets a document of an object, such as `tagging`. @param {string} bucket @param {string} key @param {string} name @param {string} body @param {Record<string, string>} [headers] */
export const putDocument = (bucket, key, name, body, headers) => s3('PUT', bucket, key, { query: { [name]: '' }, headers: { ...checksumOf(body), ...headers }, body });

/**
 * Deletes up to 1,000 objects or versions.
 * @param {string} bucket
 * @param {Entry[]} entries
 * @param {Progress} progress
 */
async function deletePage(bucket, entries, progress) {
  if (entries.length === 0) return;
  const objects = entries.map(({ key, version }) => `<Object><Key>${escape(key)}</Key>${version ? `<VersionId>${version}</VersionId>` : ''}</Object>`);
  const body = `<Delete xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Quiet>true</Quiet>${objects.join('')}</Delete>`;
  const document = await s3Document('POST', bucket, '', { query: { delete: '' }, headers: checksumOf(body), body, signal: progress.signal });
  const errors = elements(document, 'Error');
  errors.forEach(error => progress.fail(value(error, 'Key'), new RequestError(value(error, 'Code'), value(error, 'Message'), 200)));
  progress.add(entries.length - errors.length);
}

/**
 * Pages of the versions of some files and folders.
 * @param {string} bucket @param {Entry[]} entries @param {AbortSignal} signal @param {boolean} isLatest
 */
async function* versionsOf(bucket, entries, signal, isLatest) {
  for (const { key, isFolder } of entries) {
    const all = pages(options => listVersions(bucket, key, { ...options, isDeep: true, isLatest }), signal);
    for await (const page of all) {
      yield page.filter(version => isFolder || version.key === key);
      // Other files can begin with the name of this one. They come after it.
      if (!isFolder && page.some(version => version.key !== key)) break;
    }
  }
}

/** Deletes files with all their versions. @param {string} bucket @param {Entry[]} entries @param {Progress} progress */
export async function removeVersions(bucket, entries, progress) {
  for await (const page of versionsOf(bucket, entries, progress.signal, false)) await deletePage(bucket, page, progress);
}

/** Restores deleted files: without the marker that says so, the version before it is the latest again. @param {string} bucket @param {Entry[]} entries @param {Progress} progress */
export async function restore(bucket, entries, progress) {
  for await (const page of versionsOf(bucket, entries, progress.signal, true)) {
    await deletePage(bucket, page.filter(version => version.isDeleted), progress);
  }
}

/** Makes a copy of an older version the latest one. @param {string} bucket @param {Entry} version */
export const restoreVersion = (bucket, { key, version }) =>
  s3('PUT', bucket, key, { headers: { 'x-amz-copy-source': `${bucket}/${encodePath(key)}?versionId=${version}` } });

/** Deletes one version for good. @param {string} bucket @param {Entry} version */
export const deleteVersion = (bucket, version) => deletePage(bucket, [version], alone());

/** Progress of one object, whose error is thrown. @returns {Progress} */
const alone = () => ({
  signal: new AbortController().signal,
  add: () => {},
  fail: (_, error) => {
    throw error;
  },
});

/** Creates an empty folder. @param {string} bucket @param {string} prefix with a slash at its end */
export const createFolder = (bucket, prefix) => s3('PUT', bucket, prefix, { headers: { 'if-none-match': '*' } });

/** @param {string} name @param {boolean} isVersioned whether the bucket keeps older versions of files */
export async function createBucket(name, isVersioned) {
  await send('PUT', objectPath(name, ''));
  const body = '<VersioningConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Status>Enabled</Status></VersioningConfiguration>';
  if (isVersioned) await s3('PUT', name, '', { query: { versioning: '' }, body });
}
