/** The link that confirms an e-mail address. It waits for a click, because mail filters open links, too. */
import { html, useState } from '../vendor/preact.js';
import { call } from '../client.js';
import { Gate, inWords, useLinkSecret } from '../people/public.js';
import { t } from '../text.js';
import { Form } from '../ui.js';

/** @param {{ path: string[] }} properties */
export default function Confirm({ path: [given] }) {
  const { secret: token, forget } = useLinkSecret('confirm', given);
  const [done, setDone] = useState(/** @type {{ token: string, email: string } | null} */ (null));
  const confirm = async () => {
    const { email } = await call('POST', 'confirm-email', { token }, { credentials: null })
      .catch(error => inWords(error, { NoSuchEntity: 'endedConfirmation', EntityAlreadyExists: 'takenEmail' }));
    forget();
    setDone({ token, email });
  };
  const isDone = done?.token === token;
  return html`<${Gate} title=${t(isDone ? 'signIn.confirmed' : 'signIn.confirmTitle')} icon=${isDone ? 'check' : 'user'}>
    <p class="muted" role="status">${isDone ? t('signIn.confirmedHint', done) : t('signIn.confirmHint')}</p>
    ${!isDone && html`<${Form} key=${token} submit=${t('signIn.confirm')} onSubmit=${confirm} />`}
    <a class="aside" href="#/">${t('signIn.toFiles')}</a>
  <//>`;
}
