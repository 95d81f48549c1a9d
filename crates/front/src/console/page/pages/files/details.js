/** The side panel of a file or folder: its properties, who has access, and who has changed it. */
import { html, useState } from '../../vendor/preact.js';
import { s3 } from '../../client.js';
import { count, personName, size } from '../../format.js';
import { folderText, pathText, places, titleOf, topOf, useFileChanges } from '../../places.js';
import { t } from '../../text.js';
import { Dialog, Icon, Lazy, Time, Trouble, useLoad } from '../../ui.js';
import { openLoaded } from './actions.js';
import { AuthorAvatar, Avatar, Byline, signature } from './author.js';
import { fileCall } from './calls.js';
import { folderOf, nameOf } from './listing.js';
import { MemberAvatar } from './members.js';

/** @typedef {{ at: string, kind: string, key: string, from: string | null, author: import('./author.js').Author | null }} Change */
/** @typedef {{ files: number, bytes: number, complete: boolean, access: import('./members.js').Member[], links: number | null, has_history: boolean, activity: Change[] }} Facts */
/** @typedef {{ bucket: string, entry: import('./listing.js').Entry, facts: Facts }} Part */

/** Headers that people can use, with the names of their texts. The rest is about the transfer. */
const HEADERS = {
  'content-type': 'files.type',
  'x-amz-storage-class': 'files.storageClass',
  'x-amz-server-side-encryption': 'files.encryption',
  'x-amz-version-id': 'files.version',
  etag: 'ETag',
};

const PARTS = { properties: Properties, access: Access, activity: Activity };

/** @param {import('./dialogs.js').Properties} properties */
export function Details({ entries: [entry], place: { bucket }, close }) {
  // Other buckets have neither authors nor shares.
  const hasPeople = topOf(bucket, entry.key).kind !== 'bucket' || /^(home|team)-/.test(bucket);
  const { data, error, reload } = useLoad(async signal => (hasPeople || entry.isFolder ? fileCall('details', { bucket, key: entry.key }, signal) : undefined), []);
  useFileChanges(reload);
  const [shown, show] = useState(/** @type {keyof typeof PARTS} */ ('properties'));
  return html`<${Dialog} title=${titleOf(bucket, entry.key)} class="drawer" onClose=${close}>
    ${hasPeople && html`<div class="ways">
      ${Object.keys(PARTS).map((/** @type {any} */ name) => html`<button aria-pressed=${name === shown} onClick=${() => show(name)}>${t(`details.${name}`)}</button>`)}
    </div>`}
    <${Trouble} error=${error} />
    ${data || shown === 'properties' ? html`<${PARTS[shown]} bucket=${bucket} entry=${entry} facts=${data} />` : !error && html`<p class="loading">${t('common.loading')}</p>`}
    ${data?.complete === false && html`<p class="muted members">${t('details.partial')}</p>`}
  <//>`;
}

/** @param {Omit<Part, 'facts'> & { facts?: Facts }} properties */
function Properties({ bucket, entry, facts }) {
  const { data, error } = useLoad(
    async signal => (entry.isFolder ? [] : Array.from((await s3('HEAD', bucket, entry.key, { headers: { 'x-amz-checksum-mode': 'ENABLED' }, signal })).headers)),
    [],
  );
  const last = facts?.activity[0];
  const [date, author] = entry.isFolder ? [last?.at, last?.author] : [entry.modified, entry.author ?? (facts?.has_history ? null : last?.author)];
  const rows = [
    [t('files.path'), folderText(bucket, entry.key)],
    [t('files.size'), entry.isFolder ? facts && size(facts.bytes) : size(entry.size)],
    [t('details.files'), entry.isFolder && facts && count(facts.files)],
    [t('files.modified'), date && html`<${Time} date=${date} />`],
    [t('authors.column'), author && html`<${Byline} author=${author} />`],
    ...(data ?? []).flatMap(([name, value]) => {
      // The others mean something only to people who know S3.
      if (name !== 'content-type' && !places().lists_buckets) return [];
      if (name in HEADERS) return [[t(HEADERS[/** @type {keyof typeof HEADERS} */ (name)]), value]];
      const [, own] = name.match(/^x-amz-(?:meta-|checksum-(?!type))(.+)/) ?? [];
      return own ? [[own.toUpperCase() === own || name.includes('checksum') ? own.toUpperCase() : own, value || ' ']] : [];
    }),
  ];
  return html`<${Trouble} error=${error} />
    <dl>${rows.map(([name, value]) => value && html`<div><dt>${name}</dt><dd>${value}</dd></div>`)}</dl>
    ${!entry.isFolder && topOf(bucket, entry.key).kind === 'bucket' && html`<${Lazy} load=${() => import('./object.js')} bucket=${bucket} path=${entry.key} />`}`;
}

/** @param {any} avatar @param {any} text @param {any} note */
const line = (avatar, text, note) => html`<li>${avatar}<span class="grow">${text}<br /><small>${note}</small></span></li>`;

/** @param {Part} properties */
function Access({ bucket, entry: { key }, facts: { access, links } }) {
  const top = topOf(bucket, key);
  const share = places().shared.find(share => share.bucket === bucket && !share.of_team);
  const owner = top.isOwn ? t('details.you') : share && personName(share.owner, share.owner_name);
  /** @param {import('./members.js').Member} member */
  const note = member => [
    t(member.ended ? 'sharing.ended' : member.pending ? 'members.pending' : `places.access_${member.access}`),
    ...(member.key === key ? [] : [t('details.through', { name: titleOf(bucket, member.key) })]),
  ].join(' · ');
  return html`<ul class="feed">
      ${owner && line(html`<${Avatar} />`, owner, t('details.owner'))}
      ${access.map(member => line(html`<${MemberAvatar} member=${member} />`, personName(member.name, member.display_name), note(member)))}
      ${Boolean(links) && line(html`<${Avatar} icon="link" />`, t('details.links', { number: links }), t('details.linksHint'))}
    </ul>
    <p class="muted members">${t(links === null ? 'details.othersHidden' : 'details.policies')}</p>
    ${key && top.kind !== 'shared' && html`<button onClick=${() => openLoaded(import('../sharing/dialog.js'), 'ShareDialog', { bucket, path: key })}><${Icon} name="link" />${t('sharing.share')}</button>`}`;
}

/** @param {string} bucket @param {Change} change */
function sentence(bucket, { kind, key, from }) {
  const name = titleOf(bucket, key);
  if (kind === 'saved' && key.endsWith('/')) return t('details.created', { name });
  if (!from) return t(`details.${kind}`, { name });
  return folderOf(from) === folderOf(key) ? t('details.renamed', { name, from: nameOf(from) }) : t('details.movedFrom', { name, from: folderText(bucket, folderOf(from)) });
}

/** @param {Part} properties */
function Activity({ bucket, facts: { activity, has_history } }) {
  return html`<ul class="feed" aria-label=${t('details.activity')}>
    ${activity.map(change => line(
      html`<${AuthorAvatar} author=${change.author} />`,
      html`<span title=${pathText(bucket, change.key)}>${sentence(bucket, change)}</span>`,
      html`${change.author && `${signature(change.author)} · `}<${Time} date=${change.at} />`,
    ))}
  </ul>
  <p class="muted members">${t(activity.length === 0 ? 'details.noActivity' : has_history ? 'details.history' : 'details.lastOnly')}</p>`;
}
