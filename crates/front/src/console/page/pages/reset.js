/** The link with which a person chooses a new password. It comes by mail, or from an administrator. */
import { html, useState } from '../vendor/preact.js';
import { call } from '../client.js';
import { confirmed, Gate, inWords, NewPassword, Unencrypted, useLinkSecret } from '../people/public.js';
import { t } from '../text.js';
import { Form, Problem, useLoad } from '../ui.js';

/** Without a password, it only checks the token. @param {{ token: string, password?: string }} document */
const reset = document => call('POST', 'reset-password', document, { credentials: null }).catch(error => inWords(error, { NoSuchEntity: 'endedReset' }));

/** @param {{ path: string[] }} properties */
export default function Reset({ path: [given] }) {
  const { secret: token, forget } = useLinkSecret('reset', given);
  const [used, setUsed] = useState(/** @type {string | null} */ (null));
  const { data, error } = useLoad(() => reset({ token }), [token]);
  /** @param {Record<string, any>} values */
  const save = async values => {
    await reset({ token, password: confirmed(values, 'password') });
    forget();
    setUsed(token);
  };
  if (used === token) {
    return html`<${Gate} title=${t('signIn.resetDone')} icon="check">
      <p class="muted" role="status">${t('signIn.resetDoneHint', { name: data?.user })}</p>
      <p class="muted">${t('signIn.resetEnded')}</p>
      <a class="button primary" href="#/sign-in">${t('signIn.title')}</a>
    <//>`;
  }
  return html`<${Gate} title=${t('signIn.resetTitle')} icon="key">
    ${error && html`<${Problem} error=${error} /><a class="button" href="#/forgot">${t('signIn.newLink')}</a>`}
    ${data && html`<p class="muted">${t('signIn.resetFor', { name: data.user })}</p><${Unencrypted} />
      <${Form} key=${token} submit=${t('people.save')} onSubmit=${save}>
        <input type="text" name="username" autocomplete="username" value=${data.user} hidden readonly />
        <${NewPassword} label=${t('people.newPassword')} name="password" />
        <p class="caution">${t('signIn.resetEnds')}</p>
      <//>`}
  <//>`;
}
