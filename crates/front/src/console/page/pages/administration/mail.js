/** The mail queue, and a test mail. */
import { html } from '../../vendor/preact.js';
import { count, dateTime } from '../../format.js';
import { Field, Form, notify, Page, useLoad } from '../../ui.js';
import { admin, Facts, Refusal, useChange, useRefresh, words } from './api.js';

const EXAMPLE = `HOLDALL_MAIL_SERVER=smtp://mail.example.com:587
HOLDALL_MAIL_FROM=files@example.com
HOLDALL_MAIL_USER=files
HOLDALL_MAIL_PASSWORD=…
HOLDALL_CONSOLE_URL=${location.origin}`;

/** @param {{ mail: any, reload: () => void }} properties */
function Queue({ mail, reload }) {
  const change = useChange(reload);
  const hasFailed = mail.last_failed && mail.last_failed > (mail.last_accepted ?? '');
  /** @param {Record<string, string>} values */
  const test = async ({ to }) => {
    await admin('POST', 'mail/test', { to });
    notify(words('testQueued'));
    reload();
  };
  return html`<div class="cards">
    <section class="card">
      <h2>${words('mailQueue')}</h2>
      ${mail.held && html`<p class="problem">${words('mailHeld')}</p>`}
      <${Facts} lines=${[
        [words('waiting'), count(mail.waiting)],
        [words('lastAccepted'), mail.last_accepted ? dateTime(mail.last_accepted) : words('protectionNone')],
        [words('lastFailure'), mail.last_failed && dateTime(mail.last_failed)],
      ]} />
      ${mail.last_error && html`<p class=${`sentence ${hasFailed ? 'problem' : 'muted'}`}>${mail.last_error}</p>`}
      <${Refusal} error=${change.error} />
      ${hasFailed && mail.waiting > 0 && html`<button onClick=${() => change.run(() => admin('POST', 'jobs/mail/start'))}>${words('retryMail')}</button>`}
    </section>
    <section class="card">
      <h2>${words('testMail')}</h2>
      <${Form} submit=${words('sendTestMail')} onSubmit=${test}><${Field} label=${words('recipient')} name="to" type="email" required /><//>
    </section>
  </div>`;
}

export default function Mail() {
  const { data, error, reload } = useLoad(signal => admin('GET', 'mail', undefined, { signal }), []);
  useRefresh(reload);
  return html`<${Page} title=${words('mail')} />
    <${Refusal} error=${error} />
    ${data?.configured && html`<${Queue} mail=${data} reload=${reload} />`}
    ${data?.configured === false && html`<section class="card single">
      <h2>${words('missing_mail')}</h2>
      <p>${words('missingHint_mail')} ${words('mailSetup')}</p>
      <pre>${EXAMPLE}</pre>
    </section>`}`;
}
