/** Team folders: those of the person, and for their managers all of them. */
import { html } from '../vendor/preact.js';
import { call } from '../client.js';
import { byName } from '../format.js';
import { UsedSpace } from '../navigation.js';
import { filesChanged, useFileChanges, usePlaces } from '../places.js';
import { t } from '../text.js';
import { Dialog, Empty, explained, Field, Form, Icon, Menu, openDialog, Page, Trouble, useLoad } from '../ui.js';
import { FileIcon } from './files/kinds.js';
import { addressOf } from './files/listing.js';
import { Members } from './files/members.js';

/** @typedef {import('../places.js').Team} Team */

const GB = 1e9;

/** @param {{ team?: Team, close: (team?: { bucket: string, name: string }) => void }} properties */
function TeamForm({ team, close }) {
  /** @param {Record<string, any>} values */
  const save = async ({ name, quota }) => {
    const { bucket } = await call('PUT', 'files/teams', { bucket: team?.bucket, name: name.trim(), quota: quota === '' ? null : Math.round(quota * GB) });
    filesChanged();
    close({ bucket, name });
  };
  return html`<${Dialog} title=${team?.name ?? t('teams.new')} onClose=${close}>
    <${Form} submit=${t(team ? 'sharing.save' : 'files.create')} onSubmit=${explained(save, { InvalidRequest: 'teams.wrongName' })} onCancel=${close}>
      <${Field} label=${t('files.name')} name="name" value=${team?.name} required autocomplete="off" autofocus />
      <${Field} label=${t('teams.quota')} name="quota" type="number" min="0" max="1000000" step="any" hint=${t('teams.quotaHint')}
        value=${typeof team?.quota === 'number' ? team.quota / GB : ''} />
    <//>
  <//>`;
}

/** @param {{ bucket: string, name: string }} team */
const editMembers = ({ bucket, name }) =>
  openDialog(close => html`<${Dialog} title=${t('teams.membersOf', { name })} onClose=${close}><${Members} bucket=${bucket} path="" isTeam /><//>`);

async function create() {
  const team = await openDialog(close => html`<${TeamForm} close=${close} />`);
  if (team) await editMembers(team);
}

/** @param {{ team: Team, close: () => void }} properties */
function Removal({ team, close }) {
  const remove = async () => {
    await call('DELETE', 'files/teams', { bucket: team.bucket });
    filesChanged();
    close();
  };
  return html`<${Dialog} title=${t('files.deleteTitle', { name: team.name })} onClose=${close}>
    <${Form} submit=${t('files.delete')} isDangerous onSubmit=${explained(remove)} onCancel=${close}><p>${t('teams.deleteText')}</p><//>
  <//>`;
}

/** @param {Team} team @returns {import('../ui.js').MenuItem[]} */
const actions = team => [
  { title: t('members.title'), icon: 'people', run: () => editMembers(team) },
  { title: t('teams.edit'), icon: 'edit', run: () => openDialog(close => html`<${TeamForm} team=${team} close=${close} />`) },
  { title: t('files.delete'), icon: 'trash', isDangerous: true, run: () => openDialog(close => html`<${Removal} team=${team} close=${close} />`) },
];

/** @param {string} bucket @param {string} name */
const folderLink = (bucket, name) => html`<a class="name" href=${addressOf(bucket)} title=${name}><${FileIcon} name="" isFolder /><span>${name}</span></a>`;

export default function Teams() {
  const { teams: own, buckets, manages_teams: manages } = usePlaces();
  const { data, error, reload } = useLoad(async signal => /** @type {Team[]} */ (manages ? (await call('GET', 'files/teams', undefined, { signal })).teams : []), [manages]);
  useFileChanges(reload);
  const teams = [...own, ...(data ?? []).filter(team => !own.some(({ bucket }) => bucket === team.bucket))].sort(byName());
  const isEmpty = teams.length + buckets.length === 0;
  return html`<${Page} title=${t('places.teams')}>
      ${manages && html`<button class="primary" onClick=${create}><${Icon} name="plus" />${t('teams.new')}</button>`}
    <//>
    <${Trouble} error=${error} />
    ${data && isEmpty && html`<${Empty} icon="people" title=${t(manages ? 'teams.noneYet' : 'teams.none')} />`}
    ${!isEmpty && html`<ul class="teams">
      ${teams.map(team => html`<li class="card" key=${team.bucket}>
        <header>${folderLink(team.bucket, team.name)}${manages && !team.unavailable && !team.handed_over && html`<${Menu} label=${t('files.actionsFor', team)} items=${() => actions(team)} />`}</header>
        <small>${t(team.handed_over ? 'teams.handedOver' : team.access ? `places.access_${team.access}` : 'teams.noMember')}</small>
        <${UsedSpace} space=${team} />
      </li>`)}
      ${buckets.map(bucket => html`<li class="card" key=${bucket}><header>${folderLink(bucket, bucket)}</header></li>`)}
    </ul>`}`;
}
