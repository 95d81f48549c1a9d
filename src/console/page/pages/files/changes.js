/**
 * Changes of files: delete, move, copy, restore. Folders are changed object by object, so a change can be stopped and tells how far it is.
 * A change never replaces a file unless the person has said so.
 */
import { RequestError, elements, objectPath, s3, s3Document, send, value } from '../../client.js';
import { encodePath, sha256 } from '../../sigv4.js';
import { folderOf, listVersions, objectsOf, pages } from './listing.js';

/** @typedef {import('./listing.js').Entry} Entry */

/** Requests at the same time. Browsers open six connections to a server; others are for the page. */
const PARALLEL = 4;

/**
 * A running change.
 * @typedef {object} Progress
 * @property {AbortSignal} signal
 * @property {(count: number) => void} add counts finished objects
 * @property {(key: string, error: any) => void} fail
 */

/** @param {string} text */
const escape = text => text.replace(/[&<>"'\x00-\x1f]/g, char => `&#${char.charCodeAt(0)};`);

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
  const headers = { 'x-amz-checksum-sha256': btoa(String.fromCharCode(...sha256(body))) };
  const document = await s3Document('POST', bucket, '', { query: { delete: '' }, headers, body, signal: progress.signal });
  const errors = elements(document, 'Error');
  errors.forEach(error => progress.fail(value(error, 'Key'), new RequestError(value(error, 'Code'), value(error, 'Message'), 200)));
  progress.add(entries.length - errors.length);
}

/** Deletes files and whole folders. A versioned bucket keeps them as older versions. @param {string} bucket @param {Entry[]} entries @param {Progress} progress */
export async function remove(bucket, entries, progress) {
  for await (const page of objectsOf(bucket, entries, progress.signal)) {
    await deletePage(bucket, page.map(entry => ({ ...entry, version: undefined })), progress);
  }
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

/**
 * @typedef {object} Destination
 * @property {string} bucket
 * @property {string} prefix folder, with a slash at its end
 * @property {string} [name] new name, for one entry
 */

/** New key of an object that belongs to `entry`. @param {Entry} entry @param {string} key @param {Destination} to */
function newKey(entry, key, { prefix, name }) {
  if (!entry.isFolder) return prefix + (name ?? entry.name);
  const top = name === undefined ? key.slice(folderOf(entry.key).length) : `${name}/${key.slice(entry.key.length)}`;
  return prefix + top;
}

/**
 * Gives an object another key, within its bucket or in another one.
 * @param {string} bucket @param {string} key @param {string} toBucket @param {string} toKey
 * @param {{ isCopy?: boolean, replaces?: boolean, signal?: AbortSignal }} options
 */
async function transfer(bucket, key, toBucket, toKey, { isCopy, replaces, signal }) {
  /** @type {Record<string, string>} */
  const condition = replaces ? {} : { 'if-none-match': '*' };
  if (!isCopy && bucket === toBucket) {
    const headers = { ...condition, 'x-amz-rename-source': encodePath(key) };
    await s3('PUT', bucket, toKey, { query: { renameObject: '' }, headers, signal });
    return;
  }
  await s3('PUT', toBucket, toKey, { headers: { ...condition, 'x-amz-copy-source': `${bucket}/${encodePath(key)}` }, signal });
  if (!isCopy) await deletePage(bucket, [{ isFolder: false, key, name: '', size: 0, modified: '' }], alone(signal));
}

/** Progress of one object, whose error is thrown. @param {AbortSignal} [signal] @returns {Progress} */
const alone = (signal = new AbortController().signal) => ({
  signal,
  add: () => {},
  fail: (_, error) => {
    throw error;
  },
});

/**
 * Moves or copies files and folders.
 * @param {string} bucket
 * @param {Entry[]} entries
 * @param {Destination} to
 * @param {Progress} progress
 * @param {{ isCopy?: boolean, replaces?: boolean }} [options]
 */
export async function move(bucket, entries, to, progress, options = {}) {
  for (const entry of entries) {
    for await (const page of objectsOf(bucket, [entry], progress.signal)) {
      await inParallel(page, async ({ key }) => {
        try {
          await transfer(bucket, key, to.bucket, newKey(entry, key, to), { ...options, signal: progress.signal });
          progress.add(1);
        } catch (error) {
          if (progress.signal.aborted) throw error;
          progress.fail(key, error);
        }
      });
    }
  }
}

/** Calls `run` for all items, a few at a time. @template T @param {T[]} items @param {(item: T) => Promise<void>} run */
async function inParallel(items, run) {
  const queue = items.values();
  const work = async () => {
    for (const item of queue) await run(item);
  };
  await Promise.all(Array.from({ length: PARALLEL }, work));
}

/** Creates an empty folder. @param {string} bucket @param {string} prefix with a slash at its end */
export const createFolder = (bucket, prefix) => s3('PUT', bucket, prefix, { headers: { 'if-none-match': '*' } });

/** @param {string} name @param {boolean} isVersioned whether the bucket keeps older versions of files */
export async function createBucket(name, isVersioned) {
  await send('PUT', objectPath(name, ''));
  const body = '<VersioningConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Status>Enabled</Status></VersioningConfiguration>';
  if (isVersioned) await s3('PUT', name, '', { query: { versioning: '' }, body });
}
