/** Search in a list that the server only gives page by page. Pages are read until enough names fit, and each is read once. */
import { html, useEffect, useMemo, useState } from '../vendor/preact.js';
import { t } from '../text.js';
import { Icon } from '../ui.js';

/**
 * @template {{ name: string }} T
 * @param {(after: string | null, signal: AbortSignal, prefix: string) => Promise<{ items: T[], next: string | null }>} load
 * @param {number} step rows that are shown at first, and added on request
 * @param {number} readMax length of the list from which the server searches, by the beginning of the names
 * @param {(name: string) => string} labelOf the text that is searched
 */
export function useSearch(load, step, readMax = Infinity, labelOf = String) {
  const unread = { items: /** @type {T[]} */ ([]), next: /** @type {string | null} */ (null), isComplete: false, error: /** @type {any} */ (null), prefix: '', isLong: false };
  const [stored, setList] = useState(unread);
  const [{ text, wanted }, setQuestion] = useState({ text: '', wanted: step });
  const isLong = stored.isLong || (!stored.isComplete && stored.items.length >= readMax);
  const list = useMemo(() => (isLong && stored.prefix !== text ? { ...unread, prefix: text, isLong } : stored), [stored, text]);
  const found = useMemo(() => list.items.filter(({ name }) => labelOf(name).toLowerCase().includes(text)), [list, text, labelOf]);
  const isLoading = !list.isComplete && !list.error && found.length <= wanted;
  useEffect(() => {
    if (!isLoading) return;
    const abort = new AbortController();
    load(list.next, abort.signal, list.prefix).then(
      ({ items, next }) => abort.signal.aborted || setList({ ...list, items: list.items.concat(items), next, isComplete: !next, error: null }),
      error => abort.signal.aborted || setList({ ...list, error }),
    );
    return () => abort.abort();
  }, [list, isLoading]);
  return {
    rows: found.slice(0, wanted),
    read: list.items.length,
    error: list.error,
    isLoading,
    isLong,
    hasMore: found.length > wanted,
    more: () => setQuestion({ text, wanted: wanted + step }),
    /** @param {string} typed */
    find: typed => {
      setQuestion({ text: typed.trim().toLowerCase(), wanted: step });
      if (list.error) setList({ ...list, error: null });
    },
  };
}

/** @typedef {ReturnType<typeof useSearch>} Search */

/** The page never writes into the field, so it loses no letter. @param {{ label: string, search: Search }} properties */
export const SearchField = ({ label, search }) => html`<label class="finder">
  <${Icon} name="search" /><span class="hidden">${label}</span>
  <input type="search" placeholder=${label} autocapitalize="none" onInput=${(/** @type {any} */ event) => search.find(event.target.value)} />
</label>`;

/** The end of the list. @param {{ search: Search }} properties */
export const More = ({ search }) => html`<p class="row">
  ${search.hasMore && html`<button onClick=${search.more}>${t('people.more')}</button>`}
  <small role="status">${search.isLoading && t(search.read > 0 ? 'people.searching' : 'common.loading', { number: search.read })}</small>
</p>`;
