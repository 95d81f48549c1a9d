/** What is known about a file, and its older versions. */
import { html } from '../../vendor/preact.js';
import { s3 } from '../../client.js';
import { size } from '../../format.js';
import { t } from '../../text.js';
import { Dialog, Icon, Menu, notify, Problem, Time, useLoad } from '../../ui.js';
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
    [t('files.path'), `${place.bucket}/${entry.key}`],
    [t('files.size'), size(entry.size)],
    [t('files.modified'), html`<${Time} date=${entry.modified} />`],
    ...(data ?? []).flatMap(([name, value]) => {
      if (name in HEADERS) return [[t(HEADERS[/** @type {keyof typeof HEADERS} */ (name)]), value]];
      const [, own] = name.match(/^x-amz-(?:meta-|checksum-(?!type))(.+)/) ?? [];
      return own ? [[own.toUpperCase() === own || name.includes('checksum') ? own.toUpperCase() : own, value]] : [];
    }),
  ];
  return html`<${Dialog} title=${entry.name} onClose=${close}>
    <${Problem} error=${error} />
    <dl>${rows.map(([name, value]) => html`<div><dt>${name}</dt><dd>${value}</dd></div>`)}</dl>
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
      error => notify(error.message),
    );
  /** @param {Entry} version @param {boolean} isLatest @returns {import('../../ui.js').MenuItem[]} */
  const items = (version, isLatest) => [
    ...(version.isDeleted ? [] : [{ title: t('files.download'), icon: /** @type {const} */ ('download'), run: () => download(place.bucket, version) }]),
    ...(version.isDeleted || isLatest ? [] : [{ title: t('files.restoreVersion'), icon: /** @type {const} */ ('restore'), run: () => after(restoreVersion(place.bucket, version)) }]),
    { title: t('files.deleteVersion'), icon: 'trash', isDangerous: true, run: () => after(deleteVersion(place.bucket, version)) },
  ];
  return html`<${Dialog} title=${t('files.versionsTitle', { name: entry.name })} onClose=${close}>
    <${Problem} error=${error} />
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
