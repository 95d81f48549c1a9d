/**
 * Uploads of this tab. Small files are sent at once, large ones in parts, always four requests at the same time.
 *
 * - Nothing is replaced unless the person says so: files that exist are collected in `existing`.
 * - Every request has a checksum that the server verifies.
 * - An upload in parts survives everything but the loss of its file: `records.js` remembers it, and parts that the server already has are
 *   compared with the file instead of sent again.
 */
import { objectPath, s3, upload } from '../client.js';
import { onSession, session, setSession } from '../session.js';
import { checksum } from './checksum.js';
import { combine, toBase64 } from './crc32.js';
import { abort, complete, create, listParts, partSizeOf, PART_BYTES } from './multipart.js';
import { Meter } from './meter.js';
import { persist } from './persist.js';
import { forget, interrupted, isFileOf, remember, touch } from './records.js';

/** Browsers open six connections to a server. Two are left for the page. */
const PARALLEL = 4;

/** The list of files and the panel are told about progress in these intervals, in milliseconds. */
const [LIST_INTERVAL, PANEL_INTERVAL, RECORD_INTERVAL] = [1500, 250, 20_000];

/**
 * @typedef {object} Task a file to upload
 * @property {string} bucket
 * @property {string} key
 * @property {Blob} file
 * @property {boolean} replaces
 * @property {any} [error] why it has failed
 */

/**
 * @typedef {object} OpenUpload an upload in parts
 * @property {Task} task
 * @property {string} id
 * @property {number} partSize
 * @property {Map<number, import('./multipart.js').Part>} stored parts from before
 * @property {import('./multipart.js').Part[]} parts
 * @property {number[]} crcs
 * @property {number} next number of the next part
 * @property {number} left parts that are not finished
 */

/** @typedef {import('./persist.js').Status} Status */

const state = {
  owner: '',
  status: /** @type {Status} */ ('running'),
  /** @type {Task[]} */ waiting: [],
  /** Place of the next file in `waiting`. */
  position: 0,
  /** @type {OpenUpload[]} */ open: [],
  running: 0,
  /** @type {Task[]} */ failed: [],
  /** @type {Task[]} */ existing: [],
  meter: new Meter(),
  abort: new AbortController(),
};

/** Uploads as the panel shows them. @type {Readonly<typeof state>} */
export const uploads = state;

export const isActive = () => state.running > 0 || state.open.length > 0 || state.position < state.waiting.length;

/** @type {Set<() => void>} */
const changeListeners = new Set();
/** @type {Set<(bucket: string, key: string) => void>} */
const uploadListeners = new Set();

/** @template T @param {Set<T>} listeners @param {T} listener @returns {() => void} ends this */
function subscribe(listeners, listener) {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** Calls `listener` while uploads make progress. @param {() => void} listener */
export const onChange = listener => subscribe(changeListeners, listener);

/** Calls `listener` with new files: with one of each folder, some time after it was uploaded. @param {(bucket: string, key: string) => void} listener */
export const onUploaded = listener => subscribe(uploadListeners, listener);

/** Runs `action` once after some time, however often it is asked for. @param {() => void} action @param {number} interval */
function throttle(action, interval) {
  let timer = 0;
  return () => {
    timer ||= setTimeout(() => {
      timer = 0;
      action();
    }, interval);
  };
}

const changed = throttle(() => changeListeners.forEach(listener => listener()), PANEL_INTERVAL);
const touchRecords = throttle(() => touch(state.open.map(({ id }) => id)), RECORD_INTERVAL);

/** One new file of each folder. @type {Map<string, [string, string]>} */
const news = new Map();
const tellNews = throttle(() => {
  const files = [...news.values()];
  news.clear();
  uploadListeners.forEach(listener => files.forEach(file => listener(...file)));
}, LIST_INTERVAL);

/**
 * Uploads files into a folder.
 * @param {string} bucket @param {string} prefix @param {import('./collect.js').Picked[]} files
 */
export function enqueue(bucket, prefix, files) {
  add(files.map(({ path, file }) => ({ bucket, key: prefix + path, file: file ?? new Blob(), replaces: false })));
}

/** @param {Task[]} tasks */
function add(tasks) {
  if (!isActive()) {
    Object.assign(state, { waiting: [], position: 0 });
    state.meter = new Meter();
  }
  state.owner = session()?.arn ?? state.owner;
  for (const task of tasks) state.waiting.push(task);
  state.meter.expect(tasks.length, tasks.reduce((sum, { file }) => sum + file.size, 0));
  start();
}

/** Tries failed uploads again. */
export const retry = () => add(state.failed.splice(0).map(task => ({ ...task, error: undefined })));

/** Uploads the files that exist already, in place of the old ones. */
export const replaceExisting = () => add(state.existing.splice(0).map(task => ({ ...task, replaces: true })));

/** Uploads the files that exist already beside the old ones, with a number in their names. */
export const renameExisting = () => add(state.existing.splice(0).map(task => ({ ...task, key: numbered(task.key) })));

/** `a.txt` becomes `a (2).txt`, and this `a (3).txt`. @param {string} key */
export function numbered(key) {
  const [, start, number, ending] = /** @type {RegExpMatchArray} */ (key.match(/^(.*?[^/])(?: \((\d+)\))?(\.[^./]*)?$/s));
  return `${start} (${Number(number ?? 1) + 1})${ending ?? ''}`;
}

/** Leaves the existing files as they are. */
export function skipExisting() {
  state.existing.splice(0);
  changed();
}

/** Forgets failures, and with them the parts that the server has. */
export function dismiss() {
  state.failed.splice(0);
  changed();
}

/** Stops all uploads. Files that are complete stay. */
export function stop() {
  state.open.forEach(({ task, id }) => discard({ id, bucket: task.bucket, key: task.key }));
  reset();
}

function reset() {
  state.abort.abort(new Error('The upload was stopped.'));
  state.abort = new AbortController();
  Object.assign(state, { waiting: [], position: 0, open: [], failed: [], existing: [], status: 'running' });
  state.meter = new Meter();
  changed();
}

/** Deletes the parts of an upload that nobody will continue. @param {{ id: string, bucket: string, key: string }} record */
export async function discard({ id, bucket, key }) {
  forget(id);
  changed();
  // The server deletes what is left when its lifecycle rules say so.
  await abort(bucket, key, id).catch(() => {});
}

/** Uploads of this person that were interrupted, and that nobody continues. */
export function unfinished() {
  const records = interrupted(session()?.arn ?? '', state.open.map(({ id }) => id));
  const tasks = [...state.waiting.slice(state.position), ...state.failed, ...state.existing];
  return records.filter(record => !tasks.some(({ file }) => file instanceof File && isFileOf(record, file)));
}

/** Continues interrupted uploads with the files that the person has chosen again. Returns the files that belong to none. @param {File[]} files */
export function resume(files) {
  const records = unfinished();
  const tasks = files.flatMap(file => {
    const record = records.find(record => isFileOf(record, file));
    return record ? [{ bucket: record.bucket, key: record.key, file, replaces: false }] : [];
  });
  add(tasks);
  return files.filter(file => !tasks.some(task => task.file === file));
}

/** Starts as many requests as are allowed. */
function start() {
  while (state.running < PARALLEL) {
    const job = nextJob();
    if (!job) break;
    state.running++;
    const { signal } = state.abort;
    job(signal).finally(() => {
      state.running--;
      start();
    });
  }
  changed();
}

/** @returns {((signal: AbortSignal) => Promise<void>) | undefined} */
function nextJob() {
  // Large files are finished first, so that few of them are open.
  const upload = state.open.find(upload => upload.next <= upload.parts.length);
  if (upload) {
    const number = upload.next++;
    return signal => guard(upload.task, signal, () => sendPart(upload, number, signal));
  }
  const task = state.waiting[state.position];
  if (!task) return undefined;
  state.position++;
  return signal => guard(task, signal, () => (task.file.size > PART_BYTES ? begin(task, signal) : sendWhole(task, signal)));
}

/** Runs a step of an upload, and sorts out what has failed. @param {Task} task @param {AbortSignal} signal @param {() => Promise<void>} run */
async function guard(task, signal, run) {
  try {
    await run();
  } catch (error) {
    if (signal.aborted || task.error) return;
    const isThere = /** @type {any} */ (error).code === 'PreconditionFailed';
    state.open = state.open.filter(upload => upload.task !== task);
    state.meter.drop(task, task.file.size);
    if (isThere) state.existing.push(task);
    else state.failed.push(Object.assign(task, { error }));
  }
}

/** @param {Task} task */
function finish(task) {
  state.meter.finish(task, task.file.size);
  const folder = task.key.slice(0, task.key.lastIndexOf('/'));
  news.set(`${task.bucket}/${folder}`, [task.bucket, task.key]);
  tellNews();
}

/** @param {AbortSignal} signal @param {Blob} [file] */
const patience = (signal, file) => ({
  owner: state.owner,
  signal,
  file,
  onStatus: (/** @type {Status} */ status) => {
    const isNew = status !== state.status;
    state.status = status;
    if (isNew && status === 'signedOut' && !session()) setSession(null); // Shows the sign-in.
    changed();
  },
});

/** Whether the server has this very content already, because an answer was lost or the folder was uploaded before. @param {Task} task @param {number} crc */
const isStored = async ({ bucket, key }, crc) => {
  const reply = await s3('HEAD', bucket, key, { headers: { 'x-amz-checksum-mode': 'ENABLED' } }).catch(() => null);
  return reply?.headers.get('x-amz-checksum-crc32') === toBase64(crc);
};

/** @param {File | Blob} file */
const typeOf = file => file.type || 'application/octet-stream';

/** @param {Task} task @param {AbortSignal} signal */
async function sendWhole(task, signal) {
  const { bucket, key, file, replaces } = task;
  const crc = await checksum(file);
  /** @type {Record<string, string>} */
  const headers = { 'content-type': typeOf(file), 'x-amz-checksum-crc32': toBase64(crc), ...(!replaces && { 'if-none-match': '*' }) };
  const onProgress = (/** @type {number} */ bytes) => progress(task, 0, bytes);
  await persist(() => upload(objectPath(bucket, key), { headers, body: file, signal, onProgress }), patience(signal, file)).catch(async error => {
    if (error.code !== 'PreconditionFailed' || !(await isStored(task, crc))) throw error;
  });
  finish(task);
}

/** @param {Task} task @param {number} part @param {number} bytes */
function progress(task, part, bytes) {
  if (task.error) return; // Another part has failed.
  state.meter.move(task, part, bytes);
  if (state.status === 'offline') state.status = 'running';
  changed();
  touchRecords();
}

/** The upload that a task belongs to, if it has begun before. @param {Task} task */
const recordOf = ({ bucket, key, file }) =>
  file instanceof File
    ? interrupted(state.owner, state.open.map(({ id }) => id)).find(record => record.bucket === bucket && record.key === key && isFileOf(record, file))
    : undefined;

/** Begins an upload in parts, or continues an earlier one. @param {Task} task @param {AbortSignal} signal */
async function begin(task, signal) {
  const { bucket, key, file, replaces } = task;
  const options = patience(signal);
  const record = recordOf(task);
  let stored = record && (await persist(() => listParts(bucket, key, record.id), options).catch(() => undefined));
  const partSize = record && stored ? record.partSize : partSizeOf(file.size);
  let id = record?.id ?? '';
  if (!stored) {
    if (record) forget(record.id);
    if (!replaces && (await exists(bucket, key))) throw Object.assign(new Error(), { code: 'PreconditionFailed' });
    id = await persist(() => create(bucket, key, typeOf(file)), options);
    stored = new Map();
  }
  signal.throwIfAborted();
  const { name, lastModified } = /** @type {File} */ (file);
  remember({ id, owner: state.owner, bucket, key, name, size: file.size, modified: lastModified, partSize });
  const count = Math.ceil(file.size / partSize);
  state.open.push({ task, id, partSize, stored, parts: Array(count), crcs: Array(count), next: 1, left: count });
}

/** @param {string} bucket @param {string} key */
const exists = (bucket, key) =>
  s3('HEAD', bucket, key).then(
    () => true,
    () => false,
  );

/** @param {OpenUpload} upload_ @param {number} number @param {AbortSignal} signal */
async function sendPart(upload_, number, signal) {
  const { task, id, partSize, stored, parts, crcs } = upload_;
  const blob = task.file.slice((number - 1) * partSize, number * partSize);
  const crc = await checksum(blob);
  const checksumText = toBase64(crc);
  let part = stored.get(number);
  if (part?.size === blob.size && part.crc === checksumText) {
    state.meter.skip(task, number, blob.size);
  } else {
    const query = { partNumber: String(number), uploadId: id };
    const headers = { 'x-amz-checksum-crc32': checksumText };
    const onProgress = (/** @type {number} */ bytes) => progress(task, number, bytes);
    const path = objectPath(task.bucket, task.key);
    const reply = await persist(() => upload(path, { query, headers, body: blob, signal, onProgress }), patience(signal, blob));
    part = { etag: reply('etag') ?? '', crc: checksumText, size: blob.size };
  }
  parts[number - 1] = part;
  crcs[number - 1] = crc;
  if (--upload_.left === 0) await close(upload_, signal);
}

/** Joins the parts, and compares the checksum of the whole file. @param {OpenUpload} upload @param {AbortSignal} signal */
async function close({ task, id, parts, crcs }, signal) {
  const crc = crcs.reduce((sum, crc, index) => combine(sum, crc, parts[index].size), 0);
  await persist(() => complete(task.bucket, task.key, id, parts, crc, task.replaces), patience(signal)).catch(async error => {
    // The answer to an earlier attempt can be lost.
    if (!['NoSuchUpload', 'PreconditionFailed'].includes(error.code) || !(await isStored(task, crc))) throw error;
  });
  forget(id);
  state.open = state.open.filter(upload => upload.id !== id);
  finish(task);
}

onSession(() => {
  const person = session()?.arn;
  // The files of one person are not sent in the name of another. The same person can continue them later.
  if (person && state.owner && person !== state.owner) reset();
});

addEventListener('beforeunload', event => {
  if (isActive()) event.preventDefault();
});
