/** The older versions of a file. */
import { html, useState } from '../../vendor/preact.js';
import { size } from '../../format.js';
import { topOf } from '../../places.js';
import { t } from '../../text.js';
import { Dialog, explain, Icon, Menu, notify, Time, Trouble, useLoad } from '../../ui.js';
import { addressOf } from '../preview/source.js';
import { openLoaded } from './actions.js';
import { Byline } from './author.js';
import { fileCall } from './calls.js';
import { deleteVersion, restoreVersion } from './changes.js';
import { download } from './download.js';
import { listVersions, pages } from './listing.js';

/** @typedef {import('./listing.js').Entry} Entry */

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
  // S3 lists no authors, and whole seconds. The activity has the same versions in the same order.
  const { data: details } = useLoad(async signal => data && topOf(place.bucket, entry.key).kind !== 'bucket' && fileCall('details', { bucket: place.bucket, key: entry.key }, signal), [data]);
  /** @param {Entry} version */
  const authorOf = version => {
    const isThen = (/** @type {string} */ time) => time.slice(0, 19) === version.modified.slice(0, 19);
    const versions = data?.filter(({ modified }) => isThen(modified)) ?? [];
    const changes = details?.activity?.filter((/** @type {{ at: string }} */ { at }) => isThen(at));
    return changes?.length === versions.length ? changes[versions.indexOf(version)]?.author : undefined;
  };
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
        <span class="grow"><${Time} date=${version.modified} /><br /><small>${version.isDeleted ? t('files.wasDeleted') : size(version.size)}<${Byline} author=${authorOf(version)} /></small></span>
        ${index === 0 && html`<span class="badge">${t('files.latest')}</span>`}
        <${Menu} label=${t('files.actions')} items=${() => items(version, index === 0)} />
      </li>`)}
    </ul>
  <//>`;
}

/** What a file was before it was replaced, as the trash keeps it. @param {import('./dialogs.js').Properties} properties */
export function EarlierVersions({ entries: [{ key, name }], place: { bucket, reload }, close }) {
  /** @type {(signal: AbortSignal) => Promise<{ versions: { id: string, size: number, date: string, replaced: string, author: import('./author.js').Author | null }[], complete: boolean }>} */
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
    ${data && !data.complete && html`<p class="problem">${t('files.versionsIncomplete')}</p>`}
    ${data?.complete && html`<p class="muted">${t(data.versions.length > 0 ? 'files.versionsHint' : 'files.noVersions')}</p>`}
    ${data && data.versions.length > 0 && html`<ul class="list">
      ${data.versions.map((version, index) => html`<li key=${version.id} class="wraps">
        <span class="grow"><${Time} date=${version.date} /><br /><small>${size(version.size)} · ${t('files.replacedAt')} <${Time} date=${version.replaced} /><${Byline} author=${version.author} /></small></span>
        <div class="row">
          <button onClick=${() => open(index)}>${t('files.open')}</button>
          <button onClick=${() => restore(version.id)}><${Icon} name="restore" />${t('files.restore')}</button>
        </div>
      </li>`)}
    </ul>`}
  <//>`;
}
