/** Dialogs that change files and folders. Each one does its work itself, and shows how far it is. */
import { html, useEffect, useLayoutEffect, useRef, useState } from '../../vendor/preact.js';
import { size } from '../../format.js';
import { t } from '../../text.js';
import { Dialog, Field, Form, Icon, notify, Problem, useLoad } from '../../ui.js';
import { createFolder, move, remove, removeVersions } from './changes.js';
import { folderOf, listBuckets, listPage, objectsOf } from './listing.js';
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

/**
 * Waits for a change of one file or folder. "Precondition failed" means that it would have replaced something.
 * @param {Promise<any>} change
 */
const withoutReplacing = change =>
  change.catch(error => {
    throw error.code === 'PreconditionFailed' ? new Error(t('files.exists')) : error;
  });

/** @param {{ place: Place, close: () => void }} properties */
export function NewFolder({ place, close }) {
  /** @param {Record<string, any>} values */
  const create = async ({ name }) => {
    checkName(name);
    await withoutReplacing(createFolder(place.bucket, `${place.prefix}${name}/`));
    close();
    place.reload();
  };
  return html`<${Dialog} title=${t('files.newFolder')} onClose=${close}>
    <${Form} submit=${t('files.create')} onSubmit=${create} onCancel=${close}>
      <${Field} label=${t('files.name')} name="name" required autocomplete="off" />
    <//>
  <//>`;
}

/** Title of a dialog about one or several entries. @param {string} name @param {Entry[]} entries */
const titleFor = (name, entries) => t(`files.${name}`, { name: entries.length === 1 && entries[0].name, number: entries.length });

/** @param {Properties} properties */
export function Renaming({ entries: [entry], place, close }) {
  const work = useWork();
  const form = useRef(/** @type {HTMLElement | null} */ (null));
  // Before the page is painted: a later selection would replace what was typed until then.
  useLayoutEffect(() => {
    // The ending of a file usually stays.
    const input = form.current?.querySelector('input');
    const dot = entry.isFolder ? -1 : entry.name.lastIndexOf('.');
    input?.setSelectionRange(0, dot > 0 ? dot : entry.name.length);
  }, []);
  /** @param {Record<string, any>} values */
  const rename = async ({ name }) => {
    checkName(name);
    const to = { bucket: place.bucket, prefix: folderOf(entry.key), name };
    if (name !== entry.name) await work.start(progress => move(place.bucket, [entry], to, progress)).finally(place.reload);
    close();
  };
  return html`<${Dialog} title=${titleFor('renameTitle', [entry])} onClose=${close}>
    <div ref=${form}><${Form} submit=${t('files.rename')} onSubmit=${rename} onCancel=${close}>
      <${Field} label=${t('files.newName')} name="name" value=${entry.name} required autocomplete="off" autofocus />
      ${work.view}
    <//></div>
  <//>`;
}

/** Folders below a folder, or the buckets. @param {string} path `bucket/folder/` @param {AbortSignal} signal */
async function foldersIn(path, signal) {
  if (!path) return (await listBuckets(signal)).map(bucket => `${bucket.name}/`);
  const [bucket] = path.split('/', 1);
  const { entries } = await listPage(bucket, path.slice(bucket.length + 1), { signal });
  return entries.filter(entry => entry.isFolder).map(entry => `${bucket}/${entry.key}`);
}

/** Chooses a folder for moved or copied files. @param {Properties & { isCopy?: boolean }} properties */
export function Destination({ entries, place, close, isCopy = false }) {
  const work = useWork();
  const [path, setPath] = useState(`${place.bucket}/${place.prefix}`);
  // While somebody types a name, the folders that begin with it are listed.
  const folder = path.slice(0, path.lastIndexOf('/') + 1);
  const { data: folders, error } = useLoad(signal => foldersIn(path.includes('/') ? path : '', signal), [path]);
  const existing = work.failures.filter(({ error }) => error.code === 'PreconditionFailed').length;

  /** @param {boolean} replaces */
  const run = async replaces => {
    const bucket = folder.split('/', 1)[0];
    if (!bucket) throw new Error(t('files.chooseBucket'));
    const prefix = path.endsWith('/') ? path.slice(bucket.length + 1) : `${path.slice(bucket.length + 1)}/`;
    const inside = entries.find(entry => entry.isFolder && bucket === place.bucket && prefix.startsWith(entry.key));
    if (inside) throw new Error(t('files.intoItself', { name: inside.name }));
    const isSame = bucket === place.bucket && prefix === folderOf(entries[0].key);
    if (isSame && !isCopy) throw new Error(t('files.sameFolder'));
    const name = isSame && entries.length === 1 ? copyName(entries[0]) : undefined;
    await work.start(progress => move(place.bucket, entries, { bucket, prefix, name }, progress, { isCopy, replaces })).finally(place.reload);
    close();
    notify(t(isCopy ? 'files.copied' : 'files.moved', { path: `${bucket}/${prefix}` }));
  };
  return html`<${Dialog} title=${titleFor(isCopy ? 'copyTitle' : 'moveTitle', entries)} onClose=${close}>
    <${Form} submit=${existing ? t('files.replace', { number: existing }) : t(isCopy ? 'files.copyHere' : 'files.moveHere')}
        isDangerous=${existing > 0} onSubmit=${() => run(existing > 0)} onCancel=${close}>
      <${Field} label=${t('files.folder')} value=${path} autocomplete="off" spellcheck=${false} onInput=${(/** @type {any} */ event) => setPath(event.target.value)} />
      <ul class="list folders" aria-label=${t('files.folders')}>
        ${folder && html`<li><button type="button" class="plain" onClick=${() => setPath(folderOf(folder))}><${Icon} name="up" />${t('files.upwards')}</button></li>`}
        ${folders?.map(name => html`<li key=${name}><button type="button" class="plain" onClick=${() => setPath(name)}>
          <${Icon} name="folder" />${name.slice(folderOf(name).length, -1)}
        </button></li>`)}
      </ul>
      <${Problem} error=${error} />
      ${work.view}
    <//>
  <//>`;
}

/** `report.txt` becomes `report (2).txt`. @param {Entry} entry */
function copyName({ name, isFolder }) {
  const dot = isFolder ? -1 : name.lastIndexOf('.');
  return dot > 0 ? `${name.slice(0, dot)} (2)${name.slice(dot)}` : `${name} (2)`;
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

/** @param {Properties & { isForGood?: boolean }} properties */
export function Deletion({ entries, place, close, isForGood = false }) {
  const work = useWork();
  const total = useCount(place.bucket, entries);
  const run = async () => {
    const change = isForGood ? removeVersions : remove;
    await work.start(progress => change(place.bucket, entries, progress)).finally(place.reload);
    close();
    notify(t('files.deleted', { number: total.files }));
  };
  const amount = { number: total.files, size: size(total.bytes) };
  return html`<${Dialog} title=${titleFor('deleteTitle', entries)} onClose=${close}>
    <${Form} submit=${t(isForGood ? 'files.deleteForGood' : 'files.delete')} isDangerous isDisabled=${!total.isComplete} onSubmit=${run} onCancel=${close}>
      <ul class="names">
        ${entries.slice(0, NAMED).map(entry => html`<li><${Icon} name=${entry.isFolder ? 'folder' : 'file'} /><span>${place.bucket}/${entry.key}</span></li>`)}
        ${entries.length > NAMED && html`<li>${t('files.andMore', { number: entries.length - NAMED })}</li>`}
      </ul>
      <p role="status"><b>${t(total.files >= COUNTED_MAX ? 'files.moreThan' : 'files.amount', amount)}</b>${!total.isComplete && ` ${t('files.counting')}`}</p>
      <p>${t(isForGood ? 'files.allVersionsGo' : place.isVersioned ? 'files.canBeRestored' : 'files.cannotBeUndone')}</p>
      ${work.view}
    <//>
  <//>`;
}
