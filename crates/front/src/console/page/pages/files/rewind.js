/** A folder of an ordinary bucket as it was at an earlier time. Everybody can look at what versions tell; administrators can restore it. */
import { html, useState } from '../../vendor/preact.js';
import { dateTime, size } from '../../format.js';
import { filesChanged, folderText, isAdministrator } from '../../places.js';
import { loadTexts, t } from '../../text.js';
import { confirm, describe, Dialog, Field, Form, Icon, notify, Problem, Time } from '../../ui.js';
import { admin } from '../administration/api.js';
import { download } from './download.js';
import { useListing } from './entries.js';
import { FileIcon } from './kinds.js';
import { folderOf, listVersions } from './listing.js';

await loadTexts('objects');

/** Pages of keys that are counted before a restore. */
const PREVIEWED_MAX = 20;

const POLL_INTERVAL = 1000;

/** Lists the version that each file had at a time. Those of one file come newest first, and can span pages. @param {string} bucket @param {string} folder @param {string} time @returns {import('./entries.js').Source} */
const sourceAt = (bucket, folder, time) => async (position, signal) => {
  const page = await listVersions(bucket, folder, { next: position?.next, signal });
  let settled = position?.settled;
  const entries = page.entries.filter(({ isFolder, key, modified, isDeleted }) => {
    if (isFolder || key === settled || Date.parse(modified) > Date.parse(time)) return isFolder;
    settled = key;
    return !isDeleted;
  });
  return { entries, next: page.next && { next: page.next, settled } };
};

/** @param {{ bucket: string, folder: string, time: string, go: (folder: string) => void }} properties */
function Earlier({ bucket, folder, time, go }) {
  const { entries, isLoaded, isComplete, error, more } = useListing(sourceAt(bucket, folder, time), `${folder} ${time}`, []);
  /** @param {import('./listing.js').Entry} entry */
  const row = entry => html`<li key=${entry.key}>
    ${entry.isFolder
      ? html`<button class="name" onClick=${() => go(entry.key)}><${FileIcon} name="" isFolder /><span>${entry.name || '/'}</span></button>`
      : html`<${FileIcon} name=${entry.name} /><span class="grow">${entry.name}<br /><small>${size(entry.size)} · <${Time} date=${entry.modified} /></small></span>
          <button class="plain" aria-label=${t('objects.download', entry)} onClick=${() => download(bucket, entry)}><${Icon} name="download" /></button>`}
  </li>`;
  return html`<div class="tools">
      <button class="plain" aria-label=${t('files.upwards')} disabled=${!folder} onClick=${() => go(folderOf(folder))}><${Icon} name="up" /></button>
      <b class="grow target">${folderText(bucket, folder)}</b>
    </div>
    <${Problem} error=${error} />
    ${entries.length > 0 && html`<ul class="list earlier">${entries.map(row)}</ul>`}
    ${isComplete && entries.length === 0 && html`<p class="muted">${t('objects.nothingThen')}</p>`}
    ${isLoaded && !isComplete && !error && html`<p><button onClick=${more}>${t('files.more')}</button></p>`}`;
}

/** What a restore would do. @param {string} bucket @param {{ to: string, prefix: string }} request */
async function preview(bucket, request) {
  const sums = { restored: 0, removed: 0, failed: 0, expiring: 0, damaged: 0, isCut: false };
  for (let pages = 0, after; pages === 0 || (after && pages < PREVIEWED_MAX); pages++) {
    const { counts, expiring, damaged, next } = await admin('POST', `buckets/${bucket}/restore-preview`, { ...request, after });
    for (const name of /** @type {const} */ (['restored', 'removed', 'failed'])) sums[name] += counts[name];
    sums.expiring += expiring;
    sums.damaged += damaged;
    [after, sums.isCut] = [next, Boolean(next)];
  }
  return sums;
}

/** Returns the warnings for a restore or its preview. @param {any} restore */
const warningsOf = restore => [
  restore.damaged && t('objects.restoreDamaged', restore),
  restore.kept && t('objects.restoreKept', restore),
  restore.expiring && t('objects.restoreExpiring', restore),
].filter(Boolean);

/** Says how a restore has ended. @param {any} restore */
async function follow(restore) {
  while (restore.state === 'running') {
    await new Promise(resolve => setTimeout(resolve, POLL_INTERVAL));
    restore = await admin('GET', `restores/${restore.id}`);
  }
  filesChanged();
  notify(t(restore.state === 'done' && restore.counts.failed === 0 && !restore.damaged ? 'files.restored' : 'objects.notRestored'));
  for (const warning of warningsOf(restore)) notify(warning);
}

/** @param {{ place: import('./actions.js').Place, close: () => void }} properties */
export function Rewind({ place: { bucket, prefix, isVersioned }, close }) {
  const [time, setTime] = useState('');
  const [folder, go] = useState(prefix);
  const path = folderText(bucket, folder);
  const restore = async () => {
    const request = { to: time, prefix: folder };
    const sums = await preview(bucket, request);
    const text = [t('objects.restoreText', sums), ...warningsOf(sums)].join(' ');
    if (!(await confirm({ title: t('objects.restoreTitle', { path, time: dateTime(time) }), text, submit: t('files.restore'), isDangerous: true }))) return;
    const started = await admin('POST', `buckets/${bucket}/restores`, request);
    close();
    notify(t('objects.restoring'));
    follow(started).catch(error => notify(describe(error)));
  };
  const choose = (/** @type {any} */ { target }) => setTime(new Date(target.value).toJSON() ?? '');
  return html`<${Dialog} title=${t('files.rewind')} onClose=${close}><div class="stack">
    <${Field} label=${t('objects.time')} type="datetime-local" step="1" max="9999-12-31T00:00" onInput=${choose} hint=${t(isVersioned ? 'objects.timeHint' : 'objects.trashHint')} />
    ${time && isVersioned && html`<div><${Earlier} ...${{ bucket, folder, time, go }} /></div>`}
    ${time && isAdministrator() && html`<${Form} submit=${t('objects.restore')} onSubmit=${restore} />`}
  </div><//>`;
}
