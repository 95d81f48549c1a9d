/** Entries of the navigation that depend on the places of the person. */
import { html, useEffect } from './vendor/preact.js';
import { call } from './client.js';
import { size, usage } from './format.js';
import { addressOf } from './pages/files/listing.js';
import { places, placesWithTrash, topOf, useFileChanges } from './places.js';
import { session } from './session.js';
import { t } from './text.js';
import { Icon, Progress, useLoad } from './ui.js';

/** @typedef {{ id: string, title: string, icon?: import('./icons.js').IconName, address: string }} Link */

/** From this part of the quota on, the bar warns. */
const NEARLY_FULL = 0.9;

/** @returns {Link[]} */
export function placeLinks() {
  const { home, shared, teams, buckets, lists_buckets, manages_teams } = places();
  const hasPlaces = Boolean(home) || shared.length + teams.length + buckets.length > 0;
  /** @type {[string, import('./icons.js').IconName, boolean][]} */
  const links = [
    ['home', 'folder', Boolean(home)],
    ['files', 'bucket', lists_buckets],
    ['shared', 'user', Boolean(home) || shared.length > 0],
    ['teams', 'people', hasPlaces || manages_teams || !lists_buckets],
    ['recent', 'history', hasPlaces],
    ['photos', 'image', Boolean(home) || shared.length + teams.length > 0],
    ['search', 'search', hasPlaces],
    ['shares', 'link', true],
    ['deleted', 'trash', placesWithTrash().length > 0],
  ];
  return links
    .filter(([, , isShown]) => isShown)
    .map(([id, icon]) => ({ id, icon, title: t(`places.${id}`), address: id === 'home' ? addressOf(home?.bucket ?? '') : `#/${id}` }));
}

/** So many names fit beside each other on a phone. */
const TABS = 5;

/** The first places, at the bottom of a phone. @param {{ current: string }} properties */
export const Tabs = ({ current }) => html`<nav class="tabs" aria-label=${t('places.title')}>
  ${placeLinks().slice(0, TABS).map(({ id, title, icon, address }) =>
    html`<a key=${id} href=${address} aria-current=${id === current ? 'page' : null}><${Icon} name=${icon} />${title}</a>`)}
</nav>`;

/** The entry of the navigation that an address belongs to. @param {string} name of the page @param {string[]} path */
export function currentLink(name, [bucket, ...key]) {
  if (name !== 'files' || !bucket) return name;
  return { home: 'home', team: 'teams', shared: 'shared', bucket: places().lists_buckets ? 'files' : 'teams' }[topOf(bucket, key.join('/')).kind];
}

/** @typedef {{ kind: string, at: number, count: number, sender: import('./pages/files/author.js').Person | null, bucket: string, key: string }} Notice */

/** Only users get shares. */
export const getsNotices = () => Boolean(session()?.arn.includes(':user/'));

/** Loads the unread notices: again on another page, after a change, and when the person returns to the window. @param {string} page */
export function useNotices(page) {
  const load = async (/** @type {AbortSignal} */ signal) => /** @type {Notice[]} */ (getsNotices() ? (await call('GET', 'files/notices', undefined, { signal })).notices : []);
  const notices = useLoad(load, [page, session()?.arn]);
  useFileChanges(notices.reload);
  useEffect(() => {
    addEventListener('focus', notices.reload);
    return () => removeEventListener('focus', notices.reload);
  }, []);
  return notices;
}

/** How much of its space a place uses. @param {{ space: import('./places.js').Space }} properties */
export function UsedSpace({ space: { bytes, quota, unavailable } }) {
  if (unavailable) return html`<div class="used"><small>${t('places.unavailable')}</small></div>`;
  if (quota === null) return html`<div class="used"><small>${t('places.used', { used: size(bytes) })}</small></div>`;
  return html`<div class=${bytes >= NEARLY_FULL * quota ? 'used full' : 'used'}>
    <${Progress} label=${t('places.space')} value=${bytes} max=${quota} />
    <small>${t('places.usedOf', usage(bytes, quota))}</small>
  </div>`;
}
