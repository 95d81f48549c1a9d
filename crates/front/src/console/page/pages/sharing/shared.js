/** A shared file or folder, as visitors see it. */
import { html, useEffect, useState } from '../../vendor/preact.js';
import { call, presigned, s3 } from '../../client.js';
import { personName, size } from '../../format.js';
import { encode, encodePath } from '../../sigv4.js';
import { t } from '../../text.js';
import { explain, Icon, notify, useLoad } from '../../ui.js';
import { FileIcon } from '../files/kinds.js';
import { Content } from '../preview/content.js';
import { archiveAddress, download, nameOf } from './links.js';
import { SharedFolder } from './shared-folder.js';

/** @typedef {import('../visit.js').Visit} Visit */
/** @typedef {{ visit: Visit, token: string, folder: string, password: string, onError: (error: any) => void }} Properties */

/** @param {string} key */
const isFolder = key => !key || key.endsWith('/');

/** Name of what is shared. The bucket of a home or team folder has a name that means nothing to people. @param {Visit} visit */
export const titleOf = ({ bucket, key }) => nameOf(key, /^(home|team)-/.test(bucket) ? t('visit.files') : bucket);

/**
 * What is shared, and by whom. The children are buttons.
 * @param {{ icon: any, title: string, notes: any[], children?: any }} properties
 */
export const Offer = ({ icon, title, notes, children }) => html`<header class="offer">
  <span class="emblem">${icon}</span>
  <div><h1>${title}</h1><p class="muted">${notes.filter(Boolean).map((note, index) => html`${index > 0 && ' · '}<span>${note}</span>`)}</p></div>
  ${children}
</header>`;

/**
 * Downloads a file or folder. The server counts this once and returns credentials with which the browser can continue the download.
 * @param {Properties} properties @param {string} key
 */
async function start({ visit, token, password }, key) {
  const { credentials } = await call('POST', 'share-links-download', { token, password, key }, { credentials: null });
  const name = titleOf({ ...visit, key });
  if (isFolder(key)) return download(archiveAddress(visit.bucket, [key], name, credentials));
  const query = { 'response-content-disposition': `attachment; filename*=UTF-8''${encode(name)}` };
  download(presigned(`/${visit.bucket}/${encodePath(key)}`, { query, credentials, seconds: 12 * 3600 }));
}

/** @param {Properties} properties */
export function Shared(properties) {
  const { visit, token, folder, onError } = properties;
  const { bucket, key, sender } = visit;
  // A preview reads the file, so there is none if downloads are counted.
  const isCounted = Boolean(visit.downloads_left);
  const [left, setLeft] = useState(visit.downloads_left ?? 0);
  useEffect(() => setLeft(visit.downloads_left ?? 0), [visit]);
  const save = (/** @type {string} */ key) =>
    start(properties, key).then(
      () => setLeft(left => Math.max(left - 1, 0)),
      error => (error.code === 'NoSuchEntity' ? onError(error) : notify(explain(error))),
    );
  const { data: file, error } = useLoad(async signal => {
    if (isCounted || isFolder(key)) return null;
    const { headers } = await s3('HEAD', bucket, key, { signal });
    return { key, name: titleOf(visit), size: Number(headers.get('content-length')), etag: headers.get('etag') };
  }, [key, isCounted]);
  useEffect(() => void (error && onError(error)), [error]);
  const notes = [sender ? t('visit.from', { name: personName(sender, visit.sender_name) }) : t('visit.title'), file && size(file.size)];
  return html`<${Offer} icon=${html`<${FileIcon} name=${key} isFolder=${isFolder(key)} />`} title=${titleOf(visit)} notes=${notes}>
      <button class="primary" onClick=${() => save(isFolder(key) ? key + folder : key)}>
        <${Icon} name="download" />${t(!isFolder(key) ? 'visit.download' : folder ? 'visit.downloadFolder' : 'visit.downloadAll')}
      </button>
    <//>
    ${isCounted && html`<p class="muted" role="status">${t('visit.downloadsLeft', { number: left })}</p>`}
    ${file && html`<div class="preview single"><${Content} key=${key} bucket=${bucket} file=${file} /></div>`}
    ${isFolder(key) && html`<${SharedFolder} key=${key + folder} visit=${visit} token=${token} folder=${folder} save=${save} onError=${onError} />`}`;
}
