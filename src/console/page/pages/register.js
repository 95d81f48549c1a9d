/** A person creates the own user: with an invitation, or without one if the server allows it. */
import { html, useEffect } from '../vendor/preact.js';
import { call } from '../client.js';
import { t } from '../text.js';
import { Field, Form, Problem, useLoad } from '../ui.js';
import { enter } from './sign-in.js';

/** Code of the invitation. It leaves the address, and so the history, as soon as the page is open. */
let code = '';

/** @param {{ path: string[] }} properties */
export default function Register({ path: [given] }) {
  if (given) code = given;
  useEffect(() => {
    if (given) history.replaceState(null, '', '#/invitation');
  }, [given]);
  const isInvited = location.hash.startsWith('#/invitation');
  const { data, error } = useLoad(async () => (isInvited ? call('POST', 'invitation', { code }, { credentials: null }) : {}), [code]);
  /** @param {Record<string, any>} values */
  const register = async ({ name, password }) => {
    const reply = await call('POST', 'register', { code: isInvited ? code : null, name: name || null, password }, { credentials: null });
    code = '';
    history.replaceState(null, '', '#/');
    enter(reply);
  };
  return html`<main class="narrow">
    <h1>${t(isInvited ? 'signIn.welcome' : 'signIn.register')}</h1>
    <${Problem} error=${error} />
    ${data && html`<${Form} submit=${t('signIn.create')} onSubmit=${register}>
      <${Field} label=${t('signIn.name')} name="name" autocomplete="username" autocapitalize="none" value=${data.name ?? ''} readonly=${Boolean(data.name)} required />
      <${Field} label=${t('signIn.password')} name="password" type="password" autocomplete="new-password" hint=${t('people.passwordHint')} required />
    <//>`}
    <p><a href="#/">${t('signIn.title')}</a></p>
  </main>`;
}
