/** The folders and files in a ZIP archive. The page reads only its directory, and the files that are opened. */
import { html, useMemo, useRef, useState } from '../../vendor/preact.js';
import { size } from '../../format.js';
import { locale, t } from '../../text.js';
import { Empty, Icon, Trouble, useLoad } from '../../ui.js';
import { FileIcon } from '../files/kinds.js';
import { folderOf, nameOf } from '../files/listing.js';
import { useAddress } from '../files/thumbnail.js';
import { Content } from './content.js';
import { read } from './source.js';
import { members, unpack } from './zip.js';

/** @typedef {import('./zip.js').Member} Member */

/** Entries of one folder that are shown. */
const SHOWN_MAX = 2000;

/** @param {{ error: any }} properties */
function Pending({ error }) {
  if (!error) return html`<p class="loading">${t('common.loading')}</p>`;
  return error.code && error.code !== 'InvalidRange' ? html`<${Trouble} error=${error} />` : html`<${Empty} icon="archive" title=${t('preview.badArchive')} />`;
}

/** The keys in a folder with their sizes, folders first. @param {Member[]} all @param {string} folder */
function childrenOf(all, folder) {
  /** @type {Map<string, number>} */
  const sizes = new Map();
  for (const { key, size } of all.filter(({ key }) => key.startsWith(folder) && key !== folder)) {
    const child = key.slice(0, key.indexOf('/', folder.length) + 1) || key;
    sizes.set(child, (sizes.get(child) ?? 0) + size);
  }
  const { compare } = new Intl.Collator(locale, { numeric: true });
  return [...sizes].sort(([one], [other]) => Number(other.endsWith('/')) - Number(one.endsWith('/')) || compare(one, other));
}

/** @param {{ all: Member[], folder: string, open: (key: string) => void }} properties */
function Folder({ all, folder, open }) {
  const children = useMemo(() => childrenOf(all, folder), [folder]);
  if (children.length === 0) return html`<${Empty} title=${t('preview.noFiles')} />`;
  return html`<div class="document">
    <ul class="list">
      ${children.slice(0, SHOWN_MAX).map(([key, bytes]) => html`<li key=${key}>
        <button class="name" onClick=${() => open(key)}><${FileIcon} name=${key} isFolder=${key.endsWith('/')} /><span>${nameOf(key) || '/'}</span></button>
        <small>${size(bytes)}</small>
      </li>`)}
    </ul>
    ${children.length > SHOWN_MAX && html`<small>${t('preview.beginning')}</small>`}
  </div>`;
}

/** @param {{ member: Member, reader: (signal: AbortSignal) => import('./zip.js').Reader, children: any }} properties the children lead back */
function Unpacked({ member, reader, children }) {
  const { data: blob, error } = useLoad(signal => unpack(reader(signal), member), []);
  const [href, name] = [useAddress(blob), nameOf(member.key)];
  return html`<div class="tools">${children}${blob && html`<a href=${href} download=${name}>${t('preview.extract')}</a>`}</div>
    ${blob ? html`<${Content} bucket="" file=${{ key: member.key, name, size: blob.size, blob }} />` : html`<${Pending} error=${error} />`}`;
}

/** @param {{ bucket: string, file: import('./content.js').Entry }} properties */
export default function Archive({ bucket, file }) {
  /** @param {AbortSignal} signal @returns {import('./zip.js').Reader} */
  const reader = signal => (start, end) => read(bucket, file, signal, start, end);
  const { data: all, error } = useLoad(signal => members(reader(signal), file.size), []);
  const [path, setPath] = useState('');
  const element = useRef(/** @type {HTMLElement | null} */ (null));
  if (!all) return html`<${Pending} error=${error} />`;
  /** The button that has the focus disappears. @param {string} key */
  const open = key => {
    element.current?.focus();
    setPath(key);
  };
  const member = /[^/]$/.test(path) && all.find(({ key }) => key === path);
  const back = html`<button class="plain" aria-label=${t('preview.up')} onClick=${() => open(path === '/' ? '' : folderOf(path))}><${Icon} name="next" class="back" /></button>
    <span class="grow">${path}</span>`;
  return html`<div class="members" tabindex="-1" ref=${element}>
    ${member
      ? html`<${Unpacked} key=${path} member=${member} reader=${reader}>${back}<//>`
      : html`${path && html`<div class="tools">${back}</div>`}<${Folder} key=${path} all=${all} folder=${path} open=${open} />`}
  </div>`;
}
