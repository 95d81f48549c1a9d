/** The trash of the own files, and of the team folders that the person may change. */
import { html, useMemo } from '../vendor/preact.js';
import { size } from '../format.js';
import { filesChanged, folderText, placesWithTrash, useFileChanges } from '../places.js';
import { encodePath } from '../sigv4.js';
import { t } from '../text.js';
import { Dialog, Empty, explained, Form, Icon, Menu, openDialog, openMenu, Page, ShortTime, Trouble, useLoad } from '../ui.js';
import { fileCall, portions, toEntry } from './files/calls.js';
import { folderOf, nameOf } from './files/listing.js';
import { report, restoreDeleted, subject } from './files/operations.js';
import { Rows } from './files/rows.js';
import { checkCell, checkHead, SelectionBar, useSelection } from './files/selection.js';
import { Thumbnail } from './files/thumbnail.js';

/** @typedef {import('./files/listing.js').Entry} Entry */

/** Deletes entries for good, or without any the whole trash. @param {{ bucket: string, entries?: Entry[], close: () => void }} properties */
function Purge({ bucket, entries, close }) {
  const purge = async () => {
    for (const keys of portions(entries?.map(entry => entry.key) ?? [''])) await fileCall('purge', { bucket, keys }).finally(filesChanged);
    close();
  };
  return html`<${Dialog} title=${entries ? t('trash.purgeTitle', subject(entries)) : t('trash.emptyTitle')} onClose=${close}>
    <${Form} submit=${t(entries ? 'trash.purge' : 'trash.empty')} isDangerous onSubmit=${explained(purge, { AccessDenied: 'trash.denied' })} onCancel=${close}>
      <p>${t(entries ? 'files.cannotBeUndone' : 'trash.emptyText')}</p>
    <//>
  <//>`;
}

/** @param {string} bucket @param {Entry[]} [entries] */
const purge = (bucket, entries) => openDialog(close => html`<${Purge} ...${{ bucket, entries, close }} />`);

/** @param {string} bucket @param {Entry[]} entries @returns {import('../ui.js').MenuItem[]} */
const actions = (bucket, entries) => [
  { title: t('files.restore'), icon: 'restore', run: () => restoreDeleted(bucket, entries).catch(report) },
  { title: t('trash.purge'), icon: 'trash', isDangerous: true, run: () => purge(bucket, entries) },
];

/** @param {string} bucket @param {string} folder */
const addressOf = (bucket, folder) => `#/deleted/${bucket}/${encodePath(folder)}`;

/** Names and addresses of the pages above a deleted folder. @param {string} bucket @param {string} folder */
const pathTo = (bucket, folder) =>
  ['', ...Array.from(folder.matchAll(/\//g), ({ index }) => folder.slice(0, index + 1))].slice(0, -1).map(above => [above ? nameOf(above) : t('places.deleted'), addressOf(bucket, above)]);

/** @param {{ path: string[] }} properties */
export default function Deleted({ path: [wanted, ...names] }) {
  const folder = names.join('/');
  const choices = placesWithTrash();
  const [bucket] = choices.find(([bucket]) => bucket === wanted) ?? choices[0] ?? [];
  return bucket ? html`<${Trash} key=${`${bucket}/${folder}`} ...${{ bucket, folder, choices }} />` : html`<${Page} title=${t('places.deleted')} /><${Empty} icon="trash" title=${t('trash.none')} />`;
}

/** @param {{ bucket: string, folder: string, choices: [string, string][] }} properties */
function Trash({ bucket, folder, choices }) {
  const { data, error, reload } = useLoad(signal => fileCall('trash', { bucket, key: folder }, signal), []);
  useFileChanges(reload);
  /** @type {Entry[]} */
  const entries = useMemo(() => data?.entries.map((/** @type {any} */ entry) => ({ ...toEntry({ ...entry, bucket, date: entry.deleted }), since: entry.since })) ?? [], [data]);
  const selection = useSelection(entries, []);
  const head = html`${checkHead(selection)}<th>${t('files.name')}</th><th class="size">${t('files.size')}</th><th class="modified">${t('trash.deleted')}</th>
    <th class="actions"><span class="hidden">${t('files.actions')}</span></th>`;
  /** @param {Entry} entry */
  const label = entry => html`<${Thumbnail} entry=${entry} /><span>${entry.name || '/'}</span>`;
  /** @param {Entry} entry */
  const row = entry => html`${checkCell(selection, entry)}
    <td class="name-cell">
      ${entry.isFolder
        ? html`<a class="name" href=${addressOf(bucket, entry.key)} title=${entry.name}>${label(entry)}</a>`
        : html`<div class="name still" title=${entry.name}>${label(entry)}</div>`}
      <small class="note">${folderText(bucket, folderOf(entry.key))}<span class="on-phone"> · <${ShortTime} date=${entry.modified} /></span></small>
    </td>
    <td class="size">${size(entry.size)}</td>
    <td class="modified"><${ShortTime} date=${entry.modified} /></td>
    <td class="actions"><${Menu} label=${t('files.actionsFor', entry)} items=${() => actions(bucket, [entry])} /></td>`;
  /** @param {Entry} entry */
  const attributes = entry => ({
    onContextMenu: (/** @type {MouseEvent} */ event) => openMenu(event, t('files.actions'), actions(bucket, selection.has(entry) ? selection.chosen : [entry])),
  });
  return html`<${Page} title=${nameOf(folder) || t('places.deleted')} path=${folder && pathTo(bucket, folder)}>
      ${choices.length > 1 && html`<select aria-label=${t('trash.place')} onChange=${(/** @type {any} */ event) => (location.hash = `#/deleted/${event.target.value}`)}>
        ${choices.map(([value, name]) => html`<option value=${value} selected=${value === bucket}>${name}</option>`)}
      </select>`}
      ${!folder && html`<button disabled=${entries.length === 0 && !data?.size && !data?.full} onClick=${() => purge(bucket)}><${Icon} name="trash" />${t('trash.empty')}</button>`}
    <//>
    ${selection.chosen.length > 0
      ? html`<${SelectionBar} selection=${selection} items=${actions(bucket, selection.chosen)} />`
      : html`<div class="tools muted">${data?.days > 0 && t('trash.hint', { days: data.days })}</div>`}
    <${Trouble} error=${error} />
    ${data?.full && !folder && html`<p class="problem" role="status">${t('trash.overLimit', { size: size(data.size), limit: size(data.limit) })}</p>`}
    ${!data && !error && html`<p class="loading">${t('common.loading')}</p>`}
    ${data?.total > entries.length && html`<p class="status">${t('trash.newest', { shown: entries.length, number: data.total })}</p>`}
    ${data && entries.length === 0 && html`<${Empty} icon="trash" title=${folder ? t('preview.noFiles') : data.size > 0 ? t('trash.onlyVersions', { size: size(data.size) }) : t('trash.none')} />`}
    ${entries.length > 0 && html`<div class="with-notes">
      <${Rows} label=${t('places.deleted')} items=${entries} id=${(/** @type {Entry} */ entry) => entry.key} isSelected=${selection.has} ...${{ head, row, attributes }} />
    </div>`}`;
}
