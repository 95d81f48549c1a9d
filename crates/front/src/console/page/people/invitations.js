/** Invitations: links with which people create their own user. */
import { html, useState } from '../vendor/preact.js';
import { call, value } from '../client.js';
import { dateTime } from '../format.js';
import { t } from '../text.js';
import { Check, Copyable, Dialog, Field, Page, useLoad } from '../ui.js';
import { act, members } from './api.js';
import { Ask, List, toQuota } from './parts.js';
import { HomeFields } from './users.js';

/** Returns the link to the page of an invitation. The code follows `#`, so no server and no log gets it. @param {string} code */
const link = code => new URL(`#/invitation/${code}`, document.baseURI).href;

export default function Invitations() {
  const { data, error, isLoading, reload } = useLoad(signal => call('GET', 'invitations', undefined, { signal }), []);
  const groups = useLoad(async () => members(await act('ListGroups', { MaxItems: '1000' }), 'Groups').map(member => value(member, 'GroupName')), []);
  const names = groups.data ?? [];
  const [created, setCreated] = useState(/** @type {any} */ (null));
  /** @param {Record<string, any>} values */
  const invite = async values => {
    const { name, days, home, quota, unit } = values;
    const document = { name: name || null, days: Number(days), groups: names.filter(group => values[`group:${group}`]), home: home !== undefined, quota: toQuota(quota, unit) };
    setCreated(await call('POST', 'invitations', document));
    reload();
  };
  /** @param {string} id */
  const revoke = async id => {
    await call('DELETE', 'invitations', { id });
    reload();
  };
  return html`<${Page} title=${t('people.invitations')}><${Ask} isPrimary label=${t('people.invite')} onSubmit=${invite}>
        <${Field} label=${t('people.name')} name="name" autocomplete="off" hint=${t('people.inviteName')} />
        ${names.map(group => html`<${Check} label=${`${t('people.group')} ${group}`} name=${`group:${group}`} />`)}
        <${HomeFields} />
        <${Field} label=${t('people.days')} name="days" type="number" min="1" max="90" value="7" required />
      <//><//>
    <${List} list=${{ items: data ?? [], error, isLoading }} empty=${t('people.noInvitations')}>
      ${(/** @type {any} */ invitation) => html`<span>${invitation.name ?? t('people.anyName')} <small>${t('people.until')} ${dateTime(invitation.expires)}</small></span>
        <${Ask} isPlain isDangerous label=${t('people.revoke')} title=${t('people.revoke')} onSubmit=${() => revoke(invitation.id)}><p>${t('people.revokeHint')}</p><//>`}
    <//>
    ${created && html`<${Dialog} title=${t('people.invite')} onClose=${() => setCreated(null)}>
      <p>${t('people.linkOnce')}</p><${Copyable} label=${t('people.link')} text=${link(created.code)} />
    <//>`}`;
}
