/** Moves, copies, deletes and restores a selection. Nothing is replaced but the files that the person has seen named, and agreed to. */
import { html } from '../../vendor/preact.js';
import { s3 } from '../../client.js';
import { folderText } from '../../places.js';
import { t } from '../../text.js';
import { Dialog, explain, notify, openDialog } from '../../ui.js';
import { portions } from './calls.js';
import { FileIcon } from './kinds.js';
import { folderOf, nameOf } from './listing.js';
import { allDone, startTask } from './tasks.js';

/** @typedef {import('./listing.js').Entry} Entry */
/** @typedef {{ bucket: string, folder: string }} Target */

/** @param {Entry[]} entries */
const keysOf = entries => portions(entries.map(entry => entry.key));

/** Values for a text about one or several entries. @param {Entry[]} entries */
export const subject = entries => ({ name: entries.length === 1 && entries[0].name, number: entries.length });

/** @param {any} error */
export const report = error => notify(explain(error));

/** @param {{ names: string[], to: Target, close: (choice?: 'both' | 'replace') => void }} properties */
function TakenNames({ names, to, close }) {
  const hasFolders = names.some(name => name.endsWith('/'));
  return html`<${Dialog} title=${t('files.takenTitle', { number: names.length })} onClose=${close}>
    <div class="stack">
      <p>${t('files.takenIn', { path: folderText(to.bucket, to.folder) })}</p>
      <ul class="names" tabindex="0" aria-label=${t('files.takenTitle', { number: names.length })}>
        ${names.map(name => html`<li><${FileIcon} name=${name} isFolder=${name.endsWith('/')} /><span>${name.replace(/\/$/, '')}</span></li>`)}
      </ul>
      <p class="muted">${t('files.keepBothHint')} ${t(hasFolders ? 'files.foldersStay' : 'files.linksStay')}</p>
      <footer>
        <button onClick=${() => close()}>${t('common.cancel')}</button>
        ${!hasFolders && html`<button class="danger" onClick=${() => close('replace')}>${t('files.replace', { number: names.length })}</button>`}
        <button class="primary" autofocus onClick=${() => close('both')}>${t('files.keepBoth')}</button>
      </footer>
    </div>
  <//>`;
}

/**
 * Starts a task, and asks if names are taken. An answer holds only for these names in this folder.
 * @param {'move' | 'copy'} kind @param {{ bucket: string, keys: string[], to: Target, keep_both?: boolean, replace?: string[] }} body
 * @returns {Promise<Awaited<ReturnType<typeof startTask>> | null>} `null` if the person has cancelled
 */
async function startAsking(kind, body) {
  try {
    return await startTask(kind, body);
  } catch (/** @type {any} */ error) {
    if (error.code !== 'NameTaken' || body.keep_both) throw error;
    const choice = await openDialog(close => html`<${TakenNames} names=${error.names} to=${body.to} close=${close} />`);
    if (!choice) return null;
    return startAsking(kind, choice === 'both' ? { ...body, keep_both: true } : { ...body, replace: [...(body.replace ?? []), ...error.names] });
  }
}

/**
 * Moves or copies entries into a folder. Returns `false` if the person has cancelled.
 * @param {'move' | 'copy'} kind @param {string} bucket @param {Entry[]} entries @param {Target} to
 */
export async function transfer(kind, bucket, entries, to) {
  const inside = entries.find(entry => entry.isFolder && bucket === to.bucket && to.folder.startsWith(entry.key));
  if (inside) throw new Error(t('files.intoItself', { name: inside.name }));
  const isThere = (/** @type {Entry} */ entry) => bucket === to.bucket && folderOf(entry.key) === to.folder;
  const wanted = kind === 'move' ? entries.filter(entry => !isThere(entry)) : entries;
  if (wanted.length === 0) throw new Error(t('files.sameFolder'));
  const started = [];
  for (const keys of keysOf(wanted)) {
    const task = await startAsking(kind, { bucket, keys, to, keep_both: wanted.every(isThere) });
    if (!task) return false;
    started.push(task);
  }
  void allDone(started).then(isDone => isDone && notify(t(kind === 'copy' ? 'files.copied' : 'files.moved', { path: folderText(to.bucket, to.folder) })));
  return true;
}

/** @param {string} bucket @param {Entry} entry @param {string} name */
export const rename = (bucket, { key }, name) => startTask('move', { bucket, keys: [key], to: { bucket, folder: folderOf(key) }, name });

/** Deletes entries. Where there is a trash, the message about it offers to undo this. @param {import('./actions.js').Place} place @param {Entry[]} entries */
export async function remove({ bucket, hasTrash }, entries) {
  const lists = keysOf(entries);
  /** @type {Awaited<ReturnType<typeof startTask>>[]} */
  const started = [];
  for (const keys of lists) started.push(await startTask('delete', { bucket, keys }));
  const undo = () => restoreLists(bucket, lists, started.map(task => task.started)).catch(report);
  const tell = () => (hasTrash ? notify(t('files.inTrash', subject(entries)), { title: t('files.undo'), run: undo }) : notify(t('files.deleted', subject(entries))));
  void allDone(started).then(isDone => isDone && tell());
}

/** Brings entries back from the trash. A folder returns as it was at its deletion. @param {string} bucket @param {Entry[]} entries */
export function restoreDeleted(bucket, entries) {
  const partial = entries.filter(entry => entry.since);
  const lists = [...partial.map(entry => [entry.key]), ...keysOf(entries.filter(entry => !entry.since))];
  return restoreLists(bucket, lists, partial.map(entry => entry.since), t(partial.length > 0 ? 'files.restoredLast' : 'files.restored'));
}

/**
 * @param {string} bucket @param {string[][]} lists
 * @param {(string | undefined)[]} times for each list: what was deleted earlier stays in the trash
 * @param {string} success the message at the end
 */
async function restoreLists(bucket, lists, times, success = t('files.restored')) {
  const started = [];
  /** @type {string[]} */
  const taken = [];
  for (const [index, keys] of lists.entries()) {
    const start = (/** @type {string[]} */ keys) => startTask('restore', { bucket, keys, since: times[index] });
    try {
      started.push(await start(keys));
    } catch (/** @type {any} */ error) {
      // A deleted file cannot return while a new one has its name.
      const found = error.code === 'NoSuchKey' ? await existing(bucket, keys) : [];
      if (found.length === 0) throw error;
      taken.push(...found);
      if (found.length < keys.length) started.push(await start(keys.filter(key => !found.includes(key))));
    }
  }
  if (taken.length > 0) notify(t('files.superseded', { name: nameOf(taken[0]), number: taken.length }));
  else void allDone(started).then(isDone => isDone && notify(success));
}

/** The keys under which there is a file now. @param {string} bucket @param {string[]} keys */
async function existing(bucket, keys) {
  const found = await Promise.all(keys.map(key => (key.endsWith('/') ? [] : s3('HEAD', bucket, key).then(() => [key], () => []))));
  return found.flat();
}
