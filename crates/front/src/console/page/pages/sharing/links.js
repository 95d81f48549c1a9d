/** Share links: addresses that let people without an account read a file or folder, or upload into a folder. */
import { call, presigned } from '../../client.js';
import { titleOf } from '../../places.js';
import { encode } from '../../sigv4.js';
import { t } from '../../text.js';
import { notify } from '../../ui.js';
import { nameOf as nameOfKey } from '../files/listing.js';

/**
 * @typedef {object} ShareLink
 * @property {string} id
 * @property {string} [token] only for its owner
 * @property {string} owner
 * @property {string} bucket
 * @property {string} key of a file; a folder is empty or ends with a slash
 * @property {'read' | 'upload'} access
 * @property {string} created
 * @property {string} [expires]
 * @property {boolean} has_password
 * @property {number} [downloads_max]
 * @property {number} uses
 * @property {boolean} [revoked] the link has ended with the password or key that created it, or with its bucket
 * @property {boolean} [renewable] it is the caller's, and would work again after a renewal
 * @property {boolean} [out_of_reach] its owner may no longer use the file, and gets no key
 * @property {boolean} [suspended] its owner may not publish the file; it works again if that changes
 * @property {string} [last_use]
 */

/**
 * Properties that can be changed.
 * @typedef {{ expires: string | null, downloads_max: number | null, password?: string }} Settings an empty password removes the old one
 */

/** Address that people send to others. It has the host that this page has. @param {string} token */
export const addressOf = token => new URL(`-/s/${token}`, document.baseURI).href;

/** Whether a link cannot be used any more. @param {ShareLink} link */
export const hasEnded = ({ expires, downloads_max: max, uses, revoked }) =>
  revoked || (expires && Date.parse(expires) <= Date.now()) || (max && uses >= max) || false;

/** @param {string} key @param {string} bucket name of a folder that is the whole bucket */
export const nameOf = (key, bucket) => nameOfKey(key) || bucket;

/** @param {{ bucket: string, key: string, access: 'read' | 'upload' } & Settings} link @returns {Promise<ShareLink>} */
export const create = link => call('POST', 'share-links', link);

/** @param {string} id @param {Settings} settings */
export const change = (id, settings) => call('PUT', `share-links/${id}`, settings);

/** @param {string} id */
export const remove = id => call('DELETE', `share-links/${id}`);

/** @param {AbortSignal} signal @returns {Promise<ShareLink[]>} */
export const listOwn = async signal => (await call('GET', 'share-links', undefined, { signal })).links;

/** Links of all people in the account, for administrators. @param {AbortSignal} signal */
export async function listAll(signal) {
  /** @type {ShareLink[]} */
  const links = [];
  for (let after = ''; ; ) {
    const page = await call('GET', 'share-links-of-all', undefined, { signal, query: after ? { after } : {} });
    links.push(...page.links);
    if (!page.next) return links;
    after = page.next;
  }
}

/** Longest address, in characters. Proxies refuse a request whose first line has more than 8 KiB, and the page would not learn of it. */
const ADDRESS_MAX = 8000;

/**
 * Address of a ZIP archive with these files and folders, which the browser can download by itself.
 * @param {string} bucket
 * @param {string[]} keys folders end with a slash, and an empty key is the whole bucket
 * @param {string} name without an ending
 * @param {import('../../sigv4.js').Credentials} [credentials]
 */
export const archiveAddress = (bucket, keys, name, credentials) =>
  presigned(`/-/zip/${encode(name)}.zip`, { query: { bucket, items: JSON.stringify(keys) }, credentials });

/**
 * Downloads selected files and folders as a ZIP archive.
 * @param {string} bucket @param {{ key: string }[]} entries @param {string} folder that contains them
 * @param {boolean} [isAll] they are all that the folder has, so it stands for them
 */
export function downloadArchive(bucket, entries, folder, isAll) {
  const keys = isAll && entries.length > 1 ? [folder] : entries.map(({ key }) => key);
  const address = archiveAddress(bucket, keys, titleOf(bucket, keys.length === 1 ? keys[0] : folder));
  if (address.length > ADDRESS_MAX) notify(t('sharing.tooMany'));
  else download(address);
}

/** Lets the browser download an address, which shows the progress and can continue. @param {string} address */
export function download(address) {
  const anchor = document.createElement('a');
  anchor.href = address;
  anchor.download = '';
  anchor.click();
}
