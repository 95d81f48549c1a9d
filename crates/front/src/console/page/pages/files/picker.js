/** A field that suggests colleagues while somebody types a name. Strangers are reached only by their whole user name. */
import { html, useId, useState } from '../../vendor/preact.js';
import { call } from '../../client.js';
import { t } from '../../text.js';
import { Field, useLoad } from '../../ui.js';
import { Avatar, fullName } from './author.js';

/** @typedef {import('./author.js').Person} Person */
/** @typedef {{ text: string, person?: Person }} Picked */

const SHOWN_MAX = 6;

/** Milliseconds without typing before the server searches all users. */
const PAUSE = 250;

/** @param {string} text */
const fold = text => text.normalize('NFKD').toLowerCase().replace(/[\u0300-\u036f]/g, '');

/** @param {string} text @param {AbortSignal} signal @returns {Promise<Person[]>} */
async function searchUsers(text, signal) {
  await new Promise(resolve => setTimeout(resolve, PAUSE));
  signal.throwIfAborted();
  return (await call('POST', 'users/search', { text }, { signal })).users.filter((/** @type {any} */ user) => !user.disabled);
}

/**
 * People who may not list anybody get no suggestions, and the field still takes a user name.
 * @param {{ value: Picked, onChange: (value: Picked) => void, searchesAll: boolean }} properties
 */
export function Picker({ value: { text, person }, onChange, searchesAll }) {
  const id = useId();
  const [active, setActive] = useState(-1);
  const words = person ? [] : fold(text).split(/\s+/).filter(Boolean);
  const { data: colleagues = [] } = useLoad(async signal => /** @type {Person[]} */ ((await call('GET', 'files/colleagues', undefined, { signal })).people), []);
  const { data: users = [] } = useLoad(async signal => (searchesAll && words.length > 0 ? searchUsers(text, signal) : []), [text]);
  const found = [...new Map([...users, ...colleagues].map(one => [one.id, one])).values()]
    .filter(one => words.length > 0 && words.every(word => fold(fullName(one)).includes(word)))
    .sort((a, b) => fullName(a).length - fullName(b).length || fullName(a).localeCompare(fullName(b)))
    .slice(0, SHOWN_MAX);
  /** @param {Picked} value */
  const change = value => {
    setActive(-1);
    onChange(value);
  };
  const pick = (/** @type {Person} */ person) => change({ text: fullName(person), person });
  /** @param {KeyboardEvent} event */
  const key = event => {
    // An input method uses the same keys.
    if (found.length === 0 || event.isComposing) return;
    if (event.key === 'ArrowDown') setActive((active + 1) % found.length);
    else if (event.key === 'ArrowUp') setActive(active > 0 ? active - 1 : found.length - 1);
    // A half-typed name can be the user name of a stranger, so Enter does not send it.
    else if (event.key === 'Enter') pick(found[active] ?? found[0]);
    else return;
    event.preventDefault();
  };
  return html`<div>
    <${Field} label=${t('members.userName')} name="name" required autocomplete="off" autocapitalize="none" spellcheck=${false} role="combobox"
      aria-autocomplete="list" aria-expanded=${found.length > 0} aria-controls=${id} aria-activedescendant=${found[active] ? `${id}-${active}` : null}
      hint=${found.length === 0 && t('members.nameHint')} value=${text} onInput=${(/** @type {any} */ event) => change({ text: event.target.value })} onKeyDown=${key} />
    <ul id=${id} class="suggestions" role="listbox" aria-label=${t('members.colleagues')} hidden=${found.length === 0}>
      ${found.map((one, index) => html`<li key=${one.id} id=${`${id}-${index}`} role="option" aria-selected=${index === active} onClick=${() => pick(one)}>
        <${Avatar} person=${one} />${fullName(one)}
      </li>`)}
    </ul>
  </div>`;
}
