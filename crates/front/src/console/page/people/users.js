/** Users: a list, and a page for each. */
import { html } from '../vendor/preact.js';
import { call, value } from '../client.js';
import { dateTime, size, usage } from '../format.js';
import { settings } from '../settings.js';
import { t } from '../text.js';
import { Check, Empty, Field, Page, Problem, useLoad } from '../ui.js';
import { act, deleteUser, explain, members, useList } from './api.js';
import { AccessKeys } from './keys.js';
import { Ask, List, OneOf, Policies, QuotaField, toQuota } from './parts.js';
import { Approval, Profile, RemoveEmail, ResetLink, SecondFactor } from './user-account.js';
import { addressOf, UserList } from './user-list.js';

/** @param {Element} member */
export const readUser = member => ({ name: value(member, 'UserName'), arn: value(member, 'Arn'), created: value(member, 'CreateDate') });

/** @param {{ path: string[] }} properties */
export default function People({ path: [name] }) {
  return name ? html`<${User} key=${name} name=${name} />` : html`<${Users} />`;
}

function Users() {
  /** @param {Record<string, any>} values */
  const create = async ({ user, password, home, quota, unit }) => {
    await act('CreateUser', { UserName: user });
    try {
      if (password) await setPassword(user, password, null);
    } catch (error) {
      // The form stays open, to try another password.
      await act('DeleteUser', { UserName: user });
      throw error;
    }
    if (home) await call('PUT', 'home', { user, quota: toQuota(quota, unit) });
    location.hash = addressOf(user);
  };
  return html`<${Page} title=${t('people.users')}><${Ask} isPrimary label=${t('people.newUser')} onSubmit=${create}>
      <${Field} label=${t('people.name')} name="user" autocomplete="off" required />
      <${Field} label=${t('people.firstPassword')} name="password" type="password" autocomplete="new-password" hint=${t('people.firstPasswordHint')} />
      <${HomeFields} />
    <//><//>
    <${UserList} />`;
}

/** Fields for the home folder of a new user. */
export const HomeFields = () => html`<${Check} label=${t('people.home')} name="home" checked />
  <${QuotaField} bytes=${settings.home_quota} />`;

/** @param {{ name: string }} properties */
function User({ name }) {
  const owner = { UserName: name };
  const login = useLoad(signal => call('GET', 'login', undefined, { query: { user: name }, signal }), [name]);
  const groups = useList('ListGroupsForUser', 'Groups', member => value(member, 'GroupName'), owner);
  const known = useLoad(async () => members(await act('ListGroups', { MaxItems: '1000' }), 'Groups').map(member => value(member, 'GroupName')), []);
  /** @param {Promise<any>} work @param {{ reload: () => void }} list */
  const then = async (work, list) => {
    await work;
    list.reload();
  };
  const heading = html`<${Page} title=${name} path=${[[t('people.users'), '#/people']]} />`;
  if (login.error?.code === 'NoSuchEntity') return html`${heading}<${Empty} icon="people" title=${t('people.noSuchUser')} />`;
  return html`${heading}
    <${Problem} error=${explain(login.error)} />
    ${login.data?.disabled && html`<p class="caution" role="status">${t('people.disabled')}</p>`}
    ${login.data?.awaits_approval && html`<${Approval} name=${name} onChange=${login.reload} />`}
    ${login.data && html`<${Profile} login=${login.data} />
    <section class="people">
      <header><h2>${t('people.password')}</h2>
        <${Ask} label=${t('people.setPassword')} onSubmit=${(/** @type {any} */ { password }) => then(setPassword(name, password, login.data.password), login)}>
          <${Field} label=${t('people.firstPassword')} name="password" type="password" autocomplete="new-password" hint=${t('people.firstPasswordHint')} required />
        <//>
        ${login.data.email && html`<${RemoveEmail} name=${name} onChange=${login.reload} />`}
        ${login.data.password && html`<${ResetLink} name=${name} /><${Ask} isDangerous label=${t('people.removePassword')} onSubmit=${() => then(act('DeleteLoginProfile', owner), login)}>
          <p>${t('people.removePasswordHint', { name })}</p><//>`}
      </header>
      <p class="muted">${login.data.password ? `${t('people.changed')} ${dateTime(login.data.password.changed)}` : t('people.noPassword')}</p>
    </section>
    <${SecondFactor} name=${name} isOn=${login.data.second_factor} onChange=${login.reload} />
    <section class="people">
      <header><h2>${t('people.home')}</h2>
        <${Ask} label=${t(login.data.home ? 'people.edit' : 'people.add')} title=${t('people.home')} submit=${t('people.save')}
          onSubmit=${(/** @type {any} */ { quota, unit }) => then(call('PUT', 'home', { user: name, quota: toQuota(quota, unit) }), login)}><${QuotaField} bytes=${login.data.home?.quota} /><//>
      </header>
      ${login.data.home
        ? html`<p><a href=${`#/files/${login.data.home.bucket}/`}>${login.data.home.bucket}</a> <small>${login.data.home.quota === null ? size(login.data.home.bytes) : t('people.usedOf', usage(login.data.home.bytes, login.data.home.quota))}</small></p>`
        : html`<p class="muted">${t('people.none')}</p>`}
    </section>`}
    <${List} title=${t('people.groups')} list=${groups} action=${html`<${Ask} label=${t('people.add')} title=${t('people.groups')}
        onSubmit=${(/** @type {any} */ { group }) => then(act('AddUserToGroup', { ...owner, GroupName: group }), groups)}>
        <${OneOf} label=${t('people.group')} name="group" options=${known.data ?? []} /><//>`}>
      ${(/** @type {string} */ group) => html`<a href=${`#/groups/${encodeURIComponent(group)}`}>${group}</a>
        <${Ask} isPlain label=${t('people.remove')} title=${group} onSubmit=${() => then(act('RemoveUserFromGroup', { ...owner, GroupName: group }), groups)}>
          <p>${t('people.leaveHint', { name, group })}</p><//>`}
    <//>
    <${Policies} kind="User" name=${name} />
    <${AccessKeys} user=${name} home=${login.data?.home?.bucket} />
    <footer class="last-steps">${login.data && html`<${Ask} label=${t(login.data.disabled ? 'people.enableUser' : 'people.disableUser')} title=${name}
        onSubmit=${() => then(call('PUT', 'login', { user: name, disabled: !login.data.disabled }), login)}>
        ${!login.data.disabled && html`<p>${t('people.disableUserHint')}</p>`}<//>`}
      <${Ask} isDangerous label=${t('people.deleteUser')} title=${name} onSubmit=${() => deleteUser(name).then(() => (location.hash = '#/people'))}><p>${t('people.deleteUserHint')}</p><//></footer>`;
}

/** @param {string} name @param {string} password @param {any} current */
const setPassword = (name, password, current) =>
  act(current ? 'UpdateLoginProfile' : 'CreateLoginProfile', { UserName: name, Password: password, PasswordResetRequired: 'true' });
