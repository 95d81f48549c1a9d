/** What an administrator does for the account of a person: approval, a link for a new password, and help after a lost phone. */
import { html, useState } from '../vendor/preact.js';
import { call } from '../client.js';
import { dateTime } from '../format.js';
import { t } from '../text.js';
import { Copyable, Dialog } from '../ui.js';
import { deleteUser } from './api.js';
import { Ask } from './parts.js';

/** @param {string} user */
export const loadLogin = user => call('GET', 'login', undefined, { query: { user } });

/** @param {string} user */
export const approve = user => call('POST', 'users/approve', { user });

/** Deletes a user who waits. A selection may have others, and somebody may have approved this one meanwhile. @param {string} user */
export async function refuse(user) {
  if (!(await loadLogin(user)).awaits_approval) throw new Error(t('people.doesNotWait'));
  await deleteUser(user);
}

/** @param {{ name: string, onChange: () => void }} properties */
export const Approval = ({ name, onChange }) => html`<section class="people">
  <header><h2>${t('people.onlyAwaiting')}</h2>
    <${Ask} isPrimary label=${t('people.approve')} title=${name} onSubmit=${() => approve(name).then(onChange)} />
    <${Ask} isDangerous label=${t('people.refuse')} title=${name} onSubmit=${() => refuse(name).then(() => (location.hash = '#/people'))}>
      <p>${t('people.refuseHint')}</p><//>
  </header>
  <p class="muted">${t('people.awaitingHint')}</p>
</section>`;

/** @param {{ name: string, onChange: () => void }} properties */
export const RemoveEmail = ({ name, onChange }) =>
  html`<${Ask} isDangerous label=${t('people.removeEmail')} onSubmit=${() => call('DELETE', 'users/email', { user: name }).then(onChange)}>
    <p>${t('people.removeEmailHint', { name })}</p><//>`;

/** @param {{ login: { display_name: string | null, email: string | null } }} properties */
export const Profile = ({ login: { display_name, email } }) =>
  (display_name || email) && html`<p class="arn"><bdi>${display_name}</bdi>${display_name && email && ' · '}${email}</p>`;

/** @param {{ name: string }} properties */
export function ResetLink({ name }) {
  const [link, setLink] = useState(/** @type {{ token: string, expires: string } | null} */ (null));
  return html`<${Ask} label=${t('people.resetLink')} submit=${t('people.createLink')} onSubmit=${() => call('POST', 'users/reset-link', { user: name }).then(setLink)}>
      <p>${t('people.resetLinkHint', { name })}</p><//>
    ${link && html`<${Dialog} title=${t('people.resetLink')} onClose=${() => setLink(null)}>
      <p>${t('people.resetLinkOnce', { time: dateTime(link.expires) })}</p>
      <${Copyable} label=${t('people.link')} text=${new URL(`./#/reset/${link.token}`, document.baseURI).href} />
    <//>`}`;
}

/** @param {{ name: string, isOn: boolean, onChange: () => void }} properties */
export const SecondFactor = ({ name, isOn, onChange }) => html`<section class="people">
  <header><h2>${t('people.secondFactor')}</h2>
    ${isOn && html`<${Ask} isDangerous label=${t('people.removeFactor')} onSubmit=${() => call('DELETE', 'users/second-factor', { user: name }).then(onChange)}>
      <p>${t('people.removeFactorHint', { name })}</p><//>`}
  </header>
  <p class="muted">${t(isOn ? 'people.factorOn' : 'people.factorOff')}</p>
</section>`;
