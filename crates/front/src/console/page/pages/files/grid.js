/** A grid of any length. Only the tiles near the visible part are in the document. `style.css` decides how many columns there are. */
import { html, useLayoutEffect, useRef, useState } from '../../vendor/preact.js';

/** Rows that are in the document before and after the visible ones. */
const SPARE = 3;

/** The next page is requested when so few tiles are left below. */
const AHEAD = 200;

/** Number of columns, and the distance between two rows. @param {HTMLElement} list */
function measure(list) {
  const style = getComputedStyle(list);
  const height = list.firstElementChild?.getBoundingClientRect().height || 200;
  return { columns: style.gridTemplateColumns.split(' ').length, pitch: height + parseFloat(style.rowGap) };
}

/**
 * @template T
 * @param {object} properties
 * @param {string} properties.label
 * @param {T[]} properties.items
 * @param {(item: T) => string} properties.id
 * @param {(item: T) => any} properties.tile content of a tile; the arrow keys move between its `.name` and those of the others
 * @param {(item: T) => boolean} [properties.isSelected]
 * @param {(item: T) => object} [properties.attributes] more attributes of a tile
 * @param {() => void} [properties.onEnd] the reader comes near the end of the items
 */
export default function Grid({ label, items, id, tile, isSelected, attributes, onEnd }) {
  const list = useRef(/** @type {HTMLElement | null} */ (null));
  const [{ columns, pitch, from, to }, setView] = useState({ columns: 1, pitch: 0, from: 0, to: 1 });
  useLayoutEffect(() => {
    const element = /** @type {HTMLElement} */ (list.current);
    const update = () => {
      const { columns, pitch } = measure(element);
      const top = Math.min(Math.floor(Math.max(-element.getBoundingClientRect().top, 0) / pitch), Math.ceil(items.length / columns) - 1);
      const next = { columns, pitch, from: Math.max(top - SPARE, 0), to: top + Math.ceil(innerHeight / pitch) + 1 + SPARE };
      setView(old => (JSON.stringify(old) === JSON.stringify(next) ? old : next));
      if (next.to * columns + AHEAD > items.length) onEnd?.();
    };
    const abort = new AbortController();
    for (const name of ['scroll', 'resize']) addEventListener(name, update, { passive: true, signal: abort.signal });
    update();
    return () => abort.abort();
    // A scroll bar that appears makes the tiles smaller, and tells nobody.
  }, [items, columns, pitch > 0]);

  /** @param {KeyboardEvent} event */
  const move = event => {
    const forward = document.dir === 'rtl' ? -1 : 1;
    const step = { ArrowRight: forward, ArrowLeft: -forward, ArrowDown: columns, ArrowUp: -columns }[event.key];
    const target = /** @type {HTMLElement} */ (event.target);
    if (!step || event.altKey || target.closest('.menu')) return;
    event.preventDefault();
    const tiles = Array.from(list.current?.children ?? []);
    /** @type {HTMLElement | null | undefined} */ (tiles[tiles.findIndex(tile => tile.contains(target)) + step]?.querySelector('.name'))?.focus();
  };

  const rows = Math.ceil(items.length / columns);
  const first = Math.min(from, rows - 1);
  return html`<ul ref=${list} class="tiles" aria-label=${label} style=${{ minHeight: `${rows * pitch}px`, paddingTop: `${first * pitch}px` }} onKeyDown=${move}>
    ${items.slice(first * columns, to * columns).map((item, index) => html`<li key=${id(item)} aria-setsize=${items.length} aria-posinset=${first * columns + index + 1}
      class=${isSelected?.(item) ? 'selected' : ''} ...${attributes?.(item)}>${tile(item)}</li>`)}
  </ul>`;
}
