/** A shared file or folder, as visitors see it. */
import { html, useState } from '../../vendor/preact.js';
import { call, presigned, s3 } from '../../client.js';
import { size } from '../../format.js';
import { encode, encodePath } from '../../sigv4.js';
import { t } from '../../text.js';
import { Empty, Icon, notify, Problem, useLoad } from '../../ui.js';
import { listPage, pages } from '../files/listing.js';
import { Content } from '../files/preview.js';
import { archiveAddress, download, nameOf } from './links.js';

/** @typedef {import('../visit.js').Visit} Visit */
/** @typedef {{ visit: Visit, token: string, password: string, onError: (error: any) => void }} Properties */

/**
 * Downloads a file or folder. The server counts this once and returns credentials with which the browser can continue the download.
 * @param {Properties} properties @param {string} key
 */
async function start({ visit, token, password, onError }, key) {
  try {
    const { credentials } = await call('POST', 'share-links-download', { token, password, key }, { credentials: null });
    const name = nameOf(key, visit.bucket);
    if (!key || key.endsWith('/')) return download(archiveAddress(visit.bucket, [key], name, credentials));
    const query = { 'response-content-disposition': `attachment; filename*=UTF-8''${encode(name)}` };
    download(presigned(`/${visit.bucket}/${encodePath(key)}`, { query, credentials, seconds: 12 * 3600 }));
  } catch (/** @type {any} */ error) {
    if (error.code === 'NoSuchEntity') onError(error);
    else notify(error.message);
  }
}

/** @param {Properties} properties */
export function Shared(properties) {
  const { visit } = properties;
  const name = nameOf(visit.key, visit.bucket);
  const isFolder = !visit.key || visit.key.endsWith('/');
  return html`<header class="page"><h1>${name}</h1>
      <button class="primary" onClick=${() => start(properties, visit.key)}><${Icon} name="download" />${t(isFolder ? 'sharing.downloadAll' : 'sharing.download')}</button>
    </header>
    ${visit.downloads_left && html`<p>${t('sharing.downloadsLeft', { number: visit.downloads_left })}</p>`}
    ${isFolder ? html`<${Folder} ...${properties} />` : html`<${Preview} visit=${visit} />`}`;
}

/** A preview reads the file, so there is none if downloads are counted. @param {{ visit: Visit }} properties */
function Preview({ visit }) {
  const { bucket, key, downloads_left: left } = visit;
  const { data: file, error } = useLoad(async signal => {
    if (left) return null;
    const { headers } = await s3('HEAD', bucket, key, { signal });
    return { isFolder: false, key, name: nameOf(key, ''), size: Number(headers.get('content-length')), modified: '' };
  }, []);
  if (error) return html`<${Problem} error=${error} />`;
  return file && html`<p class="muted">${size(file.size)}</p><div class="preview"><${Content} bucket=${bucket} file=${file} /></div>`;
}

/** All files and folders directly below a prefix. @param {string} bucket @param {string} prefix @param {AbortSignal} signal */
async function list(bucket, prefix, signal) {
  const entries = [];
  for await (const page of pages(options => listPage(bucket, prefix, options), signal)) entries.push(...page);
  return entries;
}

/** @param {Properties} properties */
function Folder(properties) {
  const { visit } = properties;
  const [prefix, setPrefix] = useState(visit.key);
  const { data, error } = useLoad(signal => list(visit.bucket, prefix, signal), [prefix]);
  const above = prefix.slice(0, prefix.lastIndexOf('/', prefix.length - 2) + 1);
  return html`${prefix !== visit.key && html`<p class="row">
      <button class="plain" onClick=${() => setPrefix(above)}><${Icon} name="up" />${t('sharing.up')}</button><b>${prefix.slice(visit.key.length)}</b>
    </p>`}
    <${Problem} error=${error} />
    ${data?.length === 0 && html`<${Empty} title=${t('sharing.empty')} />`}
    ${data && data.length > 0 && html`<ul class="list">
      ${data.map(({ key, size: bytes, isFolder }) => html`<li key=${key}>
        ${isFolder
          ? html`<button class="plain" onClick=${() => setPrefix(key)}><${Icon} name="folder" />${nameOf(key, '')}</button>`
          : html`<button class="plain" onClick=${() => start(properties, key)}><${Icon} name="file" />${nameOf(key, '')}</button><small>${size(bytes)}</small>`}
      </li>`)}
    </ul>`}`;
}
