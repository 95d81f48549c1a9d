/** The page that a sync client opens: the person grants it an app password. */
import { html, useState } from '../vendor/preact.js';
import { createAppPassword, driveServer } from '../people/drive.js';
import { session } from '../session.js';
import { t } from '../text.js';
import { Field, Form, Page } from '../ui.js';

/** @param {{ path: string[] }} properties the digest of the app's token, and the name of the app */
export default function Connect({ path: [digest = '', name = ''] }) {
  const [granted, setGranted] = useState(/** @type {string | null} */ (null));
  /** @param {Record<string, any>} values */
  const grant = async ({ device }) => {
    // Older apps for Android show this page themselves, and take the password from an address that it opens.
    const isInApp = digest === 'app';
    const { login, password } = await createAppPassword(device, isInApp ? undefined : digest);
    setGranted(digest);
    if (isInApp) location.href = `nc://login/server:${driveServer()}&user:${encodeURIComponent(login)}&password:${password}`;
  };
  return html`<${Page} title=${t('drive.connect')} /><section class="people narrow">
    ${granted === digest
      ? html`<p role="status">${t('drive.granted')}</p>`
      : html`<p>${t('drive.connectHint', { name: session()?.name })}</p><p class="caution">${t('drive.connectWarning')}</p>
        <${Form} key=${digest} submit=${t('drive.grant')} onSubmit=${grant}>
          <${Field} label=${t('drive.device')} name="device" value=${name} autocomplete="off" maxlength="64" required />
        <//>`}
  </section>`;
}
