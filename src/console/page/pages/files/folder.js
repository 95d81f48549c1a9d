/** A folder: its files and folders, and what people can do with them. */
import { html, useLayoutEffect, useMemo, useRef, useState } from '../../vendor/preact.js';
import { size } from '../../format.js';
import { t } from '../../text.js';
import { Empty, Icon, Menu, openDialog, Page, Problem, Time, useLoad } from '../../ui.js';
import { collectFiles, filesOf } from '../../uploads/collect.js';
import { enqueue, onUploaded } from '../../uploads/queue.js';
import { ACTIONS } from './actions.js';
import { NewFolder } from './dialogs.js';
import { sorted, useListing } from './entries.js';
import { addressOf, isVersioned, nameOf } from './listing.js';
import { Preview } from './preview.js';
import { Rows } from './rows.js';

/** @typedef {import('./listing.js').Entry} Entry */
/** @typedef {import('./actions.js').Place} Place */
/** @typedef {import('./entries.js').Sort} Sort */

const ENDINGS = /** @type {[import('../../icons.js').IconName, RegExp][]} */ ([
  ['image', /\.(avif|bmp|gif|heic|jpe?g|png|svg|tiff?|webp)$/i],
  ['video', /\.(avi|m4v|mkv|mov|mp4|webm)$/i],
  ['audio', /\.(aac|flac|m4a|mp3|ogg|opus|wav)$/i],
  ['archive', /\.(7z|bz2|gz|rar|tar|tgz|xz|zip|zst)$/i],
  ['text', /\.(csv|docx?|html?|json|log|md|odt|pdf|rtf|txt|xml|ya?ml)$/i],
]);

/** @param {Entry} entry */
const iconOf = ({ isFolder, name }) => (isFolder ? 'folder' : (ENDINGS.find(([, ending]) => ending.test(name))?.[0] ?? 'file'));

/** Links to the folders above. @param {string} bucket @param {string} folder @returns {[string, string][]} */
function pathTo(bucket, folder) {
  const parts = folder.split('/').slice(0, -1);
  const above = [bucket, ...parts].slice(0, -1);
  return [[t('files.title'), '#/files'], ...above.map((name, index) => /** @type {[string, string]} */ ([name || '/', addressOf(bucket, parts.slice(0, index).map(part => `${part}/`).join(''))]))];
}

/** @param {{ bucket: string, prefix: string }} properties */
export default function Folder({ bucket, prefix }) {
  // What follows the last slash is a search: the server lists the names that begin with it.
  const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1);
  const [showsDeleted, showDeleted] = useState(false);
  const [sort, setSort] = useState(/** @type {Sort} */ ({ by: 'name', isDescending: false }));
  const [selected, setSelected] = useState(/** @type {Set<string>} */ (new Set()));
  const { data: versioned = false } = useLoad(() => isVersioned(bucket), [bucket]);
  const listing = useListing(bucket, prefix, showsDeleted);
  const { entries, isComplete, error } = listing;
  const shown = useMemo(() => sorted(entries, sort, isComplete), [entries, sort, isComplete]);
  const chosen = useMemo(() => (selected.size ? shown.filter(entry => selected.has(entry.key)) : []), [shown, selected]);
  /** @type {Place} */
  const place = { bucket, prefix: folder, isVersioned: versioned, showsDeleted, reload: () => {
    setSelected(new Set()); // What was selected has changed.
    listing.reload();
  } };

  useLayoutEffect(() => setSelected(new Set()), [bucket, prefix, showsDeleted]);
  useLayoutEffect(() => onUploaded((toBucket, key) => toBucket === bucket && key.startsWith(folder) && listing.reload()), [listing]);
  const isOver = useDrop(transfer => collectFiles(transfer).then(files => enqueue(bucket, folder, files)));

  /** @param {KeyboardEvent} event */
  const shortcut = event => {
    if (/** @type {HTMLElement} */ (event.target).closest('input:not([type=checkbox]), dialog')) return;
    if (event.key === 'Delete' && chosen.length > 0) runAction('delete', chosen, place);
    else if (event.key === 'Escape' && chosen.length > 0) setSelected(new Set());
    else if (event.key === 'a' && (event.ctrlKey || event.metaKey)) setSelected(new Set(shown.map(entry => entry.key)));
    else return;
    event.preventDefault();
  };

  return html`<div class=${isOver ? 'files over' : 'files'} onKeyDown=${shortcut}>
    <${Page} title=${folder ? nameOf(folder) || '/' : bucket} path=${pathTo(bucket, folder)}><${Buttons} place=${place} /><//>
    ${chosen.length > 0
      ? html`<${Selection} entries=${chosen} place=${place} onClear=${() => setSelected(new Set())} />`
      : html`<div class="tools">
          <${Search} bucket=${bucket} folder=${folder} text=${prefix.slice(folder.length)} />
          <${Menu} label=${t('files.view')} items=${() => viewItems(sort, setSort, versioned, showsDeleted, showDeleted)}><${Icon} name="settings" />${t('files.view')}<//>
        </div>`}
    <${Problem} error=${error} />
    ${entries.length > 0 && html`<${List} key=${`${prefix} ${showsDeleted}`} ...${{ shown, sort, setSort, selected, setSelected, place }} onEnd=${listing.more} />`}
    ${isComplete && entries.length === 0 && html`<${Empty} title=${t(prefix === folder ? 'files.empty' : 'files.nothingFound')}>${prefix === folder && t('files.dropHere')}<//>`}
    <${Status} entries=${entries} isComplete=${isComplete} isSorted=${sort.by !== 'name' || sort.isDescending} onMore=${listing.more} />
    ${isOver && html`<p class="drop" role="status">${t('files.dropTo', { name: folder ? nameOf(folder) : bucket })}</p>`}
  </div>`;
}

/** @param {string} id @param {Entry[]} entries @param {Place} place */
function runAction(id, entries, place) {
  const action = ACTIONS.find(action => action.id === id);
  if (action?.isFor(entries, place)) action.run(entries, place);
}

/** @param {Sort} sort @param {(sort: Sort) => void} setSort @param {boolean} versioned @param {boolean} showsDeleted @param {(value: boolean) => void} showDeleted */
const viewItems = (sort, setSort, versioned, showsDeleted, showDeleted) => [
  ...SORTS.map(by => ({ title: t(`files.by_${by}`), icon: sortIcon(sort, by), run: () => setSort(turned(sort, by)) })),
  ...(versioned ? [{ title: t('files.showDeleted'), icon: showsDeleted ? /** @type {const} */ ('check') : undefined, run: () => showDeleted(!showsDeleted) }] : []),
];

const SORTS = /** @type {Sort['by'][]} */ (['name', 'size', 'modified']);

/** Sorts by something else, or the other way round. @param {Sort} sort @param {Sort['by']} by */
const turned = (sort, by) => ({ by, isDescending: sort.by === by && !sort.isDescending });

/** @param {Sort} sort @param {Sort['by']} by */
const sortIcon = (sort, by) => (sort.by !== by ? undefined : sort.isDescending ? 'down' : 'up');

/** Buttons for new files and folders. @param {{ place: Place }} properties */
function Buttons({ place }) {
  const files = useRef(/** @type {HTMLInputElement | null} */ (null));
  const folder = useRef(/** @type {HTMLInputElement | null} */ (null));
  /** @param {any} event */
  const choose = ({ target }) => {
    enqueue(place.bucket, place.prefix, filesOf(target.files));
    target.value = '';
  };
  const items = () => [
    { title: t('files.uploadFiles'), icon: /** @type {const} */ ('file'), run: () => files.current?.click() },
    { title: t('files.uploadFolder'), icon: /** @type {const} */ ('folder'), run: () => folder.current?.click() },
  ];
  return html`<button onClick=${() => openDialog(close => html`<${NewFolder} place=${place} close=${close} />`)}><${Icon} name="plus" />${t('files.newFolder')}</button>
    <${Menu} label=${t('files.upload')} class="primary" items=${items}><${Icon} name="upload" />${t('files.upload')}<//>
    <input ref=${files} type="file" multiple hidden aria-label=${t('files.uploadFiles')} onChange=${choose} />
    <input ref=${folder} type="file" webkitdirectory hidden aria-label=${t('files.uploadFolder')} onChange=${choose} />`;
}

/** Goes to a path, or finds names by their beginning. @param {{ bucket: string, folder: string, text: string }} properties */
function Search({ bucket, folder, text }) {
  const timer = useRef(0);
  /** @param {any} event */
  const search = ({ target }) => {
    clearTimeout(timer.current);
    // A path that begins with a slash is one in the bucket.
    timer.current = setTimeout(() => {
      const wanted = target.value.startsWith('/') ? target.value.slice(1) : folder + target.value;
      if (target.value.includes('/')) location.hash = addressOf(bucket, wanted);
      else location.replace(addressOf(bucket, wanted));
    }, 200);
  };
  return html`<label class="search"><${Icon} name="search" />
    <input type="search" aria-label=${t('files.find')} placeholder=${t('files.find')} value=${text} onInput=${search} autocomplete="off" spellcheck=${false} />
  </label>`;
}

/** Actions for several entries, in place of the search. @param {{ entries: Entry[], place: Place, onClear: () => void }} properties */
const Selection = ({ entries, place, onClear }) => html`<div class="tools selection">
  <button class="plain" aria-label=${t('files.clearSelection')} onClick=${onClear}><${Icon} name="close" /></button>
  <span role="status">${t('files.selected', { number: entries.length })}</span>
  ${ACTIONS.filter(action => action.isFor(entries, place)).map(action => html`<button class="plain" onClick=${() => action.run(entries, place)} title=${t(action.title)}>
    <${Icon} name=${action.icon} /><span>${t(action.title)}</span>
  </button>`)}
</div>`;

/**
 * @param {{ shown: Entry[], sort: Sort, setSort: (sort: Sort) => void, selected: Set<string>, setSelected: (keys: Set<string>) => void,
 *   place: Place, onEnd: () => void }} properties
 */
function List({ shown, sort, setSort, selected, setSelected, place, onEnd }) {
  const last = useRef(-1);
  /** Selects an entry, or with the shift key all from the last one to it. @param {any} event @param {Entry} entry */
  const select = (event, entry) => {
    const index = shown.indexOf(entry);
    const [from, to] = event.shiftKey && last.current >= 0 ? [Math.min(index, last.current), Math.max(index, last.current)] : [index, index];
    const keys = new Set(selected);
    for (const { key } of shown.slice(from, to + 1)) event.target.checked ? keys.add(key) : keys.delete(key);
    last.current = index;
    setSelected(keys);
  };
  const isAll = selected.size > 0 && selected.size === shown.length;
  const selectAll = () => setSelected(new Set(isAll ? [] : shown.map(entry => entry.key)));
  const open = (/** @type {Entry} */ entry) => openDialog(close => html`<${Preview} files=${shown.filter(entry => !entry.isFolder && !entry.isDeleted)} first=${entry} place=${place} close=${close} />`);

  const head = html`<th class="check"><input type="checkbox" aria-label=${t('files.selectAll')} checked=${isAll} onClick=${selectAll} /></th>
    ${SORTS.map(by => html`<th class=${by} aria-sort=${sort.by !== by ? null : sort.isDescending ? 'descending' : 'ascending'}>
      <button class="plain" onClick=${() => setSort(turned(sort, by))}>${t(`files.${by}`)}${sort.by === by && html`<${Icon} name=${sortIcon(sort, by)} />`}</button>
    </th>`)}
    <th class="actions"><span class="hidden">${t('files.actions')}</span></th>`;
  /** @param {Entry} entry @returns {import('../../ui.js').MenuItem[]} */
  const items = entry =>
    ACTIONS.filter(action => action.isFor([entry], place)).map(action => ({ ...action, title: t(action.title), run: () => action.run([entry], place) }));
  /** @param {Entry} entry */
  const row = entry => {
    const name = html`<${Icon} name=${iconOf(entry)} /><span>${entry.name || '/'}</span>`;
    const date = entry.modified && html`<${Time} date=${entry.modified} />`;
    return html`<td class="check"><input type="checkbox" aria-label=${t('files.select', entry)} checked=${selected.has(entry.key)} onClick=${(/** @type {any} */ event) => select(event, entry)} /></td>
      <td class="name-cell">${entry.isFolder
        ? html`<a class="name" href=${addressOf(place.bucket, entry.key)} title=${entry.name}>${name}</a>`
        : html`<button class=${entry.isDeleted ? 'name gone' : 'name'} title=${entry.name} disabled=${entry.isDeleted} onClick=${() => open(entry)}>${name}</button>`}
        ${!entry.isFolder && html`<small>${entry.isDeleted ? t('files.wasDeleted') : size(entry.size)} · ${date}</small>`}</td>
      <td class="size">${entry.isFolder ? '' : entry.isDeleted ? t('files.wasDeleted') : size(entry.size)}</td>
      <td class="modified">${date}</td>
      <td class="actions"><${Menu} label=${t('files.actionsFor', entry)} items=${() => items(entry)} /></td>`;
  };
  return html`<${Rows} label=${t('files.title')} items=${shown} id=${(/** @type {Entry} */ entry) => entry.key} head=${head} row=${row}
    isSelected=${(/** @type {Entry} */ entry) => selected.has(entry.key)} onEnd=${onEnd} />`;
}

/** @param {{ entries: Entry[], isComplete: boolean, isSorted: boolean, onMore: () => void }} properties */
function Status({ entries, isComplete, isSorted, onMore }) {
  if (entries.length === 0) return null;
  const values = { number: entries.length, size: size(entries.reduce((sum, entry) => sum + entry.size, 0)) };
  if (isComplete) return html`<p class="status">${t('files.entries', values)}</p>`;
  return html`<p class="status">${t(isSorted ? 'files.loadedSorted' : 'files.loaded', values)} <button onClick=${onMore}>${t('files.more')}</button></p>`;
}

/** Accepts files that are dropped anywhere on the page. @param {(transfer: DataTransfer) => void} onDrop */
function useDrop(onDrop) {
  const [isOver, setOver] = useState(false);
  const drop = useRef(onDrop);
  drop.current = onDrop;
  useLayoutEffect(() => {
    const over = (/** @type {DragEvent} */ event) => {
      if (!event.dataTransfer?.types.includes('Files')) return;
      event.preventDefault();
      setOver(true);
    };
    const leave = (/** @type {DragEvent} */ event) => event.relatedTarget || setOver(false);
    const end = (/** @type {DragEvent} */ event) => {
      event.preventDefault();
      setOver(false);
      if (event.dataTransfer?.types.includes('Files')) drop.current(event.dataTransfer);
    };
    const events = /** @type {[string, any][]} */ ([['dragover', over], ['dragleave', leave], ['drop', end]]);
    events.forEach(([name, listener]) => addEventListener(name, listener));
    return () => events.forEach(([name, listener]) => removeEventListener(name, listener));
  }, []);
  return isOver;
}
