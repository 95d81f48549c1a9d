/**
 * Uploads of this tab. Small files are sent at once, large ones in parts, always four requests at the same time.
 *
 * - Nothing is replaced unless the person says so: files that exist are collected in `existing`.
 * - Every request has a checksum that the server verifies.
 * - An upload in parts survives everything but the loss of its file: `records.js` remembers it, and parts that the server already has are
 *   compared with the file instead of sent again.
 */
import { objectPath, RequestError, s3, upload } from '../client.js';
import { folderOf } from '../pages/files/listing.js';
import { onSession, session, setSession } from '../session.js';
import { checksum } from './checksum.js';
import { combine, toBase64 } from './crc32.js';
import { abort, complete, create, listParts, partSizeOf, PART_BYTES } from './multipart.js';
import { Meter } from './meter.js';
import { pausable, setPaused } from './pause.js';
import { persist } from './persist.js';
import { forget, interrupted, isFileOf, remember, touch } from './records.js';
import { measureRoom, releaseRoom, reserveRoom } from './room.js';

/** Browsers open six connections to a server. Two are left for the page. */
const PARALLEL = 4;

/** The list of files and the panel are told about progress in these intervals, in milliseconds. */
const [LIST_INTERVAL, PANEL_INTERVAL, RECORD_INTERVAL] = [1500, 250, 20_000];

/**
 * @typedef {object} Task a file to upload
 * @property {number} [id] tells the order in which files were chosen
 * @property {string} bucket
 * @property {string} key
 * @property {string} folder that the file was put into. Messages leave it out: it can name folders above a shared one
 * @property {Blob} file
 * @property {boolean} replaces
 * @property {boolean} [keepsBoth] it gets a number if its name is taken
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
  /** Files that have begun, each with what stops it. @type {Map<Task, AbortController>} */ moving: new Map(),
  /** Files that the person has paused one by one. @type {Task[]} */ held: [],
  /** @type {Task[]} */ failed: [],
  /** @type {Task[]} */ existing: [],
  meter: new Meter(),
  abort: new AbortController(),
};

let lastId = 0;

/** Uploads as the panel shows them. @type {Readonly<typeof state>} */
export const uploads = state;

export const isActive = () => state.running > 0 || state.open.length > 0 || state.position < state.waiting.length;

/** @type {Set<() => void>} */
const changeListeners = new Set();
/** @type {Set<() => void>} */
const uploadListeners = new Set();

/** @template T @param {Set<T>} listeners @param {T} listener @returns {() => void} ends this */
function subscribe(listeners, listener) {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** Calls `listener` while uploads make progress. @param {() => void} listener */
export const onChange = listener => subscribe(changeListeners, listener);

/** Calls `listener` some time after files were uploaded. @param {() => void} listener */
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
const tellNews = throttle(() => uploadListeners.forEach(listener => listener()), LIST_INTERVAL);

/**
 * Uploads files into a folder.
 * @param {string} bucket @param {string} prefix @param {import('./collect.js').Picked[]} files
 * @param {{ keepsBoth?: boolean, replaces?: boolean }} [options] `keepsBoth`: files whose names are taken get a number, and nobody is asked
 */
export function enqueue(bucket, prefix, files, { keepsBoth, replaces = false } = {}) {
  if (!isActive()) state.meter = new Meter();
  add(files.map(({ path, file }) => ({ bucket, key: prefix + path, folder: prefix, file: file ?? new Blob(), replaces, keepsBoth })));
}

/** @param {Task[]} tasks */
function add(tasks, isRetry = false) {
  if (!isActive()) Object.assign(state, { waiting: [], position: 0 });
  measureRoom(isRetry);
  state.owner = session()?.arn ?? state.owner;
  for (const task of tasks) state.waiting.push({ ...task, id: task.id ?? ++lastId });
  state.meter.expect(tasks.length, tasks.reduce((sum, { file }) => sum + file.size, 0));
  start();
}

/** Tries failed uploads again. */
export const retry = () => add(state.failed.splice(0).map(task => ({ ...task, error: undefined })), true);

/** Uploads the files that exist already, in place of the old ones. */
export const replaceExisting = () => add(state.existing.splice(0).map(task => ({ ...task, replaces: true })));

/** Uploads the files that exist already beside the old ones, with a number in their names. */
export const renameExisting = () => add(state.existing.splice(0).map(task => ({ ...task, key: numbered(task.key), keepsBoth: true })));

/** `a.txt` becomes `a (2).txt`, and this `a (3).txt`. @param {string} key */
export function numbered(key) {
  const [, start, number, ending] = /** @type {RegExpMatchArray} */ (key.match(/^(.*?[^/])(?: \((\d+)\))?(\.[^./]*)?$/s));
  return `${start} (${Number(number ?? 1) + 1})${ending ?? ''}`;
}

/** Forgets uploads, and with them the parts that the server has. @param {Task[]} tasks */
function giveUp(tasks) {
  tasks.splice(0).filter(({ file }) => file.size > PART_BYTES).map(recordOf).forEach(record => record && discard(record));
  changed();
}

/** Leaves the existing files as they are. */
export const skipExisting = () => giveUp(state.existing);

/** Forgets failures. */
export const dismiss = () => giveUp(state.failed);

/** Interrupts all uploads, or lets them continue. @param {boolean} isPaused */
export function pause(isPaused) {
  setPaused(isPaused);
  changed();
}

/** Takes a file out of the queue, and interrupts its requests. Its parts stay. Returns whether it was there. @param {Task} task */
function withdraw(task) {
  const place = state.waiting.indexOf(task, state.position);
  if (place >= 0) state.waiting.splice(place, 1);
  else if (!state.moving.has(task)) return false;
  state.moving.get(task)?.abort(new Error('The upload was interrupted.'));
  state.moving.delete(task);
  state.open = state.open.filter(upload => upload.task !== task);
  state.meter.drop(task, task.file.size);
  releaseRoom(task);
  changed();
  return true;
}

/** Pauses one file. Others take its turn. @param {Task} task */
export const hold = task => void (withdraw(task) && state.held.push(task));

/** @param {Task} task */
const takeHeld = task => (state.held.includes(task) ? state.held.splice(state.held.indexOf(task), 1) : []);

/** Lets a paused file continue. @param {Task} task */
export const release = task => add(takeHeld(task));

/** Gives up one file. @param {Task} task */
export const cancel = task => giveUp(withdraw(task) ? [task] : takeHeld(task));

/** Stops all uploads. Files that are complete stay. */
export function stop() {
  giveUp(state.held);
  state.open.forEach(({ task, id }) => discard({ id, bucket: task.bucket, key: task.key }));
  reset();
}

function reset() {
  state.abort.abort(new Error('The upload was stopped.'));
  state.abort = new AbortController();
  setPaused(false);
  Object.assign(state, { waiting: [], position: 0, open: [], moving: new Map(), held: [], failed: [], existing: [], status: 'running' });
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
  const tasks = [...state.waiting.slice(state.position), ...state.moving.keys(), ...state.held, ...state.failed, ...state.existing];
  return records.filter(record => !tasks.some(({ file }) => file instanceof File && isFileOf(record, file)));
}

/** Continues interrupted uploads with the files that the person has chosen again. Returns the files that belong to none. @param {File[]} files */
export function resume(files) {
  const records = unfinished();
  const tasks = files.flatMap(file => {
    const record = records.find(record => isFileOf(record, file));
    return record ? [{ bucket: record.bucket, key: record.key, folder: folderOf(record.key), file, replaces: false }] : [];
  });
  if (!isActive()) state.meter = new Meter();
  add(tasks);
  return files.filter(file => !tasks.some(task => task.file === file));
}

/** Starts as many requests as are allowed. */
function start() {
  while (state.running < PARALLEL) {
    const job = nextJob();
    if (!job) break;
    state.running++;
    job().finally(() => {
      state.running--;
      start();
    });
  }
  if (!isActive()) setPaused(false);
  changed();
}

/** @returns {(() => Promise<void>) | undefined} */
function nextJob() {
  // Large files are finished first, so that few of them are open.
  const upload = state.open.find(upload => upload.next <= upload.parts.length);
  if (upload) {
    const number = upload.next++;
    return () => guard(upload.task, signal => sendPart(upload, number, signal));
  }
  const task = state.waiting[state.position];
  if (!task) return undefined;
  state.position++;
  state.moving.set(task, new AbortController());
  return () => guard(task, signal => (task.file.size > PART_BYTES ? begin(task, signal) : sendWhole(task, signal)));
}

/** Runs a step of an upload, and sorts out what has failed. @param {Task} task @param {(signal: AbortSignal) => Promise<void>} run */
async function guard(task, run) {
  const signal = AbortSignal.any([state.abort.signal, /** @type {AbortController} */ (state.moving.get(task)).signal]);
  try {
    await run(signal);
  } catch (error) {
    if (signal.aborted) return;
    const isThere = /** @type {any} */ (error).code === 'PreconditionFailed';
    withdraw(task);
    if (isThere && task.keepsBoth) add([{ ...task, key: numbered(task.key) }]);
    else if (isThere) state.existing.push(task);
    else state.failed.push(Object.assign(task, { error }));
  }
}

/** @param {Task} task */
function finish(task) {
  if (state.moving.delete(task)) state.meter.finish(task, task.file.size);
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

/** Headers of the file that has the name of a task now. @param {Task} task */
const present = ({ bucket, key }) =>
  s3('HEAD', bucket, key, { headers: { 'x-amz-checksum-mode': 'ENABLED' } }).then(
    reply => reply.headers,
    () => null,
  );

/** Whether the server has this very content already, because an answer was lost or the folder was uploaded before. @param {Task} task @param {number} crc */
const isStored = async (task, crc) => task.key.endsWith('/') || (await present(task))?.get('x-amz-checksum-crc32') === toBase64(crc);

/**
 * Decides before the first byte whether a file is sent. It is not if the server has it; it fails if its name is taken or it does not fit.
 * @param {Task} task
 */
async function isNeeded(task) {
  const { file, replaces } = task;
  const fits = await reserveRoom(task, file.size);
  // For a small file, the upload itself finds out whether the name is taken.
  if (fits && (replaces || file.size <= PART_BYTES)) return true;
  const old = await present(task);
  const oldSize = Number(old?.get('content-length') ?? 0);
  if (old && !replaces) {
    const crc = old.get('x-amz-checksum-crc32');
    if (oldSize !== file.size || !crc || crc !== toBase64(await checksum(file))) throw new RequestError('PreconditionFailed', 'The name is taken.', 412);
    releaseRoom(task);
    return false;
  }
  if (fits || (await reserveRoom(task, file.size - oldSize))) return true;
  throw new RequestError('QuotaExceeded', 'The file does not fit.', 400);
}

/** Type and date of a file. The date has the form that rclone uses. @param {File | Blob} file @returns {Record<string, string>} */
const about = file => ({
  'content-type': file.type || 'application/octet-stream',
  ...(file instanceof File && file.lastModified > 0 && { 'x-amz-meta-mtime': String(file.lastModified / 1000) }),
});

/** @param {Task} task @param {AbortSignal} signal */
async function sendWhole(task, signal) {
  const { bucket, key, file, replaces } = task;
  if (!(await isNeeded(task))) return finish(task);
  const crc = await checksum(file);
  /** @type {Record<string, string>} */
  const headers = { ...about(file), 'x-amz-checksum-crc32': toBase64(crc), ...(!replaces && { 'if-none-match': '*' }) };
  const onProgress = (/** @type {number} */ bytes) => progress(task, 0, bytes);
  const send = pausable(signal => upload(objectPath(bucket, key), { headers, body: file, signal, onProgress }), signal);
  await persist(send, patience(signal, file)).catch(async error => {
    if (error.code !== 'PreconditionFailed' || !(await isStored(task, crc))) throw error;
    releaseRoom(task);
  });
  finish(task);
}

/** @param {Task} task @param {number} part @param {number} bytes */
function progress(task, part, bytes) {
  if (!state.moving.has(task)) return; // Another part has failed.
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
  const { bucket, key, file } = task;
  const options = patience(signal);
  const record = recordOf(task);
  let stored = record && (await persist(() => listParts(bucket, key, record.id), options).catch(() => undefined));
  const partSize = record && stored ? record.partSize : partSizeOf(file.size);
  let id = record?.id ?? '';
  if (!stored) {
    if (record) forget(record.id);
    if (!(await isNeeded(task))) return finish(task);
    id = await persist(() => create(bucket, key, about(file)), options);
    stored = new Map();
    if (signal.aborted) void discard({ id, bucket, key });
  }
  signal.throwIfAborted();
  const { name, lastModified } = /** @type {File} */ (file);
  remember({ id, owner: state.owner, bucket, key, name, size: file.size, modified: lastModified, partSize });
  const count = Math.ceil(file.size / partSize);
  state.open.push({ task, id, partSize, stored, parts: Array(count), crcs: Array(count), next: 1, left: count });
}

/** @param {OpenUpload} upload_ @param {number} number @param {AbortSignal} signal */
async function sendPart(upload_, number, signal) {
  const { task, id, partSize, stored, parts, crcs } = upload_;
  const blob = task.file.slice((number - 1) * partSize, number * partSize);
  const crc = await checksum(blob);
  signal.throwIfAborted();
  const checksumText = toBase64(crc);
  let part = stored.get(number);
  if (part?.size === blob.size && part.crc === checksumText) {
    state.meter.skip(task, number, blob.size);
  } else {
    const query = { partNumber: String(number), uploadId: id };
    const headers = { 'x-amz-checksum-crc32': checksumText };
    const onProgress = (/** @type {number} */ bytes) => progress(task, number, bytes);
    const path = objectPath(task.bucket, task.key);
    const send = pausable(signal => upload(path, { query, headers, body: blob, signal, onProgress }), signal);
    const reply = await persist(send, patience(signal, blob));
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
  if (isActive() || state.held.length > 0) event.preventDefault();
});
