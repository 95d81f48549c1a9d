/** Sign-in with a password, an access key or a company account. The page keeps the session, and never the password or key. */
import { html, useState } from '../vendor/preact.js';
import { call } from '../client.js';
import { problem, startSignIn } from '../people/provider.js';
import { setSession, toSession } from '../session.js';
import { settings } from '../settings.js';
import { t } from '../text.js';
import { Field, Form, Problem } from '../ui.js';

const KEY = 'holdall-sign-in';

/** Opens the home folder of a person who has just signed in. @param {Record<string, any>} reply */
export function enter(reply) {
  if (reply.home && /^#?\/?$/.test(location.hash)) location.hash = `#/files/${reply.home}/`;
  setSession(toSession(reply));
}

/** The secret key signs the request and does not leave the browser. @param {Record<string, any>} values */
async function signInWithKey({ id, secret }) {
  const credentials = { id: id.trim(), secret: secret.trim() };
  enter(await call('POST', 'session', undefined, { credentials }));
}

export default function SignIn() {
  const [usesKey, setUsesKey] = useState((localStorage.getItem(KEY) ?? (settings.passwords ? 'password' : 'key')) === 'key');
  const [mustChange, setMustChange] = useState(false);
  /** @param {Record<string, any>} values */
  const signInWithPassword = async ({ id, secret, account, next }) => {
    const document = { user: id.trim(), password: secret, account: account?.trim() || null, new_password: next || null };
    try {
      enter(await call('POST', 'sign-in', document, { credentials: null }));
    } catch (/** @type {any} */ error) {
      if (error.code !== 'PasswordResetRequired') throw error;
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
    html`<p><button class="primary wide" onClick=${() => startSignIn(clientId).catch(setFailure)}>${t('signIn.with', { name: label || t('signIn.company') })}</button></p>`;
  return html`<main class="narrow">
    <h1>${t('signIn.title')}</h1>
    <${Problem} error=${failure} />
    ${settings.provider && button(settings.provider.label)}
    ${settings.providers.map(({ label, client_id }) => button(label, client_id))}
    <${Form} key=${usesKey} submit=${t('signIn.submit')} onSubmit=${usesKey ? signInWithKey : signInWithPassword}>
      <${Field} label=${t(usesKey ? 'signIn.accessKey' : 'signIn.name')} name="id" autocomplete="username" autocapitalize="none" required />
      <${Field} label=${t(usesKey ? 'signIn.secretKey' : 'signIn.password')} name="secret" type="password" autocomplete="current-password" required />
      ${mustChange && !usesKey && html`<p role="status">${t('signIn.mustChange')}</p>
        <${Field} label=${t('people.newPassword')} name="next" type="password" autocomplete="new-password" hint=${t('people.passwordHint')} required />`}
      ${!usesKey && html`<details><summary>${t('signIn.otherAccount')}</summary><${Field} label=${t('signIn.account')} name="account" /></details>`}
    <//>
    <p><button class="plain" onClick=${change}>${t(usesKey ? 'signIn.usePassword' : 'signIn.useKey')}</button></p>
    ${settings.registration && html`<p><a href="#/register">${t('signIn.register')}</a></p>`}
  </main>`;
}
