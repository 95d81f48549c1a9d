/** Where the person is signed in. */
import { html } from '../vendor/preact.js';
import { call } from '../client.js';
import { dateTime } from '../format.js';
import { setSession } from '../session.js';
import { t } from '../text.js';
import { useLoad } from '../ui.js';
import { deviceOf } from './devices.js';
import { Ask, List } from './parts.js';

/** @typedef {{ id: string, started: string, used: string, address: string | null, user_agent: string | null, current: boolean }} Entry */

/** @param {Entry} entry */
function titleOf(entry) {
  const { browser, system } = deviceOf(entry.user_agent ?? '');
  return browser && system ? t('account.device', { browser, system }) : (browser ?? system ?? t('account.otherDevice'));
}

/** A session that has ended meanwhile is no failure. @param {Entry} entry */
const end = ({ id }) => call('DELETE', 'account/sessions', { id }).catch(error => error.code === 'NoSuchEntity' || Promise.reject(error));

/** @param {{ entry: Entry, onEnd: () => Promise<void> }} properties */
const Session = ({ entry, onEnd }) => html`<div class="lines">${titleOf(entry)}
    <small>${[entry.address, t('account.started', { time: dateTime(entry.started) }), t('account.used', { time: dateTime(entry.used) })].filter(Boolean).join(' · ')}</small>
  </div>
  ${entry.current
    ? html`<span class="badge">${t('account.thisSession')}</span>`
    : html`<${Ask} isPlain isDangerous label=${t('account.endSession')} title=${titleOf(entry)} onSubmit=${onEnd}><p>${t('account.endSessionHint')}</p><//>`}`;

/** @param {{ signIn?: string }} properties the list is read again when the person has a new session */
export function Sessions({ signIn }) {
  const { data, ...list } = useLoad(signal => call('GET', 'account/sessions', undefined, { signal }), [signIn]);
  /** @type {Entry[]} */
  const items = [...(data?.sessions ?? [])].sort((a, b) => Number(b.current) - Number(a.current) || Date.parse(b.used) - Date.parse(a.used));
  const endAll = async () => {
    await call('DELETE', 'sessions');
    setSession(null);
  };
  return html`<${List} title=${t('people.sessions')} list=${{ ...list, items }}
      action=${html`<${Ask} isDangerous label=${t('people.endSessions')} onSubmit=${endAll}><p>${t('people.endSessionsHint')}</p><//>`}>
    ${(/** @type {Entry} */ entry) => html`<${Session} key=${entry.id} entry=${entry} onEnd=${() => end(entry).then(list.reload)} />`}
  <//>`;
}
