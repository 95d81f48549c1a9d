/** The files and folders that others have shared with the person. */
import { html } from '../vendor/preact.js';
import { call, s3 } from '../client.js';
import { byName, personName } from '../format.js';
import { isFolderKey, loadPlaces, useFileChanges, usePlaces } from '../places.js';
import { t } from '../text.js';
import { confirm, Empty, Page, Trouble, useLoad } from '../ui.js';
import { tell } from './files/actions.js';
import { toEntry } from './files/calls.js';
import { List } from './files/list.js';
import { nameOf } from './files/listing.js';
import { block, loadInbox, Offers, Senders } from './sharing/offers.js';

/** @typedef {import('../places.js').Share} Share */
/** @typedef {import('./files/listing.js').Entry & { shares: Share[] }} SharedEntry */

/** Something can be shared with a person and with their groups. It is listed once. @param {Share[]} shares @param {AbortSignal} signal @returns {Promise<SharedEntry>} */
async function entryOf(shares, signal) {
  const [{ bucket, key }] = shares;
  const reply = isFolderKey(key) ? null : await s3('HEAD', bucket, key, { signal }).catch(() => null);
  const date = new Date(1000 * Number(reply?.headers.get('x-amz-meta-mtime')) || (reply?.headers.get('last-modified') ?? NaN));
  return { ...toEntry({ bucket, key, size: Number(reply?.headers.get('content-length') ?? 0), date: date.toJSON(), etag: reply?.headers.get('etag') }), shares };
}

/** @param {SharedEntry} entry */
function note({ shares }) {
  const access = shares.some(share => share.access === 'change') ? 'change' : 'read';
  const groups = shares.flatMap(({ group }) => (group ? [t('places.toGroup', { name: group })] : []));
  return [t('places.from', { name: personName(shares[0].owner, shares[0].owner_name) }), ...groups, t(`places.access_${access}`)].join(' · ');
}

/** @param {Share} share */
async function leave(share) {
  const { bucket, key, id } = share;
  if (!(await confirm({ title: t('places.leaveTitle', { name: nameOf(key) }), text: t('places.leaveText'), submit: t('places.leave'), isDangerous: true }))) return;
  await call('DELETE', 'files/shares', { bucket, key, id }).then(loadPlaces, tell);
}

/** @param {SharedEntry} entry */
const more = ({ shares }) => [
  ...shares.filter(share => !share.group).map(share => ({ title: t('places.leave'), icon: 'close', run: () => leave(share) })),
  ...(shares[0].of_team ? [] : [{ title: t('offers.block'), icon: 'lock', run: () => block(shares[0]) }]),
];

export default function SharedWithMe() {
  const { shared } = usePlaces();
  const { data, reload } = useLoad(signal => {
    /** @type {Map<string, Share[]>} */
    const byPath = new Map();
    for (const share of shared) byPath.set(`${share.bucket}/${share.key}`, [...(byPath.get(`${share.bucket}/${share.key}`) ?? []), share]);
    return Promise.all([...byPath.values()].map(shares => entryOf(shares, signal)));
  }, [JSON.stringify(shared)]);
  useFileChanges(reload);
  const inbox = useLoad(loadInbox, []);
  useFileChanges(inbox.reload);
  const entries = data?.toSorted(byName()).sort((a, b) => Number(b.isFolder) - Number(a.isFolder));
  return html`<${Page} title=${t('places.shared')} />
    <${Trouble} error=${inbox.error} />
    ${inbox.data && html`<${Offers} inbox=${inbox.data} />`}
    ${!entries && html`<p class="loading">${t('common.loading')}</p>`}
    ${entries?.length === 0 && !inbox.data?.offers.length && html`<${Empty} icon="user" title=${t('places.noShared')} />`}
    ${entries && entries.length > 0 && html`<${List} entries=${entries} note=${note} more=${more} />`}
    ${entries && inbox.data && html`<${Senders} inbox=${inbox.data} />`}`;
}
