/** The list of files and folders: those of a folder, or what was found in many. */
import { html } from '../../vendor/preact.js';
import { size } from '../../format.js';
import { filesChanged, folderText, isFolderKey, topOf } from '../../places.js';
import { t } from '../../text.js';
import { Icon, Lazy, Menu, openMenu, ShortTime } from '../../ui.js';
import { itemsFor, openLoaded } from './actions.js';
import { authorName, Byline, isMe } from './author.js';
import { startDrag } from './drag.js';
import { breakable } from './layout.js';
import { addressOf, folderOf } from './listing.js';
import { Rows } from './rows.js';
import { checkBox, checkCell, checkHead } from './selection.js';
import { Thumbnail } from './thumbnail.js';

/** @typedef {import('./listing.js').Entry} Entry */
/** @typedef {import('./actions.js').Place} Place */
/** @typedef {import('./entries.js').Sort} Sort */
/** @typedef {import('../../ui.js').MenuItem} MenuItem */

export const SORTS = /** @type {Sort['by'][]} */ (['name', 'size', 'modified']);

/** Sorts by something else, or the other way round. @param {Sort} sort @param {Sort['by']} by */
export const turned = (sort, by) => ({ by, isDescending: sort.by === by && !sort.isDescending });

/** @param {Sort} sort @param {Sort['by']} by */
export const sortIcon = (sort, by) => (sort.by !== by ? undefined : sort.isDescending ? 'down' : 'up');

/** The folder of an entry in a list of many places. @param {Entry} entry @returns {Place} */
export function placeOf({ bucket = '', key }) {
  const { mayChange, hasTrash } = topOf(bucket, key);
  return { bucket, prefix: folderOf(key), mayChange, hasTrash, reload: filesChanged };
}

/** Whether the person can open the folder of an entry. What is shared with somebody has none. @param {Entry} entry */
function hasFolder({ bucket = '', key }) {
  const top = topOf(bucket, key);
  return isFolderKey(top.key) && top.key !== key;
}

/** Where something was found. @param {Entry} entry */
export const whereIs = entry => (hasFolder(entry) ? folderText(entry.bucket ?? '', folderOf(entry.key)) : t('places.shared'));

/** How much a search has found. @param {number} shown @param {import('./entries.js').Facts} facts */
export const foundText = (shown, { total = shown, isPartial }) =>
  `${t(total > shown ? 'search.newest' : 'search.found', { shown, number: total })} ${isPartial ? t('search.partial') : ''}`;

/** @param {Entry} entry @returns {MenuItem[]} */
export const folderItem = entry => (hasFolder(entry) ? [{ title: t('files.showFolder'), icon: 'folder', href: addressOf(entry.bucket ?? '', folderOf(entry.key)) }] : []);

/** @param {Sort['by']} by @param {Sort} sort @param {(sort: Sort) => void} setSort */
const sortHead = (by, sort, setSort) => html`<th class=${by === 'name' ? '' : by} aria-sort=${sort.by !== by ? null : sort.isDescending ? 'descending' : 'ascending'}>
  <button class="plain" onClick=${() => setSort(turned(sort, by))}>${t(`files.${by}`)}${sort.by === by && html`<${Icon} name=${sortIcon(sort, by)} />`}</button>
</th>`;

/**
 * @param {object} properties
 * @param {Entry[]} properties.entries
 * @param {Place} [properties.place] without it, each entry has its own
 * @param {import('./selection.js').Selection} [properties.selection]
 * @param {Sort} [properties.sort]
 * @param {(sort: Sort) => void} [properties.setSort]
 * @param {(entry: Entry) => string} [properties.note] a line below the name
 * @param {(entry: Entry) => MenuItem[]} [properties.more] more actions
 * @param {string} [properties.dateTitle] of a list in which the date matters, so phones show it too
 * @param {boolean} [properties.isGrid]
 * @param {() => void} [properties.onEnd]
 */
export function List({ entries, place, selection, sort, setSort, note, more, dateTitle, isGrid, onEnd }) {
  const placeFor = (/** @type {Entry} */ entry) => place ?? placeOf(entry);
  /** @param {Entry} first */
  const open = first => {
    const files = entries.filter(entry => !entry.isFolder && !entry.isDeleted && entry.bucket === first.bucket);
    return openLoaded(import('./preview.js'), 'Preview', { files, first, place: placeFor(first) });
  };
  /** An entry stands for the selection that it is part of. @param {Entry} entry */
  const meant = entry => (selection?.has(entry) ? selection.chosen : [entry]);
  const items = (/** @type {Entry} */ entry) => [...(more?.(entry) ?? []), ...itemsFor([entry], placeFor(entry))];
  /** @param {Entry} entry */
  const attributes = entry => ({
    onContextMenu: (/** @type {MouseEvent} */ event) =>
      meant(entry).length > 1 ? openMenu(event, t('files.actions'), itemsFor(meant(entry), placeFor(entry))) : openMenu(event, t('files.actionsFor', entry), items(entry)),
    ...(place?.mayChange && !entry.isDeleted && { draggable: true, onDragStart: (/** @type {DragEvent} */ event) => startDrag(event, place.bucket, meant(entry)) }),
  });

  // A column with only the reader's own name says nothing.
  const hasAuthors = entries.some(({ author }) => author && !isMe(author));
  const head = html`${selection && checkHead(selection)}
    ${SORTS.map(by => (sort && setSort ? sortHead(by, sort, setSort) : html`<th class=${by === 'name' ? '' : by}>${(by === 'modified' && dateTitle) || t(`files.${by}`)}</th>`))}
    ${hasAuthors && html`<th class="author">${t('authors.column')}</th>`}
    <th class="actions"><span class="hidden">${t('files.actions')}</span></th>`;
  /** @param {Entry} entry */
  const title = entry => {
    const name = html`<${Thumbnail} bucket=${placeFor(entry).bucket} entry=${entry} /><span>${isGrid ? breakable(entry.name || '/') : entry.name || '/'}</span>`;
    return html`${entry.isFolder
        ? html`<a class="name" href=${addressOf(placeFor(entry).bucket, entry.key)} title=${entry.name}>${name}</a>`
        : html`<button class=${entry.isDeleted ? 'name gone' : 'name'} title=${entry.name} disabled=${entry.isDeleted} onClick=${() => open(entry)}>${name}</button>`}
      ${entry.isShared && html`<span class="mark" role="img" aria-label=${t('files.isShared')} title=${t('files.isShared')}><${Icon} name="link" /></span>`}`;
  };
  const menu = (/** @type {Entry} */ entry) => html`<${Menu} label=${t('files.actionsFor', entry)} items=${() => items(entry)} />`;
  /** @param {Entry} entry */
  const tile = entry => html`${selection && checkBox(selection, entry)}${title(entry)}${note && html`<small>${note(entry)}</small>`}${menu(entry)}`;
  /** @param {Entry} entry */
  const row = entry => {
    const date = entry.modified && html`<${ShortTime} date=${entry.modified} />`;
    const by = entry.author && !isMe(entry.author) && html` · <bdi>${authorName(entry.author)}</bdi>`;
    const when = dateTitle && html`<span class="on-phone">${date}${by} · </span>`;
    const amount = entry.isFolder ? '' : entry.isDeleted ? t('files.wasDeleted') : size(entry.size);
    return html`${selection && checkCell(selection, entry)}
      <td class="name-cell">
        <div>${title(entry)}</div>
        ${note ? html`<small class="note">${when}${note(entry)}</small>` : !entry.isFolder && html`<small>${amount} · ${date}${by}</small>`}
      </td>
      <td class="size">${amount}</td>
      <td class="modified">${date}</td>
      ${hasAuthors && html`<td class="author"><${Byline} author=${entry.author} /></td>`}
      <td class="actions">${menu(entry)}</td>`;
  };
  const common = { label: t('files.title'), items: entries, id: (/** @type {Entry} */ entry) => `${entry.bucket}/${entry.key}`, isSelected: selection?.has, attributes, onEnd };
  return html`<div class=${note ? 'with-notes' : ''}>
    ${isGrid ? html`<${Lazy} load=${() => import('./grid.js')} ...${common} tile=${tile} />` : html`<${Rows} ...${common} head=${head} row=${row} />`}
  </div>`;
}
