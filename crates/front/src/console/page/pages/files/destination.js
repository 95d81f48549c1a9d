/** The dialog that chooses a folder for moved or copied files. */
import { html, useState } from '../../vendor/preact.js';
import { folderText, isFolderKey, loadPlaces, places, titleOf, topOf } from '../../places.js';
import { t } from '../../text.js';
import { Dialog, explained, Field, Form, Icon, openDialog, Trouble, useLoad } from '../../ui.js';
import { listFolder } from './calls.js';
import { NewFolder } from './dialogs.js';
import { FileIcon } from './kinds.js';
import { folderOf, listBuckets } from './listing.js';
import { subject, transfer } from './operations.js';

/** Folders that are offered. People who know buckets can type the others. */
const OFFERED_MAX = 5000;

/** Bucket and key of a path such as `bucket/folder/`. @param {string} path */
function split(path) {
  const [bucket] = path.split('/', 1);
  return { bucket, key: path.slice(bucket.length + 1) };
}

/** Paths of the places that the person may change. @param {AbortSignal} signal */
async function tops(signal) {
  const { home, teams, shared, buckets, lists_buckets } = await loadPlaces();
  const listed = lists_buckets ? (await listBuckets(signal)).buckets.map(bucket => bucket.name) : [];
  const own = [...(home ? [home] : []), ...teams.filter(team => team.access === 'change')].map(({ bucket }) => `${bucket}/`);
  const given = shared.filter(share => share.access === 'change' && isFolderKey(share.key)).map(share => `${share.bucket}/${share.key}`);
  return [...new Set([...own, ...given, ...[...buckets, ...listed].map(bucket => `${bucket}/`)])];
}

/** Paths of the folders in a folder, or of the places. @param {string} path @param {AbortSignal} signal */
async function foldersIn(path, signal) {
  if (!path) return tops(signal);
  const { bucket, key } = split(path);
  const folders = [];
  for (let after; folders.length < OFFERED_MAX; ) {
    const { entries, next } = await listFolder(bucket, key, { by: 'name', isDescending: false }, after, signal);
    folders.push(...entries.filter(entry => entry.isFolder).map(entry => `${bucket}/${entry.key}`));
    if (!next || !entries.at(-1)?.isFolder) break;
    after = next;
  }
  return folders;
}

/** @param {import('./dialogs.js').Properties & { kind: 'move' | 'copy' }} properties */
export function Destination({ entries, place, close, kind }) {
  const [path, setPath] = useState(isFolderKey(topOf(place.bucket, entries[0].key).key) && place.mayChange ? `${place.bucket}/${place.prefix}` : '');
  // While somebody types a name, the folders that begin with it are listed.
  const folder = path.slice(0, path.lastIndexOf('/') + 1);
  const { bucket, key } = split(folder);
  const { data, error, isLoading } = useLoad(async signal => ({ folder, paths: await foldersIn(folder, signal) }), [folder]);
  const offered = data?.folder === folder ? data.paths.filter(name => name.startsWith(path)) : [];
  const above = key === topOf(bucket, key).key ? '' : `${bucket}/${folderOf(key)}`;

  const run = async () => {
    const typed = split(path.endsWith('/') ? path : `${path}/`);
    if (await transfer(kind, place.bucket, entries, { bucket: typed.bucket, folder: typed.key })) close();
  };
  const create = async () => {
    const created = await openDialog(close => html`<${NewFolder} bucket=${bucket} folder=${key} close=${close} />`);
    if (created) setPath(`${bucket}/${created}`);
  };
  return html`<${Dialog} title=${t(`files.${kind}Title`, subject(entries))} onClose=${close}>
    <${Form} submit=${t(`files.${kind}Here`)} isDisabled=${!folder} onSubmit=${explained(run)} onCancel=${close}>
      ${places().lists_buckets && html`<${Field} label=${t('files.folder')} value=${path} autocomplete="off" spellcheck=${false}
        onInput=${(/** @type {any} */ event) => setPath(event.target.value)} />`}
      <div class="row">
        <button type="button" aria-label=${t('files.upwards')} title=${t('files.upwards')} disabled=${!folder} onClick=${() => setPath(above)}><${Icon} name="up" /></button>
        <b class="grow target" role="status">${folder ? folderText(bucket, key) : t('files.choosePlace')}</b>
        ${folder && html`<button type="button" class="plain" onClick=${create}><${Icon} name="plus" />${t('files.newFolder')}</button>`}
      </div>
      <ul class="list folders" aria-label=${t('files.folders')}>
        ${offered.map(name => html`<li key=${name}><button type="button" class="plain" onClick=${() => setPath(name)}>
          <${FileIcon} name="" isFolder />${titleOf(split(name).bucket, split(name).key)}
        </button></li>`)}
        ${offered.length === 0 && html`<li class="muted none">${t(isLoading ? 'common.loading' : 'files.noFolders')}</li>`}
      </ul>
      <${Trouble} error=${error?.code !== 'NoSuchKey' && error} />
    <//>
  <//>`;
}
