/** What is known about a file, and its older versions. */
import { html, useState } from '../../vendor/preact.js';
import { s3 } from '../../client.js';
import { size } from '../../format.js';
import { pathText, places, topOf } from '../../places.js';
import { t } from '../../text.js';
import { Dialog, explain, Icon, Lazy, Menu, notify, Time, Trouble, useLoad } from '../../ui.js';
import { addressOf } from '../preview/source.js';
import { openLoaded } from './actions.js';
import { fileCall } from './calls.js';
import { deleteVersion, restoreVersion } from './changes.js';
import { download } from './download.js';
import { listVersions, pages } from './listing.js';

/** @typedef {import('./listing.js').Entry} Entry */

/** Headers that people can use, with the names of their texts. The rest is about the transfer. */
const HEADERS = {
  'content-type': 'files.type',
  'x-amz-storage-class': 'files.storageClass',
  'x-amz-server-side-encryption': 'files.encryption',
  'x-amz-version-id': 'files.version',
  etag: 'ETag',
};

/** @param {import('./dialogs.js').Properties} properties */
export function Details({ entries: [entry], place, close }) {
  const { data, error } = useLoad(
    async signal => Array.from((await s3('HEAD', place.bucket, entry.key, { headers: { 'x-amz-checksum-mode': 'ENABLED' }, signal })).headers),
    [entry.key],
  );
  const rows = [
    [t('files.path'), pathText(place.bucket, entry.key)],
    [t('files.size'), size(entry.size)],
    [t('files.modified'), html`<${Time} date=${entry.modified} />`],
    ...(data ?? []).flatMap(([name, value]) => {
      // The others mean something only to people who know S3.
      if (name !== 'content-type' && !places().lists_buckets) return [];
      if (name in HEADERS) return [[t(HEADERS[/** @type {keyof typeof HEADERS} */ (name)]), value]];
      const [, own] = name.match(/^x-amz-(?:meta-|checksum-(?!type))(.+)/) ?? [];
      return own ? [[own.toUpperCase() === own || name.includes('checksum') ? own.toUpperCase() : own, value]] : [];
    }),
  ];
  return html`<${Dialog} title=${entry.name} onClose=${close}>
    <${Trouble} error=${error} />
    <dl>${rows.map(([name, value]) => html`<div><dt>${name}</dt><dd>${value}</dd></div>`)}</dl>
    ${topOf(place.bucket, entry.key).kind === 'bucket' && html`<${Lazy} load=${() => import('./object.js')} bucket=${place.bucket} path=${entry.key} />`}
  <//>`;
}

/** All versions of one file, the latest first. @param {string} bucket @param {string} key @param {AbortSignal} signal */
async function versionsOf(bucket, key, signal) {
  /** @type {Entry[]} */
  const versions = [];
  for await (const page of pages(options => listVersions(bucket, key, { ...options, isDeep: true }), signal)) {
    versions.push(...page.filter(version => version.key === key));
    if (page.some(version => version.key !== key)) break;
  }
  return versions;
}

/** @param {import('./dialogs.js').Properties} properties */
export function Versions({ entries: [entry], place, close }) {
  const { data, error, reload } = useLoad(signal => versionsOf(place.bucket, entry.key, signal), [entry.key]);
  /** @param {Promise<any>} change */
  const after = change =>
    change.then(
      () => {
        reload();
        place.reload();
      },
      error => notify(explain(error)),
    );
  /** @param {Entry} version */
  const tools = version => html`<button onClick=${() => download(place.bucket, version)}><${Icon} name="download" />${t('files.download')}</button>`;
  /** @param {Entry} first */
  const open = first => openLoaded(import('../preview/viewer.js'), 'Viewer', { bucket: place.bucket, files: data?.filter(version => !version.isDeleted), first, tools });
  /** @param {Entry} version @param {boolean} isLatest @returns {import('../../ui.js').MenuItem[]} */
  const items = (version, isLatest) => [
    ...(version.isDeleted ? [] : [{ title: t('files.open'), icon: /** @type {const} */ ('file'), run: () => open(version) }]),
    ...(version.isDeleted ? [] : [{ title: t('files.download'), icon: /** @type {const} */ ('download'), run: () => download(place.bucket, version) }]),
    ...(version.isDeleted || isLatest ? [] : [{ title: t('files.restoreVersion'), icon: /** @type {const} */ ('restore'), run: () => after(restoreVersion(place.bucket, version)) }]),
    { title: t('files.deleteVersion'), icon: 'trash', isDangerous: true, run: () => after(deleteVersion(place.bucket, version)) },
  ];
  return html`<${Dialog} title=${t('files.versionsTitle', { name: entry.name })} onClose=${close}>
    <${Trouble} error=${error} />
    <ul class="list">
      ${data?.map((version, index) => html`<li key=${version.version}>
        <${Icon} name=${version.isDeleted ? 'trash' : 'file'} />
        <span class="grow"><${Time} date=${version.modified} /><br /><small>${version.isDeleted ? t('files.wasDeleted') : size(version.size)}</small></span>
        ${index === 0 && html`<span class="badge">${t('files.latest')}</span>`}
        <${Menu} label=${t('files.actions')} items=${() => items(version, index === 0)} />
      </li>`)}
    </ul>
  <//>`;
}

/** What a file was before it was replaced, as the trash keeps it. @param {import('./dialogs.js').Properties} properties */
export function EarlierVersions({ entries: [{ key, name }], place: { bucket, reload }, close }) {
  /** @type {(signal: AbortSignal) => Promise<{ versions: { id: string, size: number, date: string, replaced: string }[] }>} */
  const load = signal => fileCall('versions', { bucket, key }, signal);
  const { data, error } = useLoad(load, [key]);
  const [failure, setFailure] = useState(/** @type {any} */ (null));
  /** @param {string} id */
  const restore = id =>
    fileCall('restore-version', { bucket, key, id }).then(() => {
      close();
      reload();
      notify(t('files.restored'));
    }, setFailure);
  const files = data?.versions.map(({ id, size, date }) => ({ key, name, size, modified: date, earlier: id })) ?? [];
  /** @param {import('../preview/content.js').Entry} file */
  const save = file => Object.assign(document.createElement('a'), { href: addressOf(bucket, file), download: name }).click();
  /** @param {import('../preview/content.js').Entry} file */
  const tools = file => html`<button onClick=${() => save(file)}><${Icon} name="download" />${t('files.download')}</button>`;
  const open = (/** @type {number} */ index) => openLoaded(import('../preview/viewer.js'), 'Viewer', { bucket, files, first: files[index], tools });
  return html`<${Dialog} title=${t('files.versionsTitle', { name })} onClose=${close}>
    <${Trouble} error=${error ?? failure} />
    ${data && html`<p class="muted">${t(data.versions.length > 0 ? 'files.versionsHint' : 'files.noVersions')}</p>`}
    ${data && data.versions.length > 0 && html`<ul class="list">
      ${data.versions.map((version, index) => html`<li key=${version.id} class="wraps">
        <span class="grow"><${Time} date=${version.date} /><br /><small>${size(version.size)} · ${t('files.replacedAt')} <${Time} date=${version.replaced} /></small></span>
        <div class="row">
          <button onClick=${() => open(index)}>${t('files.open')}</button>
          <button onClick=${() => restore(version.id)}><${Icon} name="restore" />${t('files.restore')}</button>
        </div>
      </li>`)}
    </ul>`}
  <//>`;
}
