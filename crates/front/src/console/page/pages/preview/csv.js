/** CSV as a table. */
import { html, useMemo } from '../../vendor/preact.js';
import { t } from '../../text.js';

/** Larger tables make a phone slow. */
const [ROWS_MAX, COLUMNS_MAX] = [500, 50];

/** The separator that the first line has most often outside of quotes. @param {string} text */
function separatorOf(text) {
  const [line] = text.replace(/"[^"]*"/g, '').split(/[\r\n]/, 1);
  return [',', ';', '\t'].reduce((best, next) => (line.split(next).length > line.split(best).length ? next : best));
}

/** Reads one row more than is shown, if there is one. @param {string} text */
function parse(text) {
  const separator = separatorOf(text);
  const field = new RegExp(`(?:"([^"]*(?:""[^"]*)*)")?([^${separator}\\r\\n]*)(${separator}|\\r\\n?|\\n|$)`, 'y');
  /** @type {string[][]} */
  const rows = [];
  while (field.lastIndex < text.length && rows.length <= ROWS_MAX) {
    const row = [];
    for (let end = separator; end === separator; ) {
      const [, quoted = '', plain, next] = /** @type {RegExpExecArray} */ (field.exec(text));
      row.push(quoted.replaceAll('""', '"') + plain);
      end = next;
    }
    rows.push(row);
  }
  return rows;
}

/** @param {{ text: string, name: string, isCut: boolean }} properties */
export default function Csv({ text, name, isCut }) {
  const rows = useMemo(() => parse(text), [text]);
  const [head = [], ...body] = rows.slice(0, ROWS_MAX).map(row => row.slice(0, COLUMNS_MAX));
  const isPart = isCut || rows.length > ROWS_MAX || rows.some(row => row.length > COLUMNS_MAX);
  return html`<div class="document sheet" tabindex="0" role="region" aria-label=${name}><table>
      <thead><tr>${head.map(cell => (cell.trim() ? html`<th scope="col">${cell}</th>` : html`<td />`))}</tr></thead>
      <tbody>${body.map(row => html`<tr>${row.map(cell => html`<td>${cell}</td>`)}</tr>`)}</tbody>
    </table></div>
    ${isPart && html`<small>${t('preview.beginning')}</small>`}`;
}
