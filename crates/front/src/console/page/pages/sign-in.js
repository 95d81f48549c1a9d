/** Sign-in with a password, an access key or a company account. The page keeps the session, and never the password or key. */
import { html, useLayoutEffect, useState } from '../vendor/preact.js';
import { call } from '../client.js';
import { problem, startSignIn } from '../people/provider.js';
import { CodeField, confirmed, Gate, inWords, NewPassword, readCode, Unencrypted } from '../people/public.js';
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

const nameLabel = () => (settings.mail ? 'signIn.nameOrEmail' : 'signIn.name');

export default function SignIn() {
  const [usesKey, setUsesKey] = useState((localStorage.getItem(KEY) ?? (settings.passwords ? 'password' : 'key')) === 'key');
  const [mustChange, setMustChange] = useState(false);
  const [needsCode, setNeedsCode] = useState(false);
  /** @param {Record<string, any>} values */
  const signInWithPassword = async values => {
    const { id, secret, account } = values;
    const stay = Boolean(values.stay);
    const proof = { password: secret, new_password: mustChange ? confirmed(values, 'next') : null, code: readCode(values.code) };
    try {
      enter(await call('POST', 'sign-in', { user: id.trim(), account: account?.trim() || null, ...proof, stay: stay || undefined }, { credentials: null }), stay);
    } catch (/** @type {any} */ error) {
      if (error.code === 'PasswordResetRequired') setMustChange(true);
      else if (error.code === 'SecondFactorRequired') setNeedsCode(true);
      else inWords(error);
    }
  };
  useLayoutEffect(() => /** @type {HTMLElement | null} */ (document.querySelector('input[name=code]'))?.focus(), [needsCode]);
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
      <${Field} label=${t(usesKey ? 'signIn.accessKey' : nameLabel())} name="id" autocomplete="username" autocapitalize="none" required
        onInput=${() => setNeedsCode(false)} />
      <${Field} label=${t(usesKey ? 'signIn.secretKey' : 'signIn.password')} name="secret" type="password" autocomplete="current-password" required />
      ${mustChange && !usesKey && html`<p role="status">${t('signIn.mustChange')}</p>
        <${NewPassword} label=${t('people.newPassword')} name="next" />`}
      ${needsCode && !usesKey && html`<${CodeField} />`}
      ${!usesKey && html`<${Check} label=${t('signIn.stay')} name="stay" hint=${t('signIn.stayHint')} />
        <details><summary>${t('signIn.otherAccount')}</summary><${Field} label=${t('signIn.account')} name="account" /></details>`}
    <//>
    ${!usesKey && html`<a class="aside" href="#/forgot">${t('signIn.forgot')}</a>`}
    ${settings.registration && html`<a class="button" href="#/register">${t('signIn.register')}</a>`}
    <button class="plain muted" onClick=${change}>${t(usesKey ? 'signIn.usePassword' : 'signIn.useKey')}</button>
  <//>`;
}
