/** The list of users: search, state and usage, and changes of many at once. */
import { html, useState } from '../vendor/preact.js';
import { call } from '../client.js';
import { size, usage } from '../format.js';
import { session } from '../session.js';
import { t } from '../text.js';
import { describe, Empty, notify, Problem, Progress, ShortTime } from '../ui.js';
import { explain } from './api.js';
import { Ask, QuotaField, toQuota } from './parts.js';
import { More, SearchField } from './search.js';
import { approve, loadLogin, refuse } from './user-account.js';
import { useUsers } from './user-search.js';

/** @typedef {import('./user-search.js').User} User */

/** Requests at the same time. */
const PARALLEL = 4;

/** @param {string} name */
export const addressOf = name => `#/people/${encodeURIComponent(name)}`;

/** @param {string[]} names @param {(name: string) => Promise<any>} work */
function forEach(names, work) {
  const waiting = names.values();
  return Promise.all(Array.from({ length: PARALLEL }, async () => {
    for (let next = waiting.next(); !next.done; next = waiting.next()) await work(next.value);
  }));
}

/** @param {string} user @param {boolean} disabled */
async function setDisabled(user, disabled) {
  // The changes of all other users would fail afterwards.
  if (disabled && session()?.arn.endsWith(`/${user}`) && session()?.arn.includes(':user/')) throw new Error(t('people.notYourself'));
  await call('PUT', 'login', { user, disabled });
}

/** Changes a quota. The same call would give a home to a user who is meant to have none. @param {string} user @param {number | null} quota */
async function setQuota(user, quota) {
  if (!(await loadLogin(user)).home) throw new Error(t('people.hasNoHome'));
  await call('PUT', 'home', { user, quota });
}

/**
 * Buttons that change all selected users. One failure does not stop the rest.
 * @param {{ names: string[], someWait: boolean, onDone: (failures: [string, string][]) => void, onClear: () => void }} properties
 */
function Changes({ names, someWait, onDone, onClear }) {
  const [done, setDone] = useState(/** @type {number | null} */ (null));
  /** @param {(name: string) => Promise<void>} change */
  const apply = async change => {
    /** @type {[string, string][]} */
    const failures = [];
    setDone(0);
    await forEach(names, async name => {
      await change(name).catch(error => failures.push([name, describe(explain(error))]));
      setDone(done => (done ?? 0) + 1);
    });
    setDone(null);
    if (failures.length < names.length) notify(t('people.changedMany', { number: names.length - failures.length }));
    onDone(failures.sort());
  };
  const who = html`<p class="chosen">${names.slice(0, 20).join(', ')}${names.length > 20 && ` … (${names.length})`}</p>
    ${done !== null && html`<${Progress} label=${t('people.progress')} value=${done} max=${names.length} />`}`;
  return html`<div class="many">
    <b role="status">${t('people.selected', { number: names.length })}</b>
    ${someWait && html`<${Ask} isPrimary label=${t('people.approve')} onSubmit=${() => apply(approve)}>${who}<//>
      <${Ask} isDangerous label=${t('people.refuse')} onSubmit=${() => apply(refuse)}>${who}<p>${t('people.refuseHint')}</p><//>`}
    <${Ask} isDangerous label=${t('people.disable')} onSubmit=${() => apply(name => setDisabled(name, true))}>${who}<p>${t('people.disableUserHint')}</p><//>
    <${Ask} label=${t('people.enable')} onSubmit=${() => apply(name => setDisabled(name, false))}>${who}<//>
    <${Ask} label=${t('people.setQuota')} onSubmit=${(/** @type {any} */ { quota }) => apply(name => setQuota(name, toQuota(quota)))}>${who}<${QuotaField} /><//>
    <button class="plain" onClick=${onClear}>${t('people.clearSelection')}</button>
  </div>`;
}

/** @param {{ user: User }} properties */
function State({ user }) {
  const state = user.awaits_approval ? 'stateAwaiting' : user.disabled ? 'stateDisabled' : 'stateActive';
  return html`<span class=${`badge ${state === 'stateActive' ? '' : 'warning'}`}>${t(`people.${state}`)}</span>`;
}

/** @param {{ user: User }} properties */
function Usage({ user: { home, has_password } }) {
  // The reader may not see this user's home.
  if (has_password === null) return null;
  if (!home) return html`<small>${t('people.noHome')}</small>`;
  if (home.quota === null) return html`<small>${size(home.bytes)}</small>`;
  const [used, quota] = Object.values(usage(home.bytes, home.quota)).map(text => text.replaceAll(' ', '\u00a0'));
  const label = t('people.usedOf', { used, quota });
  return html`<small>${label}</small><${Progress} label=${label} value=${home.bytes} max=${home.quota} />`;
}

/** @param {{ onChoose: (state: string) => void }} properties */
const StateFilter = ({ onChoose }) => html`<select aria-label=${t('people.state')} onChange=${(/** @type {any} */ event) => onChoose(event.target.value)}>
  <option value="">${t('people.allUsers')}</option>
  <option value="awaiting">${t('people.onlyAwaiting')}</option>
  <option value="disabled">${t('people.onlyDisabled')}</option>
</select>`;

export function UserList() {
  const search = useUsers();
  const names = search.rows.map(({ name }) => name);
  const [selected, setSelected] = useState(() => /** @type {Set<string>} */ (new Set()));
  const [failures, setFailures] = useState(/** @type {[string, string][]} */ ([]));
  /** @param {string[]} some @param {string} label */
  const box = (some, label) => {
    const isOn = some.every(name => selected.has(name));
    const toggle = () => setSelected(new Set(isOn ? [...selected].filter(name => !some.includes(name)) : [...selected, ...some]));
    return html`<label><input type="checkbox" checked=${isOn} onChange=${toggle} /><span class="hidden">${label}</span></label>`;
  };
  const someWait = search.rows.some(user => user.awaits_approval && selected.has(user.name));
  /** Users that were not changed stay selected, for another attempt. @param {[string, string][]} failed */
  const finish = failed => {
    setFailures(failed);
    setSelected(new Set(failed.map(([name]) => name)));
    search.reload();
  };
  return html`<div class="finders"><${SearchField} label=${t('people.findUser')} search=${search} /><${StateFilter} onChoose=${search.filter} /></div>
    <${Problem} error=${explain(search.error)} />
    ${selected.size > 0 && html`<${Changes} names=${[...selected]} someWait=${someWait} onDone=${finish} onClear=${() => (setSelected(new Set()), setFailures([]))} />`}
    ${failures.length > 0 && html`<div class="problem" role="alert">${t('people.notChanged', { number: failures.length })}
      <ul>${failures.map(([name, reason]) => html`<li><b>${name}</b>: ${reason}</li>`)}</ul></div>`}
    ${!search.error && !search.isLoading && names.length === 0 && html`<${Empty} icon="people" title=${t(search.text ? 'people.noSuchUser' : search.state ? 'people.nobodyInState' : 'people.none')} />`}
    ${names.length > 0 && html`<table class="users" aria-label=${t('people.users')}>
      <thead><tr>
        <th class="pick">${box(names, t('people.selectShown'))}</th><th>${t('people.name')}</th><th class="state">${t('people.state')}</th>
        <th class="usage">${t('people.used')}</th><th class="since">${t('people.created')}</th>
      </tr></thead>
      <tbody>${search.rows.map(user => html`<tr key=${user.name}>
        <td class="pick">${box([user.name], t('people.select', { name: user.name }))}</td>
        <td><a href=${addressOf(user.name)}>${user.name}</a>${[user.display_name, user.email].map(text => text && html` <small><bdi>${text}</bdi></small>`)}</td>
        <td class="state"><${State} user=${user} /></td><td class="usage"><${Usage} user=${user} /></td>
        <td class="since"><small><${ShortTime} date=${user.created} /></small></td>
      </tr>`)}</tbody>
    </table>`}
    <${More} search=${search} />`;
}
