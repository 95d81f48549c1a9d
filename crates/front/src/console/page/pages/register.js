/** A person creates the own user: with an invitation, or without one if the server allows it. */
import { html, useState } from '../vendor/preact.js';
import { call } from '../client.js';
import { confirmed, Gate, inWords, NewPassword, Unencrypted, useLinkSecret } from '../people/public.js';
import { settings } from '../settings.js';
import { language, t } from '../text.js';
import { Check, Field, Form, notify, Problem, useLoad } from '../ui.js';
import { enter } from './sign-in.js';

/** @param {{ email: string | null }} properties */
const Waiting = ({ email }) => html`<${Gate} title=${t('signIn.waiting')} icon="history">
  <p class="muted" role="status">${t('signIn.waitingHint')} ${email && t('account.confirmationSent', { email })}</p>
  <a class="button" href="#/sign-in">${t('signIn.title')}</a>
<//>`;

/** @param {{ path: string[] }} properties */
export default function Register({ path: [given] }) {
  const isInvited = location.hash.startsWith('#/invitation');
  const { secret, forget } = useLinkSecret('invitation', isInvited ? given : undefined);
  const code = isInvited ? secret : null;
  const [waiting, setWaiting] = useState(/** @type {{ email: string | null } | null} */ (null));
  const { data, error } = useLoad(async () => {
    if (code === '') throw new Error(t('refusal.missingInvitation'));
    return code ? call('POST', 'invitation', { code }, { credentials: null }).catch(inWords) : {};
  }, [code]);
  /** @param {Record<string, any>} values */
  const register = async values => {
    const email = values.email?.trim() || null;
    const person = { name: values.name.trim() || null, display_name: values.displayName.trim() || null, email, language, asks_first: !isInvited };
    const stay = Boolean(values.stay);
    const reply = await call('POST', 'register', { code, ...person, password: confirmed(values, 'password'), stay }, { credentials: null }).catch(inWords);
    forget();
    if (reply.awaits_approval) return setWaiting({ email });
    history.replaceState(null, '', '#/sign-in');
    enter(reply, stay);
    if (email) notify(t('account.confirmationSent', { email }));
  };
  if (waiting) return html`<${Waiting} email=${waiting.email} />`;
  return html`<${Gate} title=${t(isInvited ? 'signIn.welcome' : 'signIn.register')}>
    <${Problem} error=${error} />
    ${data && html`<${Unencrypted} /><${Form} submit=${t('signIn.create')} onSubmit=${register}>
      <${Field} label=${t('signIn.name')} name="name" autocomplete="username" autocapitalize="none" value=${data.name ?? ''} readonly=${Boolean(data.name)}
        hint=${data.name ? undefined : t('signIn.nameHint')} required />
      <${Field} label=${t('signIn.displayName')} name="displayName" autocomplete="name" hint=${t('account.displayNameHint')} />
      ${settings.mail && html`<${Field} label=${t('signIn.email')} name="email" type="email" autocomplete="email" hint=${t('account.emailHint')} />`}
      <${NewPassword} label=${t('signIn.password')} name="password" />
      ${settings.approval && !isInvited
        ? html`<p class="muted">${t('signIn.needsApproval')}</p>`
        : html`<${Check} label=${t('signIn.stay')} name="stay" hint=${t('signIn.stayHint')} />`}
    <//>`}
    <p class="muted">${t('signIn.hasAccount')} <a href="#/">${t('signIn.title')}</a></p>
  <//>`;
}
