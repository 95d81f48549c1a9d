/** Sign-in with a password, an access key or a company account. The page keeps the session, and never the password or key. */
import { html, useState } from '../vendor/preact.js';
import { call } from '../client.js';
import { problem, startSignIn } from '../people/provider.js';
import { confirmed, Gate, inWords, NewPassword, Unencrypted } from '../people/public.js';
import { followsAnother, setSession, toSession } from '../session.js';
import { settings } from '../settings.js';
import { t } from '../text.js';
import { Check, Field, Form, Problem } from '../ui.js';

const KEY = 'holdall-sign-in';

/** Starts the session. The person sees the page that they have asked for, or else their files. @param {Record<string, any>} reply */
export function enter(reply, stays = false) {
  if (followsAnother(reply.arn) || /^#?\/?(sign-in)?$/.test(location.hash)) location.hash = reply.home ? `#/files/${reply.home}/` : '#/';
  setSession(toSession(reply, stays));
}

/** The secret key signs the request and does not leave the browser. @param {Record<string, any>} values */
async function signInWithKey({ id, secret }) {
  const credentials = { id: id.trim(), secret: secret.trim() };
  enter(await call('POST', 'session', undefined, { credentials }).catch(inWords));
}

export default function SignIn() {
  const [usesKey, setUsesKey] = useState((localStorage.getItem(KEY) ?? (settings.passwords ? 'password' : 'key')) === 'key');
  const [mustChange, setMustChange] = useState(false);
  /** @param {Record<string, any>} values */
  const signInWithPassword = async values => {
    const { id, secret, account, stay } = values;
    const document = { user: id.trim(), password: secret, account: account?.trim() || null, new_password: mustChange ? confirmed(values, 'next') : null };
    try {
      enter(await call('POST', 'sign-in', document, { credentials: null }), Boolean(stay));
    } catch (/** @type {any} */ error) {
      if (error.code !== 'PasswordResetRequired') inWords(error);
      setMustChange(true);
    }
  };
  const change = () => {
    localStorage.setItem(KEY, usesKey ? 'password' : 'key');
    setUsesKey(!usesKey);
  };
  const [failure, setFailure] = useState(problem);
  /** @param {string} label @param {string} [clientId] */
  const button = (label, clientId) =>
    html`<button class="primary" onClick=${() => startSignIn(clientId).catch(setFailure)}>${t('signIn.with', { name: label || t('signIn.company') })}</button>`;
  return html`<${Gate} title=${t('signIn.title')}>
    <${Unencrypted} />
    <${Problem} error=${failure} />
    ${settings.provider && button(settings.provider.label)}
    ${settings.providers.map(({ label, client_id }) => button(label, client_id))}
    <${Form} key=${usesKey} submit=${t('signIn.submit')} onSubmit=${usesKey ? signInWithKey : signInWithPassword}>
      <${Field} label=${t(usesKey ? 'signIn.accessKey' : 'signIn.name')} name="id" autocomplete="username" autocapitalize="none" required />
      <${Field} label=${t(usesKey ? 'signIn.secretKey' : 'signIn.password')} name="secret" type="password" autocomplete="current-password" required />
      ${mustChange && !usesKey && html`<p role="status">${t('signIn.mustChange')}</p>
        <${NewPassword} label=${t('people.newPassword')} name="next" />`}
      ${!usesKey && html`<${Check} label=${t('signIn.stay')} name="stay" hint=${t('signIn.stayHint')} />
        <details><summary>${t('signIn.otherAccount')}</summary><${Field} label=${t('signIn.account')} name="account" /></details>`}
    <//>
    ${settings.registration && html`<a class="button" href="#/register">${t('signIn.register')}</a>`}
    <button class="plain muted" onClick=${change}>${t(usesKey ? 'signIn.usePassword' : 'signIn.useKey')}</button>
  <//>`;
}
