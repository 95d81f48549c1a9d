/** "My account": what everybody can do for themselves. */
import { html, useState } from '../vendor/preact.js';
import { call } from '../client.js';
import { session, setSession, toSession } from '../session.js';
import { t } from '../text.js';
import { Field, Form, notify, Page, Problem, useLoad } from '../ui.js';
import { Drive } from '../people/drive.js';
import { AccessKeys } from '../people/keys.js';
import { DisplayName, Email } from '../people/profile.js';
import { CodeField, confirmed, inWords, NewPassword, readCode } from '../people/public.js';
import { SecondFactor } from '../people/second-factor.js';
import { Sessions } from '../people/sessions.js';
import { settings } from '../settings.js';

/** @param {{ person: import('../session.js').Session, needsCode: boolean }} properties */
function Password({ person, needsCode }) {
  // A new form has empty fields.
  const [changes, setChanges] = useState(0);
  /** A new password ends all sessions, so this is also a new sign-in. @param {Record<string, any>} values */
  const change = async values => {
    const proof = { password: values.password, new_password: confirmed(values, 'next'), code: readCode(values.code) };
    const document = { user: person.name, account: person.account, ...proof, stay: Boolean(person.stays) };
    setSession(toSession(await call('POST', 'sign-in', document, { credentials: null }).catch(inWords), person.stays));
    setChanges(changes + 1);
    notify(t('people.passwordChanged'));
  };
  return html`<section class="people narrow"><header><h2>${t('people.changePassword')}</h2></header>
    <${Form} key=${changes} submit=${t('people.changePassword')} onSubmit=${change}>
      <input type="text" name="username" autocomplete="username" value=${person.name} hidden readonly />
      <${Field} label=${t('people.oldPassword')} name="password" type="password" autocomplete="current-password" required />
      <${NewPassword} label=${t('people.newPassword')} name="next" />
      ${needsCode && html`<${CodeField} />`}
    <//><p class="muted">${t('people.changePasswordHint')}</p></section>`;
}

export default function Account() {
  const person = session();
  const { data: account, error, reload } = useLoad(async signal => (person?.arn.includes(':user/') ? call('GET', 'account', undefined, { signal }) : null), []);
  if (!person) return null;
  const isRole = person.arn.includes(':assumed-role/');
  return html`<${Page} title=${t('people.account')} />
    <p>${t('people.signedInAs', { name: person.name })} ${person.isAdministrator && html`<small class="arn">${person.arn}</small>`}</p>
    <${Problem} error=${error} />
    ${account && html`<${DisplayName} account=${account} onChange=${reload} />`}
    ${account?.has_password && html`${(settings.mail || account.email) && html`<${Email} account=${account} onChange=${reload} />`}
      <${Password} person=${person} needsCode=${account.second_factor} />
      <${SecondFactor} account=${account} onChange=${reload} />`}
    ${account && settings.webdav && html`<${Drive} key=${person.signIn} />`}
    ${!isRole && (account !== undefined || error) && html`<${Sessions} signIn=${person.signIn} /><${AccessKeys} />`}`;
}
