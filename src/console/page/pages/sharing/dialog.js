/** Dialogs that create and change a share link. */
import { html, useState } from '../../vendor/preact.js';
import { t } from '../../text.js';
import { Choice, Copyable, Dialog, Field, Form, Time } from '../../ui.js';
import { addressOf, change, create, nameOf } from './links.js';

const DAY = 24 * 3600 * 1000;

/** Values of the fields for a request. @param {Record<string, any>} values @returns {import('./links.js').Settings} */
const settingsOf = ({ days, end, max, password }) => ({
  expires: days === 'date' ? new Date(end).toISOString() : days === 'never' ? null : new Date(Date.now() + days * DAY).toISOString(),
  downloads_max: max ? Number(max) : null,
  ...(password && { password }),
});

/** A date for an input, in local time. @param {string | number} date */
const local = date => {
  const time = new Date(date);
  return new Date(time.getTime() - time.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
};

/** @param {{ link?: import('./links.js').ShareLink, isUpload: boolean }} properties */
function Fields({ link, isUpload }) {
  const [days, setDays] = useState(!link ? '7' : link.expires ? 'date' : 'never');
  const ends = ['1', '7', '30'].map(days => /** @type {[string, string]} */ ([days, t('sharing.days', { days: Number(days) })]));
  return html`<${Choice} label=${t('sharing.end')} name="days" value=${days} onChange=${(/** @type {any} */ event) => setDays(event.target.value)}
      options=${[...ends, ['date', t('sharing.date')], ['never', t('sharing.never')]]} />
    ${days === 'date' && html`<${Field} label=${t('sharing.until')} name="end" type="datetime-local" required
      min=${local(Date.now())} value=${local(link?.expires ?? Date.now() + 7 * DAY)} />`}
    <${Field} label=${t('sharing.password')} name="password" type="password" autocomplete="new-password"
      hint=${t(link?.has_password ? 'sharing.keepPassword' : 'sharing.optional')} />
    ${!isUpload && html`<${Field} label=${t('sharing.max')} name="max" type="number" min="1" inputmode="numeric" value=${link?.downloads_max}
      hint=${t('sharing.maxHint')} />`}`;
}

/**
 * Shares a file or folder. `path` is its key; that of a folder is empty or ends with a slash.
 * @param {{ bucket: string, path: string, close: () => void }} properties
 */
export function ShareDialog({ bucket, path, close }) {
  const isFolder = !path || path.endsWith('/');
  const [access, setAccess] = useState(/** @type {'read' | 'upload'} */ ('read'));
  const [link, setLink] = useState(/** @type {import('./links.js').ShareLink | null} */ (null));
  const title = t('sharing.shareTitle', { name: nameOf(path, bucket) });
  if (link) return html`<${Dialog} title=${title} onClose=${close}><${Created} link=${link} /><//>`;
  const submit = async (/** @type {any} */ values) => setLink(await create({ bucket, key: path, access, ...settingsOf(values) }));
  return html`<${Dialog} title=${title} onClose=${close}>
    <${Form} submit=${t('sharing.create')} onSubmit=${submit}>
      ${isFolder && html`<${Choice} label=${t('sharing.access')} value=${access} onChange=${(/** @type {any} */ event) => setAccess(event.target.value)}
        options=${[['read', t('sharing.read')], ['upload', t('sharing.upload')]]} />`}
      <${Fields} isUpload=${access === 'upload'} />
    <//>
  <//>`;
}

/** @param {{ link: import('./links.js').ShareLink }} properties */
export const Created = ({ link }) => html`
  <${Copyable} label=${t('sharing.address')} text=${addressOf(link.token ?? '')} />
  <p>${t(link.access === 'upload' ? 'sharing.uploadHint' : 'sharing.readHint')} ${link.has_password && t('sharing.passwordHint')}</p>
  <p class="muted">${link.expires ? html`${t('sharing.endsAt')} <${Time} date=${link.expires} />` : t('sharing.endsNever')}</p>`;

/** @param {{ link: import('./links.js').ShareLink, close: (isChanged?: boolean) => void }} properties */
export function ChangeDialog({ link, close }) {
  const submit = async (/** @type {any} */ values) => {
    await change(link.id, { ...settingsOf(values), ...(values.open && { password: '' }) });
    close(true);
  };
  return html`<${Dialog} title=${t('sharing.shareTitle', { name: nameOf(link.key, link.bucket) })} onClose=${close}>
    <${Form} submit=${t('sharing.save')} onSubmit=${submit}>
      <${Fields} link=${link} isUpload=${link.access === 'upload'} />
      ${link.has_password && html`<label class="check"><input type="checkbox" name="open" /><span>${t('sharing.removePassword')}</span></label>`}
    <//>
  <//>`;
}
