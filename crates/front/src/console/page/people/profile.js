/** The display name and the e-mail address in "My account". */
import { html } from '../vendor/preact.js';
import { call } from '../client.js';
import { session, setSession } from '../session.js';
import { settings } from '../settings.js';
import { language, t } from '../text.js';
import { Field } from '../ui.js';
import { Ask } from './parts.js';
import { inWords } from './public.js';

/**
 * @typedef {object} Account
 * @property {string | null} display_name
 * @property {string | null} email confirmed
 * @property {string | null} pending_email
 * @property {boolean} second_factor
 * @property {number} recovery_codes that are left
 */

/** @typedef {{ account: Account, onChange: () => void }} Properties */

/** Who finds an open browser cannot take over the account without the password. */
export const OwnPassword = () => html`<${Field} label=${t('account.yourPassword')} name="password" type="password" autocomplete="current-password" required />`;

/** @param {Properties} properties */
export function DisplayName({ account, onChange }) {
  /** @param {Record<string, any>} values */
  const save = async ({ displayName }) => {
    await call('PUT', 'account', { display_name: displayName.trim(), language }).catch(inWords);
    const current = session();
    if (current) setSession({ ...current, displayName: displayName.trim() || null });
    onChange();
  };
  return html`<section class="people" aria-label=${t('account.displayName')}>
    <header><h2>${t('account.displayName')}</h2>
      <${Ask} label=${t('people.edit')} title=${t('account.displayName')} submit=${t('people.save')} onSubmit=${save}>
        <${Field} label=${t('account.displayName')} name="displayName" autocomplete="name" value=${account.display_name ?? ''} hint=${t('account.displayNameHint')} />
      <//>
    </header>
    ${account.display_name ? html`<p class="lines">${account.display_name}</p>` : html`<p class="muted">${t('account.noDisplayName')}</p>`}
  </section>`;
}

/** @param {Properties} properties */
export function Email({ account: { email, pending_email: pending }, onChange }) {
  /** Without an address, it removes the present one. @param {Record<string, any>} values */
  const save = async ({ email = '', password }) => {
    await call('PUT', 'account/email', { email: email.trim(), password, language })
      .catch(error => inWords(error, { ServiceUnavailable: 'mailFailed', NotImplemented: 'mailFailed', EntityAlreadyExists: 'takenEmail' }));
    onChange();
  };
  const label = t(pending ? 'account.sendAgain' : email ? 'people.edit' : 'people.add');
  return html`<section class="people" aria-label=${t('account.email')}>
    <header><h2>${t('account.email')}</h2>
      ${settings.mail && html`<${Ask} label=${label} title=${t('account.email')} submit=${t('signIn.sendLink')} onSubmit=${save}>
        <${Field} label=${t('account.email')} name="email" type="email" autocomplete="email" value=${pending ?? email ?? ''} required /><${OwnPassword} />
      <//>`}
      ${(email || pending) && html`<${Ask} isDangerous label=${t('people.remove')} title=${t('account.email')} onSubmit=${save}>
        <p>${t('account.removeEmailHint')}</p><${OwnPassword} />
      <//>`}
    </header>
    ${email && html`<p class="lines">${email} <span class="badge">${t('account.isConfirmed')}</span></p>`}
    ${pending && html`<p class="caution lines" role="status">${t('account.confirmationSent', { email: pending })}</p>`}
    ${!email && !pending && html`<p class="muted">${t('people.none')} ${t('account.emailHint')}</p>`}
  </section>`;
}
