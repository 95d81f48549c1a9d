/** "My account": what everybody can do for themselves. */
import { html, useState } from '../vendor/preact.js';
import { call } from '../client.js';
import { session, setSession, toSession } from '../session.js';
import { t } from '../text.js';
import { Field, Form, notify, Page } from '../ui.js';
import { AccessKeys } from '../people/keys.js';
import { Ask } from '../people/parts.js';
import { confirmed, inWords, NewPassword } from '../people/public.js';

export default function Account() {
  const person = session();
  // A new form has empty fields.
  const [changes, setChanges] = useState(0);
  if (!person) return null;
  // People of a directory or identity provider change their password there.
  const isUser = person.arn.includes(':user/') && !/:user\/(ldap|openid)\/.*@\1-\w{8}$/.test(person.arn);
  const isRole = person.arn.includes(':assumed-role/');
  /** A new password ends all sessions, so this is also a new sign-in. @param {Record<string, any>} values */
  const changePassword = async values => {
    const document = { user: person.name, account: person.account, password: values.password, new_password: confirmed(values, 'next') };
    setSession(toSession(await call('POST', 'sign-in', document, { credentials: null }).catch(inWords), person.stays));
    setChanges(changes + 1);
    notify(t('people.passwordChanged'));
  };
  const endSessions = async () => {
    await call('DELETE', 'sessions');
    setSession(null);
  };
  return html`<${Page} title=${t('people.account')} />
    <p>${t('people.signedInAs', { name: person.name })} ${person.isAdministrator && html`<small class="arn">${person.arn}</small>`}</p>
    ${isUser && html`<section class="people narrow"><header><h2>${t('people.changePassword')}</h2></header>
      <${Form} key=${changes} submit=${t('people.changePassword')} onSubmit=${changePassword}>
        <input type="text" name="username" autocomplete="username" value=${person.name} hidden readonly />
        <${Field} label=${t('people.oldPassword')} name="password" type="password" autocomplete="current-password" required />
        <${NewPassword} label=${t('people.newPassword')} name="next" />
      <//><p class="muted">${t('people.changePasswordHint')}</p></section>`}
    ${!isRole && html`<${AccessKeys} />
      <section class="people"><header><h2>${t('people.sessions')}</h2>
        <${Ask} isDangerous label=${t('people.endSessions')} onSubmit=${endSessions}><p>${t('people.endSessionsHint')}</p><//></header>
      <p class="muted">${t('people.sessionsHint')}</p></section>`}`;
}
