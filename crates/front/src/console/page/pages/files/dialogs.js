/** Dialogs that create, rename, replace and delete files and folders. */
import { html, useEffect, useLayoutEffect, useRef, useState } from '../../vendor/preact.js';
import { size } from '../../format.js';
import { filesChanged, pathText, topOf } from '../../places.js';
import { t } from '../../text.js';
import { Dialog, explained, Field, Form, notify } from '../../ui.js';
import { enqueue } from '../../uploads/queue.js';
import { createFolder, removeVersions } from './changes.js';
import { FileIcon } from './kinds.js';
import { folderOf, objectsOf } from './listing.js';
import { remove, rename, subject } from './operations.js';
import { useWork } from './work.js';

/** @typedef {import('./listing.js').Entry} Entry */
/** @typedef {import('./actions.js').Place} Place */
/** @typedef {{ entries: Entry[], place: Place, close: () => void }} Properties */

/** Names that are written out before they are deleted. */
const NAMED = 10;

/** Counting stops here: by then it is clear that it is a lot. */
const COUNTED_MAX = 100_000;

/** Refuses names that are no single part of a path. @param {string} name */
function checkName(name) {
  if (name.includes('/')) throw new Error(t('files.nameWithSlash'));
  if (name === '.' || name === '..') throw new Error(t('files.nameOfDots'));
}

/** It closes with the key of the new folder. @param {{ bucket: string, folder: string, close: (key?: string) => void }} properties */
export function NewFolder({ bucket, folder, close }) {
  /** @param {Record<string, any>} values */
  const create = async ({ name }) => {
    checkName(name);
    await createFolder(bucket, `${folder}${name}/`);
    close(`${folder}${name}/`);
    filesChanged();
  };
  return html`<${Dialog} title=${t('files.newFolder')} onClose=${close}>
    <${Form} submit=${t('files.create')} onSubmit=${explained(create)} onCancel=${close}>
      <${Field} label=${t('files.name')} name="name" required autocomplete="off" autofocus />
    <//>
  <//>`;
}

/** Title of a dialog about one or several entries. @param {string} name @param {Entry[]} entries */
const titleFor = (name, entries) => t(`files.${name}`, subject(entries));

/** @param {Properties} properties */
export function Renaming({ entries: [entry], place, close }) {
  const form = useRef(/** @type {HTMLElement | null} */ (null));
  // Before the page is painted: a later selection would replace what was typed until then.
  useLayoutEffect(() => {
    // The ending of a file usually stays.
    const input = form.current?.querySelector('input');
    const dot = entry.isFolder ? -1 : entry.name.lastIndexOf('.');
    input?.setSelectionRange(0, dot > 0 ? dot : entry.name.length);
  }, []);
  /** @param {Record<string, any>} values */
  const submit = async ({ name }) => {
    checkName(name);
    if (name !== entry.name) await rename(place.bucket, entry, name);
    close();
  };
  return html`<${Dialog} title=${titleFor('renameTitle', [entry])} onClose=${close}>
    <div ref=${form}><${Form} submit=${t('files.rename')} onSubmit=${explained(submit)} onCancel=${close}>
      <${Field} label=${t('files.newName')} name="name" value=${entry.name} required autocomplete="off" autofocus />
    <//></div>
  <//>`;
}

/** Uploads a file in place of another one, under its name. @param {Properties} properties */
export function Replacement({ entries: [{ key, name }], place, close }) {
  /** @param {Record<string, any>} values */
  const submit = async ({ file }) => {
    enqueue(place.bucket, folderOf(key), [{ path: name, file }], { replaces: true });
    close();
  };
  return html`<${Dialog} title=${t('files.newVersion')} onClose=${close}>
    <${Form} submit=${t('uploads.replace')} onSubmit=${submit} onCancel=${close}>
      <${Field} label=${t('uploads.chooseAgain')} name="file" type="file" required hint=${`${t('files.newVersionHint', { name })} ${t('files.linksStay')}`} />
    <//>
  <//>`;
}

/** Counts what a deletion concerns. @param {string} bucket @param {Entry[]} entries */
function useCount(bucket, entries) {
  const [total, setTotal] = useState({ files: 0, bytes: 0, isComplete: false });
  useEffect(() => {
    const abort = new AbortController();
    const run = async () => {
      const sum = { files: 0, bytes: 0 };
      for await (const page of objectsOf(bucket, entries, abort.signal)) {
        sum.files += page.length;
        sum.bytes += page.reduce((bytes, file) => bytes + file.size, 0);
        setTotal({ ...sum, isComplete: false });
        if (sum.files >= COUNTED_MAX) break;
      }
      setTotal({ ...sum, isComplete: true });
    };
    // Without the permission to list, the deletion itself says what is wrong.
    run().catch(() => setTotal(old => ({ ...old, isComplete: true })));
    return () => abort.abort();
  }, []);
  return total;
}

/** Asks before a deletion that the person cannot simply undo. @param {Properties & { isForGood?: boolean }} properties */
export function Deletion({ entries, place, close, isForGood = false }) {
  const work = useWork();
  const total = useCount(place.bucket, entries);
  const run = async () => {
    if (isForGood) await work.start(progress => removeVersions(place.bucket, entries, progress)).finally(place.reload);
    else await remove(place, entries);
    close();
    if (isForGood) notify(t('files.deleted', subject(entries)));
  };
  const isOfOthers = topOf(place.bucket, entries[0].key).kind === 'shared';
  const amount = { number: total.files, size: size(total.bytes) };
  return html`<${Dialog} title=${titleFor('deleteTitle', entries)} onClose=${close}>
    <${Form} submit=${t(isForGood ? 'files.deleteForGood' : 'files.delete')} isDangerous isDisabled=${!total.isComplete} onSubmit=${explained(run)} onCancel=${close}>
      <ul class="names">
        ${entries.slice(0, NAMED).map(entry => html`<li><${FileIcon} name=${entry.name} isFolder=${entry.isFolder} /><span>${pathText(place.bucket, entry.key)}</span></li>`)}
        ${entries.length > NAMED && html`<li>${t('files.andMore', { number: entries.length - NAMED })}</li>`}
      </ul>
      <p role="status"><b>${t(total.files >= COUNTED_MAX ? 'files.moreThan' : 'files.amount', amount)}</b>${!total.isComplete && ` ${t('files.counting')}`}</p>
      <p>${t(isForGood ? 'files.allVersionsGo' : place.isVersioned ? 'files.canBeRestored' : isOfOthers ? 'files.ownerRestores' : 'files.cannotBeUndone')}</p>
      ${work.view}
    <//>
  <//>`;
}
