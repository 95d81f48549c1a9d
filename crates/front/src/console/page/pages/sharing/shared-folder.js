/** The files of a shared folder. Only the rows near the visible part are in the document. */
import { html, useEffect, useLayoutEffect, useMemo, useRef, useState } from '../../vendor/preact.js';
import { byName, COMPARED_MAX, size } from '../../format.js';
import { t } from '../../text.js';
import { Empty, Icon } from '../../ui.js';
import Grid from '../files/grid.js';
import { breakable, useLayout } from '../files/layout.js';
import { listPage, pages } from '../files/listing.js';
import { Thumbnail } from '../files/thumbnail.js';
import { Viewer } from '../preview/viewer.js';

/** @typedef {import('../files/listing.js').Entry} Entry */

/** Height of a row in `rem`, as in `public.css`. */
const ROW = 3.5;

/** The range of rows changes by this number, so that most scroll events render nothing. */
const STEP = 16;

/** Loads a folder, and shows each page as it arrives. @param {string} bucket @param {string} prefix @param {(error: any) => void} onError */
function useEntries(bucket, prefix, onError) {
  const [state, setState] = useState({ entries: /** @type {Entry[]} */ ([]), isLoading: true, isComplete: false });
  useEffect(() => {
    const abort = new AbortController();
    const load = async () => {
      for await (const page of pages(options => listPage(bucket, prefix, options), abort.signal)) {
        setState(state => ({ ...state, entries: state.entries.concat(page) }));
      }
    };
    const end = (/** @type {boolean} */ isComplete) => setState(state => ({ ...state, isLoading: false, isComplete }));
    load().then(
      () => end(true),
      error => abort.signal.aborted || (end(false), onError(error)),
    );
    return () => abort.abort();
  }, []);
  return state;
}

/**
 * Folders first. A list of several pages keeps the order of the server until it is complete, so that its rows move only once.
 * @param {Entry[]} entries @param {boolean} isComplete
 */
function arrange(entries, isComplete) {
  const sorted = entries.length < 999 || (isComplete && entries.length <= COMPARED_MAX) ? entries.toSorted(byName()) : entries;
  const files = sorted.filter(entry => !entry.isFolder);
  return { files, rows: sorted.filter(entry => entry.isFolder).concat(files) };
}

/** @param {{ rows: Entry[], children: (entry: Entry) => any }} properties */
function VisibleRows({ rows, children }) {
  const list = useRef(/** @type {HTMLElement | null} */ (null));
  const [[first, last], setRange] = useState([0, 3 * STEP]);
  useLayoutEffect(() => {
    const update = () => {
      const step = STEP * ROW * parseFloat(getComputedStyle(document.documentElement).fontSize);
      const from = Math.max(Math.floor(-(list.current?.getBoundingClientRect().top ?? 0) / step) - 1, 0) * STEP;
      const to = from + (Math.ceil(innerHeight / step) + 3) * STEP;
      setRange(old => (old[0] === from && old[1] === to ? old : [from, to]));
    };
    const abort = new AbortController();
    for (const name of ['scroll', 'resize']) addEventListener(name, update, { passive: true, signal: abort.signal });
    update();
    return () => abort.abort();
  }, []);
  return html`<ul ref=${list} class="offered" style=${{ height: `${rows.length * ROW}rem`, paddingTop: `${Math.min(first, rows.length) * ROW}rem` }}>
    ${rows.slice(first, last).map((entry, index) => html`<li key=${entry.key} aria-setsize=${rows.length} aria-posinset=${first + index + 1}>${children(entry)}</li>`)}
  </ul>`;
}

/**
 * @param {object} properties
 * @param {import('../visit.js').Visit} properties.visit
 * @param {string} properties.token
 * @param {string} properties.folder below the shared one
 * @param {(key: string) => void} properties.save downloads a file
 * @param {(error: any) => void} properties.onError
 */
export function SharedFolder({ visit, token, folder, save, onError }) {
  const { entries, isLoading, isComplete } = useEntries(visit.bucket, visit.key + folder, onError);
  const { rows, files } = useMemo(() => arrange(entries, isComplete), [entries, isComplete]);
  const [shown, setShown] = useState(/** @type {Entry | null} */ (null));
  const addressOf = (/** @type {string} */ path) => `#/s/${[token, ...path.split('/')].map(encodeURIComponent).join('/')}`;
  // Where downloads are counted, there are no thumbnails.
  const bucket = visit.downloads_left ? undefined : visit.bucket;
  const layout = useLayout(bucket ? rows : [], '');
  const isGrid = layout.isGrid && Boolean(bucket);
  const item = isGrid ? 'name' : 'item';
  const label = (/** @type {Entry} */ entry) => html`<${Thumbnail} bucket=${bucket} entry=${entry} /><span>${isGrid ? breakable(entry.name) : entry.name}</span>`;
  /** Where downloads are counted, only a deliberate click uses one up. @param {Entry} entry */
  const row = entry =>
    entry.isFolder
      ? html`<a class=${item} href=${addressOf(entry.key.slice(visit.key.length))}>${label(entry)}${!isGrid && html`<${Icon} name="next" />`}</a>`
      : html`${visit.downloads_left ? html`<span class="item">${label(entry)}</span>` : html`<button class=${item} onClick=${() => setShown(entry)}>${label(entry)}</button>`}
        ${!isGrid && html`<small>${size(entry.size)}</small>`}
        <button class="plain" aria-label=${t('visit.downloadOf', entry)} onClick=${() => save(entry.key)}><${Icon} name="download" /></button>`;
  const tools = (/** @type {Entry} */ { key }) => html`<button onClick=${() => save(key)}><${Icon} name="download" />${t('visit.download')}</button>`;
  return html`<div class="whereabouts">
      ${folder && html`<a class="button" href=${addressOf(folder.replace(/[^/]*\/$/, ''))}><${Icon} name="up" />${t('visit.up')}</a><b>${folder.slice(0, -1)}</b>`}
      <small role="status">${isLoading
        ? html`<span class="spinner" />${t(rows.length > 0 ? 'visit.loadingMore' : 'common.loading', { number: rows.length })}`
        : isComplete && rows.length > 0 && t('visit.items', { number: rows.length })}</small>
      ${layout.button}
    </div>
    ${isComplete && rows.length === 0 && html`<${Empty} title=${t('visit.empty')} />`}
    ${rows.length > 0 && (isGrid
      ? html`<${Grid} label=${t('visit.files')} items=${rows} id=${(/** @type {Entry} */ entry) => entry.key} tile=${row} />`
      : html`<${VisibleRows} rows=${rows}>${row}<//>`)}
    ${shown && html`<${Viewer} bucket=${visit.bucket} files=${files} first=${shown} tools=${tools} close=${() => setShown(null)} />`}`;
}
