/** A folder: its files and folders, and what people can do with them. */
import { html, useLayoutEffect, useMemo, useRef, useState } from '../../vendor/preact.js';
import { size } from '../../format.js';
import { filesChanged, isAdministrator, isForeign, places, startAddress, stepsTo, titleOf, topOf, useTeamNames } from '../../places.js';
import { t } from '../../text.js';
import { Empty, Icon, isTouch, Menu, Page, Trouble, useLoad } from '../../ui.js';
import { filesOf } from '../../uploads/collect.js';
import { enqueue } from '../../uploads/queue.js';
import { ACTIONS, itemsFor, openLoaded } from './actions.js';
import { listFolder, search, toEntry } from './calls.js';
import { useDrop } from './drag.js';
import { sorted, useListing } from './entries.js';
import { useLayout } from './layout.js';
import { folderItem, foundText, List, sortIcon, SORTS, turned, whereIs } from './list.js';
import { addressOf, isVersioned, listPage, listVersions } from './listing.js';
import { SearchField } from './search-field.js';
import { SelectionBar, useSelection } from './selection.js';

/** @typedef {import('./actions.js').Place} Place */
/** @typedef {import('./entries.js').Sort} Sort */

/**
 * What the list shows: the folder, what a search finds in and below it, the names that begin with a text, or these with deleted files.
 * @typedef {'folder' | 'search' | 'beginning' | 'deleted'} Mode
 */

const SORT_KEY = 'holdall-sort';

/** The order of lists, which the browser remembers. @returns {[Sort, (sort: Sort) => void]} */
function useSort() {
  const [text, setText] = useState(() => localStorage.getItem(SORT_KEY) ?? '');
  const sort = useMemo(() => ({ by: SORTS.find(by => text.endsWith(by)) ?? 'name', isDescending: text.startsWith('-') }), [text]);
  /** @param {Sort} next */
  const setSort = ({ by, isDescending }) => {
    const text = isDescending ? `-${by}` : by;
    localStorage.setItem(SORT_KEY, text);
    setText(text);
  };
  return [sort, setSort];
}

/** @param {Mode} mode @param {string} bucket @param {string} folder @param {string} text @param {Sort} sort @returns {import('./entries.js').Source} */
const sourceOf = (mode, bucket, folder, text, sort) => (next, signal) => {
  if (mode === 'folder') {
    // In other buckets than homes and team folders, a folder is only a prefix: every one exists, and most are empty.
    const isEmpty = (/** @type {any} */ error) => error.code === 'NoSuchKey' && topOf(bucket, folder).kind === 'bucket';
    return listFolder(bucket, folder, sort, next, signal).catch(error => (isEmpty(error) ? { entries: [] } : Promise.reject(error)));
  }
  if (mode === 'search') return search({ text, within: { bucket, folder } }, signal);
  return (mode === 'deleted' ? listVersions : listPage)(bucket, folder + text, { next, signal, isLatest: true });
};

/** Follows the text of the search field. One with a slash is a path; from the top, if it begins with one. @param {string} bucket @param {string} folder @param {string} text */
function follow(bucket, folder, text) {
  const wanted = text.startsWith('/') ? topOf(bucket, folder).key + text.slice(1) : folder + text;
  if (text.includes('/')) location.hash = addressOf(bucket, wanted);
  else location.replace(addressOf(bucket, wanted));
  return text.slice(text.lastIndexOf('/') + 1);
}

/** Links to the folders above. @param {string} bucket @param {string} folder @returns {[string, string][] | undefined} */
function pathTo(bucket, folder) {
  const steps = stepsTo(bucket, folder).slice(0, -1).map(({ name, key }) => /** @type {[string, string]} */ ([name, addressOf(bucket, key)]));
  const path = [...topOf(bucket, folder).above, ...steps];
  return path.length > 0 ? path : undefined;
}

/** @param {{ bucket: string, prefix: string }} properties */
export default function Folder({ bucket, prefix }) {
  // What follows the last slash is a search.
  const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1);
  const text = prefix.slice(folder.length);
  const [showsDeleted, showDeleted] = useState(false);
  const [byBeginning, setByBeginning] = useState(false);
  useLayoutEffect(() => setByBeginning(false), [folder, text === '']);
  /** @type {Mode} */
  const mode = showsDeleted ? 'deleted' : !text.trim() ? 'folder' : byBeginning ? 'beginning' : 'search';
  const [sort, setSort] = useSort();
  useTeamNames(bucket);
  const top = topOf(bucket, folder);
  const { data: versioned = false } = useLoad(async () => top.kind !== 'shared' && isVersioned(bucket), [bucket]);
  const listing = useListing(sourceOf(mode, bucket, folder, text, sort), `${mode} ${folder}`, [text, mode === 'folder' && sort]);
  const { entries, facts, isComplete, error } = listing;
  const shown = useMemo(() => (mode === 'folder' ? entries : sorted(entries, sort, isComplete)), [entries, sort, isComplete]);
  const layout = useLayout(shown, mode === 'folder' ? folder : entries);
  const selection = useSelection(shown, [prefix, mode]);
  /** @type {Place} */
  const place = {
    bucket,
    prefix: folder,
    isVersioned: versioned,
    showsDeleted,
    mayChange: facts.mayChange ?? (top.mayChange && !error),
    hasTrash: facts.hasTrash ?? top.hasTrash,
    total: mode === 'folder' && !facts.isPartial ? facts.total : undefined,
    reload: () => {
      selection.clear(); // What was selected has changed.
      filesChanged();
    },
  };
  const drop = useDrop(place);
  // A share follows its folder, but an address does not.
  const isLost = error?.code === 'AccessDenied' && (top.kind === 'shared' || isForeign(bucket, folder));
  const hasPath = !isForeign(bucket, folder) || (listing.isLoaded && !error);
  const items = () => [
    ...SORTS.map(by => ({ title: t(`files.by_${by}`), icon: sortIcon(sort, by), run: () => setSort(turned(sort, by)) })),
    ...(versioned ? [{ title: t('files.showDeleted'), icon: showsDeleted ? /** @type {const} */ ('check') : undefined, run: () => showDeleted(!showsDeleted) }] : []),
    ...(top.kind === 'bucket' && (versioned || isAdministrator())
      ? [{ title: t('files.rewind'), icon: /** @type {const} */ ('history'), run: () => openLoaded(import('./rewind.js'), 'Rewind', { place }) }]
      : []),
  ];

  return html`<div class=${drop && !drop.isMove ? 'files over' : 'files'} onKeyDown=${(/** @type {KeyboardEvent} */ event) => shortcut(event, selection, place)}>
    <${Page} title=${folder === top.key ? top.name : titleOf(bucket, folder)} path=${hasPath ? pathTo(bucket, folder) : undefined}>
      ${place.mayChange ? html`<${Buttons} place=${place} />` : !error && html`<span class="badge">${t('places.access_read')}</span>`}
    <//>
    ${selection.chosen.length > 0
      ? html`<${SelectionBar} selection=${selection} items=${itemsFor(selection.chosen, place)} />`
      : html`<div class="tools">
          <${SearchField} label=${t('files.find')} text=${text} onSearch=${(/** @type {string} */ text) => follow(bucket, folder, text)} />
          <${Menu} label=${t('files.view')} class="plain view" items=${items}><${Icon} name="settings" /><span>${t('files.view')}</span><//>
          ${layout.button}
          ${top.kind !== 'bucket' && html`<${About} place=${place} />`}
        </div>`}
    <${Trouble} error=${error} />
    ${isLost && html`<p>${t('places.mayHaveMoved')} <a href="#/shared">${t('places.toShared')}</a></p>`}
    ${error && html`<p class="row"><button onClick=${listing.reload}>${t('uploads.retry')}</button><a class="button" href=${startAddress()}>${t('files.toStart')}</a></p>`}
    ${listing.isLoaded && !error && html`<${Notice} ...${{ mode, text, listing, sort }} onBeginning=${() => setByBeginning(true)} />`}
    ${!listing.isLoaded && html`<p class="loading">${t('common.loading')}</p>`}
    ${shown.length > 0 && html`<${List} key=${`${mode} ${prefix}`} entries=${shown} ...${{ place, selection, sort, setSort }} isGrid=${layout.isGrid} onEnd=${listing.more}
      ...${mode === 'search' && { note: whereIs, more: folderItem }} />`}
    ${isComplete && shown.length === 0 && html`<${Empty} icon=${text ? 'search' : 'folder'} title=${t(text ? 'files.nothingFound' : 'files.empty')}>
      ${!text && place.mayChange && t(isTouch() ? 'files.tapUpload' : 'files.dropHere')}
    <//>`}
    ${shown.length > 0 && html`<${Status} listing=${listing} mode=${mode} />`}
    ${drop && html`<p class="drop" role="status">${t(drop.isMove ? 'files.dropToMove' : 'files.dropTo', { name: titleOf(bucket, drop.folder) })}</p>`}
  </div>`;
}

/** @param {KeyboardEvent} event @param {import('./selection.js').Selection} selection @param {Place} place */
function shortcut(event, { chosen, clear, selectAll }, place) {
  if (/** @type {HTMLElement} */ (event.target).closest('input:not([type=checkbox]), dialog, .menu')) return;
  const action = ACTIONS.find(({ id }) => id === { Delete: 'delete', F2: 'rename' }[event.key]);
  if (chosen.length > 0 && action?.isFor(chosen, place)) event.repeat || action.run(chosen, place);
  else if (event.key === 'Escape' && chosen.length > 0) clear();
  else if (event.key === 'a' && (event.ctrlKey || event.metaKey)) selectAll();
  else return;
  event.preventDefault();
}

/** Opens the side panel of the folder itself. @param {{ place: Place }} properties */
function About({ place }) {
  const open = () => openLoaded(import('./details.js'), 'Details', { entries: [toEntry({ bucket: place.bucket, key: place.prefix, size: 0, date: null })], place });
  return html`<button class="plain" aria-label=${t('details.ofFolder')} title=${t('details.ofFolder')} onClick=${open}><${Icon} name="info" /></button>`;
}

/** Buttons for new files and folders. @param {{ place: Place }} properties */
function Buttons({ place: { bucket, prefix } }) {
  const files = useRef(/** @type {HTMLInputElement | null} */ (null));
  const folder = useRef(/** @type {HTMLInputElement | null} */ (null));
  /** @param {any} event */
  const choose = ({ target }) => {
    enqueue(bucket, prefix, filesOf(target.files));
    target.value = '';
  };
  const items = () => [
    { title: t('files.uploadFiles'), icon: /** @type {const} */ ('file'), run: () => files.current?.click() },
    { title: t('files.uploadFolder'), icon: /** @type {const} */ ('folder'), run: () => folder.current?.click() },
  ];
  return html`<div class="row adding">
    <button onClick=${() => openLoaded(import('./dialogs.js'), 'NewFolder', { bucket, folder: prefix })}><${Icon} name="newFolder" /><span>${t('files.newFolder')}</span></button>
    <${Menu} label=${t('files.upload')} class="primary" items=${items}><${Icon} name="upload" />${t('files.upload')}<//>
    <input ref=${files} type="file" multiple hidden aria-label=${t('files.uploadFiles')} onChange=${choose} />
    <input ref=${folder} type="file" webkitdirectory hidden aria-label=${t('files.uploadFolder')} onChange=${choose} />
  </div>`;
}

/**
 * What the list leaves out. It is above the list, where people see it.
 * @param {{ mode: Mode, text: string, listing: ReturnType<typeof useListing>, sort: Sort, onBeginning: () => void }} properties
 */
function Notice({ mode, text, listing: { entries, facts, isComplete }, sort, onBeginning }) {
  if (mode === 'folder') return facts.isPartial && html`<p class="status">${t('files.tooLarge', { number: facts.total })}</p>`;
  if (mode !== 'search') return !isComplete && (sort.by !== 'name' || sort.isDescending) && html`<p class="status">${t('files.loadedSorted', { number: entries.length })}</p>`;
  const { home, teams, shared, buckets } = places();
  const isCut = facts.isPartial || (facts.total ?? 0) > entries.length;
  return html`<p class="status row">
    <span role="status">${foundText(entries.length, facts)}</span>
    ${isCut && html`<button onClick=${onBeginning}>${t('files.byBeginning', { text })}</button>`}
    ${(home || teams.length + shared.length + buckets.length > 0) && html`<a href=${`#/search/${encodeURIComponent(text)}`}>${t('search.everywhere')}</a>`}
  </p>`;
}

/** @param {{ listing: ReturnType<typeof useListing>, mode: Mode }} properties */
function Status({ listing: { entries, facts, isComplete, more }, mode }) {
  if (mode === 'search') return null;
  const bytes = facts.bytes ?? entries.reduce((sum, entry) => sum + entry.size, 0);
  const all = t('files.entries', { number: facts.total ?? entries.length, size: bytes > 0 && size(bytes), hasFolders: entries[0].isFolder });
  if (isComplete) return html`<p class="status">${all}</p>`;
  return html`<p class="status">${mode === 'folder' && `${all} · `}${t('files.loaded', { number: entries.length })} <button onClick=${more}>${t('files.more')}</button></p>`;
}
