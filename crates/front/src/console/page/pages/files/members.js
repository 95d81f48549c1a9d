/** The people and groups that may use a file, a folder or a team folder. */
import { html, useEffect, useState } from '../../vendor/preact.js';
import { call } from '../../client.js';
import { personName } from '../../format.js';
import { filesChanged, isAdministrator, isFolderKey, loadPlaces, usePlaces } from '../../places.js';
import { t } from '../../text.js';
import { Choice, explained, Field, Form, Icon, Trouble, useLoad } from '../../ui.js';
import { Avatar } from './author.js';
import { fileCall } from './calls.js';
import { Picker } from './picker.js';

/** @typedef {{ id: string, key: string, user_id: string | null, name: string, display_name: string | null, is_group: boolean, ended: boolean, pending: boolean, access: import('../../places.js').Access }} Member */

/** @returns {[string, string][]} */
const accessOptions = () => ['read', 'change'].map(access => [access, t(`places.access_${access}`)]);

/** @param {{ member: Member }} properties */
export const MemberAvatar = ({ member }) => html`<${Avatar} person=${member.user_id && { ...member, id: member.user_id }} icon="people" />`;

/** Managers of team folders name any group; other people choose one of their own. @param {{ bucket: string, path: string, isTeam?: boolean }} properties */
export function Members({ bucket, path: key, isTeam }) {
  const { data, error, reload } = useLoad(async signal => /** @type {Member[]} */ ((await fileCall('shares', { bucket, key, recursive: Boolean(isTeam) }, signal)).shares), [bucket, key]);
  const [failure, setFailure] = useState(/** @type {any} */ (null));
  /** @param {string} method @param {object} member */
  const change = async (method, member) => {
    setFailure(null);
    await call(method, 'files/shares', { bucket, key, ...member }).finally(reload);
    filesChanged();
  };
  /** @param {Member} member */
  const row = ({ id, key: path, user_id, name, display_name, is_group, ended, pending, access }) => html`<li key=${id}>
    <${MemberAvatar} member=${{ user_id, name, display_name }} /><span class="grow">${personName(name, display_name)}${is_group && html` <small>${t('members.group')}</small>`}${(ended || pending) && html` <span class="badge">${t(ended ? 'sharing.ended' : 'members.pending')}</span>`}
      ${path !== key && html`<br /><small>${t('members.only', { name: path.slice(key.length, -1) })}</small>`}</span>
    <select aria-label=${t('members.accessOf', { name })} onChange=${(/** @type {any} */ event) => change('PUT', { key: path, name, user_id, is_group, access: event.target.value }).catch(setFailure)}>
      ${accessOptions().map(([value, text]) => html`<option value=${value} selected=${value === access}>${text}</option>`)}
    </select>
    <button class="plain" aria-label=${t('members.remove', { name })} onClick=${() => change('DELETE', { key: path, id }).catch(setFailure)}><${Icon} name="close" /></button>
  </li>`;
  return html`<${NewMember} isTeam=${isTeam} isFolder=${isFolderKey(key)} onAdd=${(/** @type {object} */ member) => change('PUT', member)} />
    <${Trouble} error=${error ?? failure} />
    ${data?.length === 0 && html`<p class="muted members">${t(isTeam && !key ? 'members.noneInTeam' : 'members.none')}</p>`}
    ${data && data.length > 0 && html`<ul class="list members" aria-label=${t('members.title')}>${data.map(row)}</ul>`}`;
}

/** @param {{ isTeam?: boolean, isFolder: boolean, onAdd: (member: object) => Promise<void> }} properties */
function NewMember({ isTeam, isFolder, onAdd }) {
  const { groups } = usePlaces();
  // The person may have joined a group since the page was opened.
  useEffect(() => void loadPlaces(), []);
  const [isGroup, setGroup] = useState(false);
  const [picked, pick] = useState(/** @type {import('./picker.js').Picked} */ ({ text: '' }));
  /** @param {Record<string, any>} values */
  const add = async ({ name, access }) => {
    const person = isGroup ? undefined : picked.person;
    await onAdd({ name: person?.name ?? name.trim(), user_id: person?.id, is_group: isGroup, access });
    pick({ text: '' });
  };
  const unknown = isGroup ? 'members.noGroup' : 'members.noUser';
  const errors = { NoSuchEntity: unknown, ValidationError: unknown, InvalidRequest: 'members.impossible', LimitExceeded: 'members.tooMany' };
  return html`<${Form} submit=${t('members.add')} onSubmit=${explained(add, errors)}>
    ${(isTeam || groups.length > 0) && html`<${Choice} label=${t('members.who')} onChange=${(/** @type {any} */ event) => setGroup(event.target.value === 'group')}
      value=${isGroup ? 'group' : 'person'} options=${[['person', t('members.person')], ['group', t('members.group')]]} />`}
    ${!isGroup && html`<${Picker} value=${picked} onChange=${pick} searchesAll=${isTeam && isAdministrator()} />`}
    ${isGroup && !isTeam
      ? html`<${Choice} label=${t('members.groupName')} name="name" options=${groups.map(group => [group, group])} />`
      : isGroup && html`<${Field} label=${t('members.groupName')} name="name" required autocomplete="off" autocapitalize="none" spellcheck=${false}
          value=${picked.text} onInput=${(/** @type {any} */ event) => pick({ text: event.target.value })} />`}
    <${Choice} label=${t('members.access')} name="access" options=${accessOptions()} hint=${t(isFolder ? 'members.accessHint' : 'members.fileHint')} />
  <//>`;
}
