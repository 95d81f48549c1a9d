/** The page that people see who open a share link. They have no account. Its address is `#/s/TOKEN/`, followed by the folder that is open. */
import { html, useEffect, useState } from '../vendor/preact.js';
import { call } from '../client.js';
import { Gate, inWords, Site, Unencrypted } from '../people/public.js';
import { onSession, session, setVisitor } from '../session.js';
import { t } from '../text.js';
import { Copyable, Dialog, Field, Form, openDialog, Time, Trouble } from '../ui.js';
import { addressOf } from './sharing/links.js';
import { Shared, titleOf } from './sharing/shared.js';
import { Upload } from './sharing/upload.js';

/**
 * What a visitor may use.
 * @typedef {object} Visit
 * @property {string} bucket
 * @property {string} key
 * @property {'read' | 'upload'} access
 * @property {string | null} [sender]
 * @property {string | null} [sender_name]
 * @property {number | null} [room] bytes that an upload link still takes
 * @property {string} [expires]
 * @property {number} [downloads_left]
 * @property {import('../sigv4.js').Credentials & { expires: string }} credentials
 */

/** The credentials are renewed so long before they end, in milliseconds. */
const EARLY = 10 * 60 * 1000;

/** The access code of a link is in the storage of the tab, so it survives a reload. @param {string} token */
const codeKey = token => `holdall-code-${token}`;

/** @param {{ path: string[] }} properties */
export default function VisitPage({ path: [token = '', ...folders] }) {
  const folder = folders.join('/').replace(/[^/]$/, '$&/');
  return html`<${Link} key=${token} token=${token} folder=${folder} />`;
}

/** Opens a link, and keeps it open. @param {string} token */
function useVisit(token) {
  const [visit, setVisit] = useState(/** @type {Visit | null} */ (null));
  const [state, setState] = useState({ needsPassword: false, password: '', error: /** @type {any} */ (undefined) });
  const fail = (/** @type {any} */ error) => setState(state => ({ ...state, error }));
  const ask = () => setState({ needsPassword: true, password: '', error: undefined });
  /** @param {string} password */
  const open = async password => {
    const reply = await call('POST', 'share-links-open', { token, password }, { credentials: null });
    if (reply.needs_password) return ask();
    if (password) sessionStorage.setItem(codeKey(token), password);
    setVisitor({ ...reply.credentials, name: '', arn: `share-link/${token}`, account: '' });
    setState({ needsPassword: false, password, error: undefined });
    setVisit(reply);
  };
  const reopen = () =>
    open(sessionStorage.getItem(codeKey(token)) ?? '').catch(error => {
      if (error.code !== 'AccessDenied') return fail(error);
      // The owner has changed the code.
      sessionStorage.removeItem(codeKey(token));
      ask();
    });
  useEffect(() => {
    reopen();
    return () => setVisitor(null);
  }, []);
  // The link was deleted, or its owner has lost the permission to use it.
  useEffect(() => (visit ? onSession(() => session() || fail({ code: 'SessionEnded' })) : undefined), [visit]);
  const ends = visit?.credentials.expires;
  useEffect(() => {
    if (!ends) return;
    const timer = setTimeout(reopen, Math.max(Date.parse(ends) - Date.now() - EARLY, EARLY));
    return () => clearTimeout(timer);
  }, [ends]);
  return { ...state, visit, open, fail };
}

/** @param {string} address */
async function showCode(address) {
  const { QrCode } = await import('./sharing/qr.js');
  await openDialog(close => html`<${Dialog} title=${t('visit.qrTitle')} class="scan" onClose=${close}>
    <${QrCode} text=${address} /><p class="muted">${t('visit.qrHint')}</p><${Copyable} label=${t('visit.address')} text=${address} />
  <//>`);
}

/** Errors that say that a link, or what it leads to, is gone. The reply to HEAD has a status and no code. */
const ENDED = ['NoSuchEntity', 'SessionEnded', 'InvalidToken', 'AccessDenied', 'NoSuchBucket', 'NoSuchKey', '403', '404'];

/** @param {{ token: string, folder: string }} properties */
function Link({ token, folder }) {
  const { visit, needsPassword, password, error, open, fail } = useVisit(token);
  if (ENDED.includes(error?.code)) return html`<${Gate} icon="link" title=${t('visit.ended')}><p class="muted">${t('visit.endedHint')}</p><//>`;
  if (needsPassword) {
    // Spaces come with pasting. Only a code that a program has set can have them at its ends.
    const attempt = (/** @type {string} */ code) =>
      open(code.trim() || code).catch(error => (error.code === 'AccessDenied' && code !== code.trim() ? open(code) : Promise.reject(error)));
    const submit = (/** @type {any} */ { code }) => attempt(code).catch(error => (error.code === 'NoSuchEntity' ? fail(error) : inWords(error)));
    return html`<${Gate} icon="lock" title=${t('visit.title')}><p class="muted">${t('visit.needsCode')}</p><${Unencrypted} />
      <${Form} submit=${t('visit.open')} onSubmit=${submit}>
        <${Field} label=${t('visit.code')} name="code" autocomplete="off" autocapitalize="none" autocorrect="off" spellcheck=${false} required autofocus />
      <//>
    <//>`;
  }
  if (!visit) return html`<${Gate} title=${t('visit.title')}><${Trouble} error=${error} />${!error && html`<p class="loading">${t('common.loading')}</p>`}<//>`;
  return html`<div class="public">
    <${Site} title=${titleOf(visit)}><button class="plain" onClick=${() => showCode(addressOf(token))}>${t('visit.qrCode')}</button><//>
    <main class="share">
      <${Trouble} error=${error} />
      ${visit.access === 'upload'
        ? html`<${Upload} visit=${visit} token=${token} password=${password} />`
        : html`<${Shared} visit=${visit} token=${token} folder=${folder} password=${password} onError=${fail} />`}
      ${visit.expires && html`<footer class="muted">${t('visit.endsAt')} <${Time} date=${visit.expires} /></footer>`}
    </main>
  </div>`;
}
