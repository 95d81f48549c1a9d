/** Groups: a list, and a page for each. */
import { html } from '../vendor/preact.js';
import { value } from '../client.js';
import { t } from '../text.js';
import { Field, Page } from '../ui.js';
import { act, useList } from './api.js';
import { Ask, List, Policies } from './parts.js';
import { readUser } from './users.js';

/** @param {string} name */
const address = name => `#/groups/${encodeURIComponent(name)}`;

/** @param {{ path: string[] }} properties */
export default function Groups({ path: [name] }) {
  return name ? html`<${Group} key=${name} name=${name} />` : html`<${GroupList} />`;
}

function GroupList() {
  const list = useList('ListGroups', 'Groups', member => value(member, 'GroupName'));
  /** @param {Record<string, any>} values */
  const create = async ({ group }) => {
    await act('CreateGroup', { GroupName: group });
    location.hash = address(group);
  };
  return html`<${Page} title=${t('people.groups')}>
      <${Ask} isPrimary label=${t('people.newGroup')} onSubmit=${create}><${Field} label=${t('people.name')} name="group" required /><//>
    <//>
    <${List} list=${list} empty=${t('people.noGroups')}>
    ${(/** @type {string} */ name) => html`<a href=${address(name)}>${name}</a>`}
  <//>`;
}

/** @param {{ name: string }} properties */
function Group({ name }) {
  const owner = { GroupName: name };
  const users = useList('GetGroup', 'Users', readUser, owner);
  /** @param {string} action @param {string} user */
  const change = async (action, user) => {
    await act(action, { ...owner, UserName: user });
    users.reload();
  };
  const remove = async () => {
    await act('DeleteGroup', owner);
    location.hash = '#/groups';
  };
  return html`<${Page} title=${name} path=${[[t('people.groups'), '#/groups']]} />
    <${List} title=${t('people.users')} list=${users} action=${html`<${Ask} label=${t('people.add')} title=${t('people.users')}
        onSubmit=${(/** @type {any} */ { user }) => change('AddUserToGroup', user)}><${Field} label=${t('people.name')} name="user" required /><//>`}>
      ${(/** @type {any} */ user) => html`<a href=${`#/people/${encodeURIComponent(user.name)}`}>${user.name}</a>
        <${Ask} isPlain label=${t('people.remove')} title=${user.name} onSubmit=${() => change('RemoveUserFromGroup', user.name)}>
          <p>${t('people.leaveHint', { name: user.name, group: name })}</p><//>`}
    <//>
    <${Policies} kind="Group" name=${name} />
    <footer class="last-steps"><${Ask} isDangerous label=${t('people.deleteGroup')} title=${name} onSubmit=${remove}><p>${t('people.deleteGroupHint')}</p><//></footer>`;
}
