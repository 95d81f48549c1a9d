/** A person creates the own user: with an invitation, or without one if the server allows it. */
import { html, useEffect } from '../vendor/preact.js';
import { call } from '../client.js';
import { confirmed, Gate, inWords, NewPassword, Unencrypted } from '../people/public.js';
import { t } from '../text.js';
import { Field, Form, Problem, useLoad } from '../ui.js';
import { enter } from './sign-in.js';

/** The code of an invitation leaves the address, and so the history, as soon as the page is open. The tab keeps it for a reload. */
const KEY = 'holdall-invitation';

/** @param {{ path: string[] }} properties */
export default function Register({ path: [given] }) {
  const isInvited = location.hash.startsWith('#/invitation');
  const code = isInvited ? given || (sessionStorage.getItem(KEY) ?? '') : null;
  useEffect(() => {
    if (!isInvited || !given) return;
    sessionStorage.setItem(KEY, given);
    history.replaceState(null, '', '#/invitation');
  }, [given]);
  const { data, error } = useLoad(async () => {
    if (code === '') throw new Error(t('refusal.missingInvitation'));
    return code ? call('POST', 'invitation', { code }, { credentials: null }).catch(inWords) : {};
  }, [code]);
  /** @param {Record<string, any>} values */
  const register = async values => {
    const document = { code, name: values.name.trim() || null, password: confirmed(values, 'password') };
    const reply = await call('POST', 'register', document, { credentials: null }).catch(inWords);
    sessionStorage.removeItem(KEY);
    history.replaceState(null, '', '#/sign-in');
    enter(reply);
  };
  return html`<${Gate} title=${t(isInvited ? 'signIn.welcome' : 'signIn.register')}>
    <${Problem} error=${error} />
    ${data && html`<${Unencrypted} /><${Form} submit=${t('signIn.create')} onSubmit=${register}>
      <${Field} label=${t('signIn.name')} name="name" autocomplete="username" autocapitalize="none" value=${data.name ?? ''} readonly=${Boolean(data.name)}
        hint=${data.name ? undefined : t('signIn.nameHint')} required />
      <${NewPassword} label=${t('signIn.password')} name="password" />
    <//>`}
    <p class="muted">${t('signIn.hasAccount')} <a href="#/">${t('signIn.title')}</a></p>
  <//>`;
}
