/** "Forgot your password?" The page does not learn whether a user exists. */
import { html, useState } from '../vendor/preact.js';
import { call } from '../client.js';
import { Gate, inWords } from '../people/public.js';
import { settings } from '../settings.js';
import { t } from '../text.js';
import { Field, Form } from '../ui.js';

export default function Forgot() {
  const [isSent, setSent] = useState(false);
  /** @param {Record<string, any>} values */
  const ask = async ({ id, account }) => {
    await call('POST', 'forgot-password', { user: id.trim(), account: account.trim() || null }, { credentials: null }).catch(inWords);
    setSent(true);
  };
  return html`<${Gate} title=${t('signIn.forgot')} icon="key">
    <p class="muted" role="status">${t(isSent ? 'signIn.linkSent' : settings.mail ? 'signIn.forgotHint' : 'signIn.askForLink')}</p>
    ${settings.mail && !isSent && html`<${Form} submit=${t('signIn.sendLink')} onSubmit=${ask}>
      <${Field} label=${t('signIn.nameOrEmail')} name="id" autocomplete="username" autocapitalize="none" required />
      <details><summary>${t('signIn.otherAccount')}</summary><${Field} label=${t('signIn.account')} name="account" /></details>
    <//>`}
    <a class="aside" href="#/sign-in">${t('signIn.back')}</a>
  <//>`;
}
