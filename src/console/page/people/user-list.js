/** The list of users: search, state and usage, and changes of many at once. */
import { html, useEffect, useState } from '../vendor/preact.js';
import { call, iam, value } from '../client.js';
import { size } from '../format.js';
import { session } from '../session.js';
import { t } from '../text.js';
import { describe, Empty, notify, Problem, Progress, Time } from '../ui.js';
import { explain, members } from './api.js';
import { Ask, QuotaField, toQuota } from './parts.js';
import { More, SearchField, useSearch } from './search.js';

/** @typedef {{ disabled: boolean, password: object | null, home: { bytes: number, quota: number | null } | null }} Login */

/** Users that are shown at first. Each needs a request of its own. */
const STEP = 50;

/** Requests at the same time. */
const PARALLEL = 4;

/** @param {string} name */
export const addressOf = name => `#/people/${encodeURIComponent(name)}`;

/** @param {string | null} after @param {AbortSignal} signal */
async function loadUsers(after, signal) {
  const document = await iam('iam', 'ListUsers', { MaxItems: '1000', ...(after && { Marker: after }) }, { signal });
  const items = members(document, 'Users').map(member => ({ name: value(member, 'UserName'), created: value(member, 'CreateDate') }));
  return { items, next: value(document, 'IsTruncated') === 'true' ? value(document, 'Marker') : null };
}

/** @param {string} user @param {AbortSignal} [signal] @returns {Promise<Login>} */
const loadLogin = (user, signal) => call('GET', 'login', undefined, { query: { user }, signal });

/** @param {string[]} names @param {(name: string) => Promise<any>} work */
function forEach(names, work) {
  const waiting = names.values();
  return Promise.all(Array.from({ length: PARALLEL }, async () => {
    for (let next = waiting.next(); !next.done; next = waiting.next()) await work(next.value);
  }));
}

/** Loads state and usage of the users that are shown. They are `null` where the reader may not see them. @param {string[]} names */
function useLogins(names) {
  const [logins, setLogins] = useState(() => /** @type {Map<string, Login | null>} */ (new Map()));
  const [round, setRound] = useState(0);
  useEffect(() => {
    const abort = new AbortController();
    forEach(names.filter(name => !logins.has(name)), async name => {
      const login = await loadLogin(name, abort.signal).catch(() => null);
      if (!abort.signal.aborted) setLogins(logins => new Map(logins).set(name, login));
    });
    return () => abort.abort();
  }, [names.join('/'), round]);
  const reload = () => {
    setLogins(new Map());
    setRound(round => round + 1);
  };
  return { logins, reload };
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
 * @param {{ names: string[], onDone: (failures: [string, string][]) => void, onClear: () => void }} properties
 */
function Changes({ names, onDone, onClear }) {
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
    <${Ask} isDangerous label=${t('people.disable')} onSubmit=${() => apply(name => setDisabled(name, true))}>${who}<p>${t('people.disableUserHint')}</p><//>
    <${Ask} label=${t('people.enable')} onSubmit=${() => apply(name => setDisabled(name, false))}>${who}<//>
    <${Ask} label=${t('people.setQuota')} onSubmit=${(/** @type {any} */ { quota }) => apply(name => setQuota(name, toQuota(quota)))}>${who}<${QuotaField} /><//>
    <button class="plain" onClick=${onClear}>${t('people.clearSelection')}</button>
  </div>`;
}

/** @param {{ login: Login }} properties */
const State = ({ login }) =>
  html`<span class=${`badge ${login.disabled ? 'warning' : ''}`}>${t(login.disabled ? 'people.stateDisabled' : 'people.stateActive')}</span>`;

/** @param {{ home: Login['home'] }} properties */
function Usage({ home }) {
  if (!home) return html`<small>${t('people.noHome')}</small>`;
  if (home.quota === null) return html`<small>${size(home.bytes)}</small>`;
  const label = t('people.usedOf', { used: size(home.bytes), quota: size(home.quota) });
  return html`<small>${label}</small><${Progress} label=${label} value=${home.bytes} max=${home.quota} />`;
}

export function UserList() {
  const search = useSearch(loadUsers, STEP);
  const names = search.rows.map(({ name }) => name);
  const { logins, reload } = useLogins(names);
  const [selected, setSelected] = useState(() => /** @type {Set<string>} */ (new Set()));
  const [failures, setFailures] = useState(/** @type {[string, string][]} */ ([]));
  /** @param {string[]} some @param {string} label */
  const box = (some, label) => {
    const isOn = some.every(name => selected.has(name));
    const toggle = () => setSelected(new Set(isOn ? [...selected].filter(name => !some.includes(name)) : [...selected, ...some]));
    return html`<label><input type="checkbox" checked=${isOn} onChange=${toggle} /><span class="hidden">${label}</span></label>`;
  };
  /** Users that were not changed stay selected, for another attempt. @param {[string, string][]} failed */
  const finish = failed => {
    setFailures(failed);
    setSelected(new Set(failed.map(([name]) => name)));
    reload();
  };
  return html`<${SearchField} label=${t('people.findUser')} search=${search} />
    <${Problem} error=${explain(search.error)} />
    ${selected.size > 0 && html`<${Changes} names=${[...selected]} onDone=${finish} onClear=${() => (setSelected(new Set()), setFailures([]))} />`}
    ${failures.length > 0 && html`<div class="problem" role="alert">${t('people.notChanged', { number: failures.length })}
      <ul>${failures.map(([name, reason]) => html`<li><b>${name}</b>: ${reason}</li>`)}</ul></div>`}
    ${!search.error && !search.isLoading && names.length === 0 && html`<${Empty} icon="people" title=${t(search.read > 0 ? 'people.noSuchUser' : 'people.none')} />`}
    ${names.length > 0 && html`<table class="users" aria-label=${t('people.users')}>
      <thead><tr>
        <th class="pick">${box(names, t('people.selectShown'))}</th><th>${t('people.name')}</th><th class="state">${t('people.state')}</th>
        <th class="usage">${t('people.used')}</th><th class="since">${t('people.created')}</th>
      </tr></thead>
      <tbody>${search.rows.map(({ name, created }) => {
        const login = logins.get(name);
        return html`<tr key=${name}>
          <td class="pick">${box([name], t('people.select', { name }))}</td><td><a href=${addressOf(name)}>${name}</a></td>
          <td class="state">${login && html`<${State} login=${login} />`}</td><td class="usage">${login && html`<${Usage} home=${login.home} />`}</td>
          <td class="since"><small><${Time} date=${created} /></small></td>
        </tr>`;
      })}</tbody>
    </table>`}
    <${More} search=${search} />`;
}
