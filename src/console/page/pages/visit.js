/** The page that people see who open a share link. They have no account. */
import { html, useCallback, useEffect, useState } from '../vendor/preact.js';
import { call } from '../client.js';
import { onSession, session, setVisitor } from '../session.js';
import { t } from '../text.js';
import { Empty, Field, Form, Problem, Time } from '../ui.js';
import { nameOf } from './sharing/links.js';
import { Shared } from './sharing/shared.js';
import { Upload } from './sharing/upload.js';

/**
 * What a visitor may use.
 * @typedef {object} Visit
 * @property {string} bucket
 * @property {string} key
 * @property {'read' | 'upload'} access
 * @property {string} [expires]
 * @property {number} [downloads_left]
 * @property {import('../sigv4.js').Credentials & { expires: string }} credentials
 */

/** The credentials are renewed so long before they end, in milliseconds. */
const EARLY = 10 * 60 * 1000;

/** @param {{ path: string[] }} properties */
export default function VisitPage({ path: [token] }) {
  const [visit, setVisit] = useState(/** @type {Visit | null} */ (null));
  const [state, setState] = useState({ needsPassword: false, password: '', error: /** @type {any} */ (undefined) });
  const open = useCallback(async (/** @type {string} */ password) => {
    const reply = await call('POST', 'share-links-open', { token, password }, { credentials: null });
    if (reply.needs_password) return setState({ needsPassword: true, password: '', error: undefined });
    setVisitor({ ...reply.credentials, name: '', arn: `share-link/${token}`, account: '' });
    setState({ needsPassword: false, password, error: undefined });
    setVisit(reply);
  }, [token]);
  const fail = (/** @type {any} */ error) => setState(state => ({ ...state, error }));
  useEffect(() => {
    open('').catch(fail);
    return () => setVisitor(null);
  }, [token]);
  // The link was deleted, or its owner has lost the permission to use it.
  useEffect(() => (visit ? onSession(() => session() || fail({ code: 'SessionEnded' })) : undefined), [visit]);
  const ends = visit?.credentials.expires;
  useEffect(() => {
    if (!ends) return;
    const timer = setTimeout(() => open(state.password).catch(fail), Math.max(Date.parse(ends) - Date.now() - EARLY, EARLY));
    return () => clearTimeout(timer);
  }, [ends]);
  const name = visit ? nameOf(visit.key, visit.bucket) : t('sharing.visitTitle');
  useEffect(() => {
    document.title = `${name} · Holdall`;
  }, [name]);

  const hasEnded = ['NoSuchEntity', 'SessionEnded', 'InvalidToken'].includes(state.error?.code);
  if (hasEnded) return html`<main class="narrow"><${Empty} icon="link" title=${t('sharing.hasEnded')}><p>${t('sharing.askOwner')}</p><//></main>`;
  if (state.needsPassword) {
    return html`<main class="narrow"><h1>${t('sharing.visitTitle')}</h1><p>${t('sharing.needsPassword')}</p>
      <${Form} submit=${t('sharing.open')} onSubmit=${(/** @type {any} */ values) => open(values.password)}>
        <${Field} label=${t('sharing.password')} name="password" type="password" autocomplete="off" required autofocus />
      <//>
    </main>`;
  }
  if (!visit) return html`<main class="narrow"><${Problem} error=${state.error} />${!state.error && html`<p class="loading">${t('common.loading')}</p>`}</main>`;
  return html`<main class="visit">
    ${visit.access === 'upload' ? html`<${Upload} visit=${visit} />` : html`<${Shared} visit=${visit} token=${token} password=${state.password} onError=${fail} />`}
    <footer class="muted">${visit.expires && html`${t('sharing.endsAt')} <${Time} date=${visit.expires} />`}</footer>
  </main>`;
}
