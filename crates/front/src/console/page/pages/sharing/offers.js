/** Shares that wait for the consent of the person, and the senders whom the person has blocked. */
import { html } from '../../vendor/preact.js';
import { call } from '../../client.js';
import { personName } from '../../format.js';
import { filesChanged, isFolderKey } from '../../places.js';
import { t } from '../../text.js';
import { Check, confirm, explained } from '../../ui.js';
import { tell } from '../files/actions.js';
import { FileIcon } from '../files/kinds.js';
import { nameOf } from '../files/listing.js';

/** @typedef {{ id: string, bucket: string, key: string, may_change: boolean, owner: string, owner_name: string | null }} Offer */
/** @typedef {{ asks_first: boolean, offers: Offer[], blocked: { id: string, name: string }[] }} Inbox */

/** Root users, roles and limited keys have no inbox. @param {AbortSignal} signal @returns {Promise<Inbox | null>} */
export const loadInbox = signal => call('GET', 'files/offers', undefined, { signal }).catch(error => (error.code === 'AccessDenied' ? null : Promise.reject(error)));

const ERRORS = { NoSuchEntity: 'offers.gone', LimitExceeded: 'offers.tooMany' };

/** @param {string} method @param {string} name @param {object} document */
const send = (method, name, document) => explained(values => call(method, `files/${name}`, values), ERRORS)(document).catch(tell).finally(filesChanged);

/** @param {{ owner: string, owner_name: string | null }} share */
export async function block({ owner, owner_name }) {
  const title = t('offers.blockTitle', { name: personName(owner, owner_name) });
  if (await confirm({ title, text: t('offers.blockText'), submit: t('offers.block'), isDangerous: true })) await send('PUT', 'blocked', { name: owner });
}

/** @param {Offer} offer */
function row(offer) {
  const { id, bucket, key } = offer;
  return html`<li key=${id}>
    <${FileIcon} name=${nameOf(key)} isFolder=${isFolderKey(key)} />
    <span class="grow">${nameOf(key)}<br />
      <small>${t('places.from', { name: personName(offer.owner, offer.owner_name) })} · ${t(offer.may_change ? 'places.access_change' : 'places.access_read')}</small>
    </span>
    <span class="row">
      <button onClick=${() => send('POST', 'offers', { id })}>${t('offers.accept')}</button>
      <button onClick=${() => send('DELETE', 'shares', { bucket, key, id })}>${t('offers.decline')}</button>
      <button class="plain" onClick=${() => block(offer)}>${t('offers.block')}</button>
    </span>
  </li>`;
}

/** @param {{ inbox: Inbox }} properties */
export const Offers = ({ inbox: { offers } }) => offers.length > 0 && html`<section class="offers">
  <h2>${t('offers.title')}</h2>
  <small>${t('offers.hint')}</small>
  <ul class="list">${offers.map(row)}</ul>
</section>`;

/** @param {{ inbox: Inbox }} properties */
export const Senders = ({ inbox: { asks_first, blocked } }) => html`<section class="offers">
  <${Check} label=${t('offers.asksFirst')} hint=${t('offers.asksFirstHint')} checked=${asks_first}
    onChange=${(/** @type {any} */ event) => send('PUT', 'offers', { asks_first: event.target.checked })} />
  ${blocked.length > 0 && html`<h2>${t('offers.blocked')}</h2>
    <ul class="list">${blocked.map(({ id, name }) => html`<li key=${id}>${name}<button onClick=${() => send('DELETE', 'blocked', { id })}>${t('offers.unblock')}</button></li>`)}</ul>`}
</section>`;
