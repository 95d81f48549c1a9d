/** A list of any length. Only the rows near the visible part are in the document. */
import { html, useEffect, useLayoutEffect, useRef, useState } from '../../vendor/preact.js';

/** The range changes by this number of rows, so that most scroll events render nothing. */
const STEP = 16;

/** The next page is requested when so few rows are left below. */
const AHEAD = 200;

/**
 * Takes the place of rows that are not in the document. It spans one column: columns that the head does not have would take the width of the names.
 * @param {string} key @param {number} height
 */
const space = (key, height) => html`<tr key=${key} class="space" aria-hidden="true"><td style=${{ height: `${height}px` }}></td></tr>`;

/**
 * @template T
 * @param {object} properties
 * @param {string} properties.label
 * @param {any} properties.head cells of the header row
 * @param {T[]} properties.items
 * @param {(item: T) => string} properties.id
 * @param {(item: T) => any} properties.row cells of a row
 * @param {(item: T) => boolean} [properties.isSelected]
 * @param {(item: T) => object} [properties.attributes] more attributes of a row
 * @param {() => void} [properties.onEnd] the reader comes near the end of the items
 */
export function Rows({ label, head, items, id, row, isSelected, attributes, onEnd }) {
  const body = useRef(/** @type {HTMLElement | null} */ (null));
  const height = useRef(44);
  const anchor = useRef({ index: 0, id: '' });
  const [[first, last], setRange] = useState([0, 4 * STEP]);

  const update = () => {
    if (!body.current) return;
    const top = Math.max(0, -body.current.getBoundingClientRect().top) / height.current;
    const index = Math.min(Math.floor(top), items.length - 1);
    anchor.current = { index, id: index > 0 ? id(items[index]) : '' };
    const from = Math.max(0, Math.floor(top / STEP) - 1) * STEP;
    const to = from + (Math.ceil(innerHeight / height.current / STEP) + 2) * STEP;
    setRange(old => (old[0] === from && old[1] === to ? old : [from, to]));
    if (to + AHEAD > items.length) onEnd?.();
  };

  useLayoutEffect(() => {
    height.current = body.current?.querySelector('tr[aria-rowindex]')?.getBoundingClientRect().height || height.current;
    // New items can come before the visible ones, which stay where they are.
    const { index, id: wanted } = anchor.current;
    const isMoved = wanted !== '' && (!items[index] || id(items[index]) !== wanted);
    const place = isMoved ? items.findIndex(item => id(item) === wanted) : -1;
    if (place >= 0) scrollBy(0, (place - index) * height.current);
    update();
  }, [items]);
  useEffect(() => {
    addEventListener('scroll', update, { passive: true });
    addEventListener('resize', update);
    return () => {
      removeEventListener('scroll', update);
      removeEventListener('resize', update);
    };
  });

  /** The arrow keys move between the names. @param {KeyboardEvent} event */
  const move = event => {
    const step = { ArrowDown: 'nextElementSibling', ArrowUp: 'previousElementSibling' }[event.key];
    const current = /** @type {HTMLElement} */ (event.target).closest('tr');
    if (!step || !current) return;
    event.preventDefault();
    /** @type {HTMLElement | null | undefined} */ (/** @type {any} */ (current)[step]?.querySelector('.name'))?.focus();
  };

  const shown = items.slice(first, last);
  return html`<table class="rows" aria-label=${label} aria-rowcount=${items.length + 1}>
    <thead><tr aria-rowindex="1">${head}</tr></thead>
    <tbody ref=${body} onKeyDown=${move}>
      ${first > 0 && space('before', first * height.current)}
      ${shown.map((item, index) => html`<tr key=${`=${id(item)}`} aria-rowindex=${first + index + 2} class=${isSelected?.(item) ? 'selected' : ''}
        ...${attributes?.(item)}>${row(item)}</tr>`)}
      ${last < items.length && space('after', (items.length - last) * height.current)}
    </tbody>
  </table>`;
}
