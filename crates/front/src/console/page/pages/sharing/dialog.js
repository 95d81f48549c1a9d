/** Dialogs that share a file or folder by a link or with people, and that change a link. */
import { html, useState } from '../../vendor/preact.js';
import { filesChanged, isFolderKey, places, titleOf, topOf } from '../../places.js';
import { t } from '../../text.js';
import { Choice, Copyable, Dialog, explained, Field, Form, Time, useLoad } from '../../ui.js';
import { folderOf } from '../files/listing.js';
import { Members } from '../files/members.js';
import { addressOf, change, create, hasEnded, listOwn } from './links.js';

/** @typedef {import('./links.js').ShareLink} ShareLink */

/** 32 signs that nobody takes for each other. */
const CODE_SIGNS = 'abcdefghijkmnpqrstuvwxyz23456789';
const CODE_LENGTH = 6;

const newCode = () => Array.from(crypto.getRandomValues(new Uint8Array(CODE_LENGTH)), byte => CODE_SIGNS[byte % CODE_SIGNS.length]).join('');

const DAY = 24 * 3600 * 1000;

const ERRORS = { AccessDenied: 'sharing.denied', LimitExceeded: 'sharing.tooManyLinks' };

/** Values of the fields for a request. @param {Record<string, any>} values @returns {import('./links.js').Settings} */
const settingsOf = ({ days, end, max, password }) => ({
  expires: days === 'date' ? new Date(end).toISOString() : days === 'never' ? null : new Date(Date.now() + days * DAY).toISOString(),
  downloads_max: max ? Number(max) : null,
  ...(password.trim() && { password: password.trim() }),
});

/** A date for an input, in local time. @param {string | number} date */
const local = date => {
  const time = new Date(date);
  return new Date(time.getTime() - time.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
};

/** @param {{ link?: import('./links.js').ShareLink, isUpload: boolean }} properties */
function Fields({ link, isUpload }) {
  const [days, setDays] = useState(!link ? '7' : link.expires ? 'date' : 'never');
  const [code, setCode] = useState('');
  const ends = ['1', '7', '30'].map(days => /** @type {[string, string]} */ ([days, t('sharing.days', { days: Number(days) })]));
  return html`<${Choice} label=${t('sharing.end')} name="days" value=${days} onChange=${(/** @type {any} */ event) => setDays(event.target.value)}
      options=${[...ends, ['date', t('sharing.date')], ['never', t('sharing.never')]]} />
    ${days === 'date' && html`<${Field} label=${t('sharing.until')} name="end" type="datetime-local" required
      min=${local(Date.now())} value=${local(link?.expires ?? Date.now() + 7 * DAY)} />`}
    <div class="beside">
      <${Field} label=${t('sharing.code')} name="password" autocomplete="off" autocapitalize="none" spellcheck=${false} value=${code}
        onInput=${(/** @type {any} */ event) => setCode(event.target.value)} hint=${t(link?.has_password ? 'sharing.keepPassword' : 'sharing.optional')} />
      <button type="button" onClick=${() => setCode(newCode())}>${t('sharing.generate')}</button>
    </div>
    ${!isUpload && html`<${Field} label=${t('sharing.max')} name="max" type="number" min="1" inputmode="numeric" value=${link?.downloads_max}
      hint=${t('sharing.maxHint')} />`}`;
}

/**
 * Shares a file or folder. `path` is its key; that of a folder is empty or ends with a slash.
 * @param {{ bucket: string, path: string, close: () => void }} properties
 */
export function ShareDialog({ bucket, path, close }) {
  const [way, setWay] = useState('byLink');
  const [shown, show] = useState(/** @type {{ link: ShareLink, code?: string } | null} */ (null));
  // People share their own files with other people, and managers the subfolders of team folders.
  const isTeam = places().manages_teams && bucket.startsWith('team-') && isFolderKey(path);
  const hasWays = (topOf(bucket, path).isOwn || isTeam) && !shown;
  return html`<${Dialog} title=${t('sharing.shareTitle', { name: titleOf(bucket, path) })} onClose=${close}>
    ${hasWays && html`<div class="ways">
      ${['byLink', 'withPeople'].map(name => html`<button aria-pressed=${way === name} onClick=${() => setWay(name)}>${t(`sharing.${name}`)}</button>`)}
    </div>`}
    ${shown ? html`<${Created} ...${shown} />` : html`<${way === 'byLink' ? NewLink : Members} bucket=${bucket} path=${path} show=${show} isTeam=${isTeam} />`}
    ${folderOf(path) && html`<p class="muted above"><small>${t('sharing.pathIsVisible', { path: folderOf(path).slice(0, -1) })}</small></p>`}
  <//>`;
}

/** @param {{ bucket: string, path: string, show: (shown: { link: ShareLink, code?: string }) => void }} properties */
function NewLink({ bucket, path, show }) {
  const [access, setAccess] = useState(/** @type {'read' | 'upload'} */ ('read'));
  const { data = [] } = useLoad(listOwn, []);
  const links = data.filter(link => link.bucket === bucket && link.key === path && link.token && !hasEnded(link));
  const submit = async (/** @type {any} */ values) => {
    show({ link: await create({ bucket, key: path, access, ...settingsOf(values) }), code: values.password.trim() });
    filesChanged();
  };
  return html`<${Form} submit=${t('sharing.create')} onSubmit=${explained(submit, ERRORS)}>
      ${isFolderKey(path) && html`<${Choice} label=${t('sharing.access')} value=${access} onChange=${(/** @type {any} */ event) => setAccess(event.target.value)}
        options=${[['read', t('sharing.read')], ['upload', t('sharing.upload')]]} />`}
      <${Fields} isUpload=${access === 'upload'} />
    <//>
    ${links.length > 0 && html`<ul class="list members">
      ${links.map(link => html`<li key=${link.id}>
        <span class="grow">${t(`sharing.short_${link.access}`)}<br /><small>${t('files.created')} <${Time} date=${link.created} /></small></span>
        <button onClick=${() => show({ link })}>${t('sharing.show')}</button>
      </li>`)}
    </ul>`}`;
}

/** The server keeps only a hash of the access code, so `code` is known only at first. @param {{ link: ShareLink, code?: string }} properties */
export function Created({ link, code }) {
  const address = addressOf(link.token ?? '');
  const { data: qr } = useLoad(() => import('./qr.js'), []);
  return html`<${Copyable} label=${t('sharing.address')} text=${address} whole=${code ? t('sharing.withCode', { address, code }) : address} />
    ${code && html`<p class="access-code">${t('sharing.yourCode')} <b>${code}</b><br /><small>${t('sharing.codeOnce')}</small></p>`}
    <div class="code-picture">${qr && html`<${qr.QrCode} text=${address} />`}</div>
    <p>${t(link.access === 'upload' ? 'sharing.uploadHint' : 'sharing.readHint')} ${link.has_password && t('sharing.passwordHint')}</p>
    <p class="muted">${link.expires ? html`${t('sharing.endsAt')} <${Time} date=${link.expires} />` : t('sharing.endsNever')}</p>`;
}

/** @param {{ link: ShareLink, close: (isChanged?: boolean) => void }} properties */
export function ChangeDialog({ link, close }) {
  const submit = async (/** @type {any} */ values) => {
    await change(link.id, { ...settingsOf(values), ...(values.open && { password: '' }) });
    close(true);
  };
  return html`<${Dialog} title=${t('sharing.shareTitle', { name: titleOf(link.bucket, link.key) })} onClose=${close}>
    <${Form} submit=${t('sharing.save')} onSubmit=${explained(submit, ERRORS)}>
      <${Fields} link=${link} isUpload=${link.access === 'upload'} />
      ${link.has_password && html`<label class="check"><input type="checkbox" name="open" /><span>${t('sharing.removePassword')}</span></label>`}
    <//>
  <//>`;
}
