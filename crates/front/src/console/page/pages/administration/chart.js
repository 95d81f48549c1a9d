/** Sizes over time: a chart, and the same numbers as a table. */
import { html, useState } from '../../vendor/preact.js';
import { count, size } from '../../format.js';
import { locale } from '../../text.js';
import { Table } from '../../ui.js';
import { words } from './api.js';

const [WIDTH, HEIGHT] = [600, 120];

/** Days are those of UTC. @param {string} day */
const date = day => new Intl.DateTimeFormat(locale, { dateStyle: 'medium', timeZone: 'UTC' }).format(new Date(day));

/** @typedef {{ day: string, objects: number, bytes: number }} Point */

/** @param {{ points: Point[] }} properties */
export function UsageChart({ points }) {
  const [isOpen, setOpen] = useState(false);
  const [first, last] = [points[0], points.at(-1)];
  if (!first || !last || first === last) return html`<p class="muted">${words('noHistory')}</p>`;
  const most = Math.max(...points.map(point => point.bytes), 1);
  const [start, end] = [Date.parse(first.day), Date.parse(last.day)];
  const line = points.map(({ day, bytes }) => `${(((Date.parse(day) - start) / (end - start)) * WIDTH).toFixed(1)} ${(HEIGHT - (bytes / most) * HEIGHT).toFixed(1)}`);
  const label = words('chartLabel', { from: size(first.bytes), since: date(first.day), to: size(last.bytes), until: date(last.day) });
  const columns = [
    { title: words('day'), cell: (/** @type {Point} */ point) => date(point.day) },
    { title: words('objects'), cell: (/** @type {Point} */ point) => count(point.objects), isNumber: true },
    { title: words('size'), cell: (/** @type {Point} */ point) => size(point.bytes), isNumber: true },
  ];
  return html`<figure class="chart">
    <small>${size(most)}</small>
    <svg viewBox=${`0 -2 ${WIDTH} ${HEIGHT + 4}`} preserveAspectRatio="none" role="img" aria-label=${label}>
      <path class="area" d=${`M0 ${HEIGHT} L${line.join(' L')} L${WIDTH} ${HEIGHT} Z`} /><path d=${`M${line.join(' L')}`} />
    </svg>
    <div class="ends"><small>${date(first.day)}</small><small>${date(last.day)}</small></div>
    <details onToggle=${(/** @type {any} */ event) => setOpen(event.target.open)}>
      <summary>${words('asTable')}</summary>
      ${isOpen && html`<${Table} label=${words('usage')} columns=${columns} rows=${points.toReversed()} />`}
    </details>
  </figure>`;
}
