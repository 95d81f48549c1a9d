/** Selecting entries of a list. */
import { html, useLayoutEffect, useMemo, useRef, useState } from '../../vendor/preact.js';
import { t } from '../../text.js';
import { Icon } from '../../ui.js';

/** @typedef {import('./listing.js').Entry} Entry */
/** @typedef {ReturnType<typeof useSelection>} Selection */

/** The selection ends when `inputs` change. @param {Entry[]} entries @param {any[]} inputs */
export function useSelection(entries, inputs) {
  const [keys, setKeys] = useState(/** @type {Set<string>} */ (new Set()));
  const last = useRef(-1);
  const clear = () => {
    last.current = -1;
    setKeys(old => (old.size ? new Set() : old));
  };
  useLayoutEffect(clear, inputs);
  const chosen = useMemo(() => (keys.size ? entries.filter(entry => keys.has(entry.key)) : []), [entries, keys]);
  /** Selects an entry, or with the shift key all from the last one to it. @param {any} event @param {Entry} entry */
  const toggle = (event, entry) => {
    const index = entries.indexOf(entry);
    const [from, to] = event.shiftKey && last.current >= 0 ? [Math.min(index, last.current), Math.max(index, last.current)] : [index, index];
    const next = new Set(chosen.map(({ key }) => key));
    for (const { key } of entries.slice(from, to + 1)) event.target.checked ? next.add(key) : next.delete(key);
    last.current = index;
    setKeys(next);
  };
  const has = (/** @type {Entry} */ entry) => keys.has(entry.key);
  const selectAll = () => setKeys(new Set(entries.map(entry => entry.key)));
  return { chosen, has, toggle, clear, selectAll, isAll: chosen.length > 0 && chosen.length === entries.length };
}

/** @param {Selection} selection */
export const checkHead = ({ isAll, clear, selectAll }) =>
  html`<th class="check"><input type="checkbox" aria-label=${t('files.selectAll')} checked=${isAll} onClick=${isAll ? clear : selectAll} /></th>`;

/** @param {Selection} selection @param {Entry} entry */
export const checkBox = ({ has, toggle }, entry) => html`<label>
  <input type="checkbox" aria-label=${t('files.select', entry)} checked=${has(entry)} onClick=${(/** @type {any} */ event) => toggle(event, entry)} />
</label>`;

/** @param {Selection} selection @param {Entry} entry */
export const checkCell = (selection, entry) => html`<td class="check">${checkBox(selection, entry)}</td>`;

/** Actions for the selected entries. @param {{ selection: Selection, items: import('../../ui.js').MenuItem[] }} properties */
export const SelectionBar = ({ selection, items }) => html`<div class="tools selection">
  <button class="plain" aria-label=${t('files.clearSelection')} onClick=${selection.clear}><${Icon} name="close" /></button>
  <span role="status">${t('files.selected', { number: selection.chosen.length })}</span>
  ${!selection.isAll && html`<button class="plain all" onClick=${selection.selectAll}>${t('files.all')}</button>`}
  <div class="row">
    ${items.map(({ title, icon, run }) => html`<button class="plain" onClick=${run} title=${title}><${Icon} name=${icon} /><span>${title}</span></button>`)}
  </div>
</div>`;
