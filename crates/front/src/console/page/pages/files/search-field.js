/** A field whose text becomes part of the address. */
import { html, useLayoutEffect, useRef } from '../../vendor/preact.js';
import { Icon } from '../../ui.js';

/** The search begins so long after the last key, in milliseconds. */
const DELAY = 200;

/**
 * The text belongs to the person who types it. The page writes into the field only when the address has changed in another way, such as by
 * Back: an address that follows the typing is always behind it.
 * @param {object} properties
 * @param {string} properties.label
 * @param {string} properties.text what the address says
 * @param {(text: string) => string} properties.onSearch changes the address, and returns the text that stays in the field
 */
export function SearchField({ label, text, onSearch }) {
  const field = useRef(/** @type {HTMLInputElement | null} */ (null));
  const { current: state } = useRef({ timer: 0, address: '', isComposing: false, onSearch });
  state.onSearch = onSearch;
  useLayoutEffect(() => {
    if (!field.current || location.hash === state.address) return;
    clearTimeout(state.timer);
    state.address = location.hash;
    field.current.value = text;
  }, [text, location.hash]);
  useLayoutEffect(() => {
    const input = /** @type {HTMLInputElement} */ (field.current);
    const search = () => {
      const rest = state.onSearch(input.value);
      state.address = location.hash;
      if (rest !== input.value) input.value = rest;
    };
    /** An input method first shows letters that are not meant. @param {Event} event */
    const change = ({ type }) => {
      if (type !== 'input') state.isComposing = type === 'compositionstart';
      clearTimeout(state.timer);
      if (!state.isComposing) state.timer = setTimeout(search, DELAY);
    };
    ['input', 'compositionstart', 'compositionend'].forEach(name => input.addEventListener(name, change));
    return () => clearTimeout(state.timer);
  }, []);
  return html`<label class="search"><${Icon} name="search" />
    <input ref=${field} type="search" aria-label=${label} placeholder=${label} autocomplete="off" autocapitalize="none" spellcheck=${false} />
  </label>`;
}
