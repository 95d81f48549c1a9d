/**
 * Start of the page: chooses what to show by the part of the address after `#`. Nothing secret is ever in the address.
 */
import { html, render, useEffect, useLayoutEffect, useState } from './vendor/preact.js';
import { call } from './client.js';
import { currentLink, getsNotices, placeLinks, Tabs, UsedSpace, useNotices } from './navigation.js';
import { isAdministrator, loadPlaces, places, usePlaces } from './places.js';
import { findSession, onSession, session, setSession } from './session.js';
import { loadSettings, logo, settings } from './settings.js';
import { LANGUAGES, language, loadLanguage, loadTexts, setLanguage, t } from './text.js';
import { setTheme, theme, THEME_ICONS } from './theme.js';
import { clearFloating, confirm, Floating, Icon, Menu, Problem, Trouble } from './ui.js';

/**
 * @typedef {object} PageEntry
 * @property {() => Promise<{ default: any }>} load the page gets the other parts of its address, decoded, as `path`
 * @property {keyof typeof SECTIONS} [section] where the page is in the navigation; without a section it is not there, or `navigation.js` lists it
 * @property {number} [order] place within the section
 * @property {string} [title] name of its text
 * @property {import('./icons.js').IconName} [icon]
 * @property {string[]} [texts] files of texts that are loaded with it
 * @property {boolean} [needsPlaces] it is shown when the places of the person are known
 * @property {boolean} [isPublic] people who have not signed in see it, too
 */

const ADMIN_TEXTS = ['people', 'administration'];

/** @param {'ServerLog' | 'AuditLog'} name */
const loadLog = async name => ({ default: (await import('./pages/administration/logs.js'))[name] });

/**
 * Pages by the first part of their address. A page is loaded when it is first shown.
 * @type {Record<string, PageEntry>}
 */
const PAGES = {
  files: { needsPlaces: true, load: () => import('./pages/files.js') },
  shared: { needsPlaces: true, texts: ['drive'], load: () => import('./pages/shared-with-me.js') },
  teams: { needsPlaces: true, load: () => import('./pages/teams.js') },
  recent: { needsPlaces: true, load: () => import('./pages/recent.js') },
  photos: { needsPlaces: true, load: () => import('./pages/photos.js') },
  search: { needsPlaces: true, load: () => import('./pages/search.js') },
  shares: { needsPlaces: true, load: () => import('./pages/shares.js') },
  deleted: { needsPlaces: true, load: () => import('./pages/deleted.js') },
  notices: { needsPlaces: true, load: () => import('./pages/notices.js') },
  people: { section: 'people', order: 10, title: 'people.users', icon: 'user', texts: ['people'], load: () => import('./people/users.js') },
  groups: { section: 'people', order: 20, title: 'people.groups', icon: 'people', texts: ['people'], load: () => import('./people/groups.js') },
  policies: { section: 'people', order: 30, title: 'people.policies', icon: 'lock', texts: ['people'], load: () => import('./people/policies.js') },
  invitations: { section: 'people', order: 40, title: 'people.invitations', icon: 'link', texts: ['people'], load: () => import('./people/invitations.js') },
  simulator: { section: 'people', order: 50, title: 'people.simulator', icon: 'check', texts: ['people'], load: () => import('./people/simulator.js') },
  account: { section: 'account', order: 10, title: 'people.account', icon: 'user', texts: ['accounts', 'people', 'drive'], load: () => import('./pages/account.js') },
  connect: { texts: ['drive'], load: () => import('./pages/connect.js') },
  invitation: { texts: ['accounts'], load: () => import('./pages/register.js'), isPublic: true },
  register: { texts: ['accounts'], load: () => import('./pages/register.js'), isPublic: true },
  confirm: { texts: ['accounts'], load: () => import('./pages/confirm.js'), isPublic: true },
  forgot: { texts: ['accounts'], load: () => import('./pages/forgot.js'), isPublic: true },
  reset: { texts: ['accounts'], load: () => import('./pages/reset.js'), isPublic: true },
  overview: { section: 'administration', order: 10, title: 'administration.overview', icon: 'chart', texts: ADMIN_TEXTS, load: () => import('./pages/administration/overview.js') },
  buckets: { section: 'administration', order: 20, title: 'administration.bucketSettings', icon: 'bucket', texts: ADMIN_TEXTS, load: () => import('./pages/administration/buckets.js') },
  trash: { section: 'protection', order: 50, title: 'administration.trash', icon: 'trash', texts: ADMIN_TEXTS, load: () => import('./pages/administration/trash.js') },
  volumes: { section: 'protection', order: 10, title: 'administration.volumes', icon: 'disk', texts: ADMIN_TEXTS, load: () => import('./pages/administration/volumes.js') },
  jobs: { section: 'server', order: 10, title: 'administration.jobs', icon: 'history', texts: ADMIN_TEXTS, load: () => import('./pages/administration/jobs.js') },
  events: { section: 'administration', order: 50, title: 'administration.events', icon: 'bell', texts: ADMIN_TEXTS, load: () => import('./pages/administration/events.js') },
  replication: { section: 'protection', order: 40, title: 'administration.replication', icon: 'sync', texts: ADMIN_TEXTS, load: () => import('./pages/administration/replication.js') },
  backups: { section: 'protection', order: 20, title: 'administration.backups', icon: 'archive', texts: ADMIN_TEXTS, load: () => import('./pages/administration/backups.js') },
  site: { section: 'protection', order: 30, title: 'administration.secondSite', icon: 'globe', texts: ADMIN_TEXTS, load: () => import('./pages/administration/site.js') },
  mail: { section: 'server', order: 20, title: 'administration.mail', icon: 'mail', texts: ADMIN_TEXTS, load: () => import('./pages/administration/mail.js') },
  configuration: { section: 'server', order: 30, title: 'administration.configuration', icon: 'settings', texts: ADMIN_TEXTS, load: () => import('./pages/administration/configuration.js') },
  log: { section: 'server', order: 40, title: 'administration.log', icon: 'list', texts: ADMIN_TEXTS, load: () => loadLog('ServerLog') },
  audit: { section: 'server', order: 50, title: 'administration.audit', icon: 'key', texts: ADMIN_TEXTS, load: () => loadLog('AuditLog') },
  accounts: { section: 'administration', order: 70, title: 'administration.accounts', icon: 'people', texts: ADMIN_TEXTS, load: () => import('./pages/administration/accounts.js') },
  s: { load: () => import('./pages/visit.js'), isPublic: true },
  'sign-in': { texts: ['accounts'], load: () => import('./pages/sign-in.js'), isPublic: true },
};

/** Sections of the navigation. Pages of `account` are in the menu with the name of the person. */
const SECTIONS = {
  files: { title: '', isVisible: () => true },
  administration: { title: 'common.administration', isVisible: isAdministrator },
  people: { title: 'common.people', isVisible: isAdministrator },
  protection: { title: 'administration.protection', isVisible: isAdministrator },
  server: { title: 'administration.server', isVisible: isAdministrator },
  account: { title: '', isVisible: () => false },
};

const START = 'files';

/** @param {string} section */
const pagesOf = section =>
  Object.entries(PAGES)
    .filter(([, page]) => page.section === section)
    .sort(([, a], [, b]) => (a.order ?? 0) - (b.order ?? 0));

/** @param {string} section @returns {import('./navigation.js').Link[]} */
const linksOf = section =>
  section === 'files' ? placeLinks() : pagesOf(section).map(([id, { title = '', icon }]) => ({ id, title: t(title), icon, address: `#/${id}` }));

/** @param {string} part */
function decode(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part; // Somebody has typed a lone percent sign.
  }
}

/** Parts of the address after `#/`. Without any, people with a home folder see that. */
const route = () => (location.hash.replace(/^#?\/?/, '') || home()).split('/').map(decode);

const home = () => (session()?.home ? `files/${session()?.home}/` : '');

async function signOut() {
  const { isActive, stop } = await import('./uploads/queue.js');
  if (isActive() && !(await confirm({ title: t('uploads.stopTitle'), text: t('uploads.signOutStops'), submit: t('signIn.signOut'), isDangerous: true }))) return;
  stop();
  const credentials = session();
  // Without an answer, the browser forgets the session all the same.
  if (credentials?.signIn) call('DELETE', 'account/sessions', { id: credentials.signIn }, { credentials }).catch(() => {});
  setSession(null);
  location.replace('#/'); // The next person does not start in this one's folder.
}

/** @returns {import('./ui.js').MenuItem[]} */
const accountItems = () => [
  ...pagesOf('account').map(([path, page]) => ({ title: t(page.title ?? ''), icon: page.icon, href: `#/${path}` })),
  ...Object.keys(THEME_ICONS).filter(name => name !== theme()).map(name => ({ title: t(`common.theme_${name}`), icon: THEME_ICONS[name], run: () => setTheme(name) })),
  ...Object.entries(LANGUAGES)
    .filter(([code]) => code !== language)
    .map(([code, title]) => ({ title, icon: /** @type {const} */ ('globe'), run: () => setLanguage(code) })),
  { title: t('signIn.signOut'), icon: 'exit', run: signOut },
];

const Brand = () => html`<img src=${logo()} alt="" width="28" height="28" /><span>${settings.name}</span>`;

/** On a phone, the navigation is a popover that the button in the bar opens. @param {{ current: string }} properties */
function Navigation({ current }) {
  const { home } = places();
  const unread = useNotices(current).data?.length || null;
  const close = () => document.querySelector('.side:popover-open') && /** @type {HTMLElement} */ (document.querySelector('.side')).hidePopover();
  return html`<header class="bar">
      <button class="plain" popovertarget="navigation" data-unread=${unread} aria-label=${t('common.navigation')}><${Icon} name="menu" /></button>
      <a class="brand" href="#/"><${Brand} /></a>
    </header>
    <nav class="side" id="navigation" popover aria-label=${t('common.navigation')}>
      <div class="top">
        <a class="brand" href="#/" onClick=${close}><${Brand} /></a>
        ${getsNotices() && html`<a class="button" href="#/notices" data-unread=${unread} title=${t('notices.title')} aria-label=${t('notices.unread', { number: unread })}
          aria-current=${current === 'notices' ? 'page' : null} onClick=${close}><${Icon} name="bell" /></a>`}
      </div>
      <div class="pages">
        ${Object.entries(SECTIONS).map(([section, { title, isVisible }]) => {
          const links = isVisible() ? linksOf(section) : [];
          const list = html`<ul>
            ${links.map(({ id, title, icon, address }) => html`<li key=${id}><a href=${address} aria-current=${id === current ? 'page' : null} onClick=${close}>
              ${icon && html`<${Icon} name=${icon} />`}${title}
            </a></li>`)}
          </ul>`;
          // All sections together are taller than a screen.
          const isOpen = section === 'administration' || links.some(({ id }) => id === current);
          return links.length > 0 && (title ? html`<details open=${isOpen}><summary>${t(title)}</summary>${list}</details>` : list);
        })}
      </div>
      ${home && html`<${UsedSpace} space=${home} />`}
      <${Menu} label=${t('common.account')} class="plain account" items=${accountItems}>
        <${Icon} name="user" /><span>${session()?.displayName ?? session()?.name}</span>
      <//>
    </nav>`;
}

/** Renders again at sign-in, at sign-out and when the session ends. */
function useSession() {
  const [, setRound] = useState(0);
  const update = () => setRound(round => round + 1);
  const expires = session()?.expires;
  useLayoutEffect(() => onSession(update), []);
  useEffect(() => {
    // Timers cannot be longer than 24 days.
    const timer = expires && setTimeout(update, Math.min(Date.parse(expires) - Date.now() + 1000, 2 ** 31 - 1));
    return () => clearTimeout(timer || undefined);
  }, [expires]);
  return session();
}

/** Uploads and tasks continue on every page. Their panels are loaded after the page itself. @param {{ person?: string }} properties */
function Panels({ person }) {
  const [panels, setPanels] = useState(/** @type {{ Panel: any }[] | null} */ (null));
  useEffect(() => {
    Promise.all([import('./pages/files/tasks.js'), import('./uploads/panel.js')]).then(setPanels);
  }, []);
  if (!panels) return null;
  const [tasks, uploads] = panels;
  return html`<div class="panels">${person && html`<${tasks.Panel} key=${person} />`}<${uploads.Panel} key="uploads" /></div>`;
}

function App() {
  const [, setRound] = useState(0);
  const [page, setPage] = useState(/** @type {{ name: string, Component?: any, error?: any } | null} */ (null));
  const [first, ...rest] = route();
  const known = first in PAGES ? first : START;
  const name = useSession() || PAGES[known].isPublic ? known : 'sign-in';
  const person = PAGES[name].isPublic ? undefined : session()?.arn;
  const { isLoaded, error } = usePlaces();
  const { needsPlaces } = PAGES[name];
  useLayoutEffect(() => (person ? clearFloating : undefined), [person]);
  // Others may have shared something since the last page.
  useLayoutEffect(() => void (person && (needsPlaces || !isLoaded) && loadPlaces()), [person, name]);
  useLayoutEffect(() => {
    const update = () => setRound(round => round + 1);
    addEventListener('hashchange', update);
    return () => removeEventListener('hashchange', update);
  }, []);
  useEffect(() => {
    // A page that is loaded too late must not replace the next one.
    let isCurrent = true;
    const { load, texts = [] } = PAGES[name];
    Promise.all([load(), ...texts.map(loadTexts)]).then(
      ([module]) => isCurrent && setPage({ name, Component: module.default }),
      error => isCurrent && setPage({ name, error }),
    );
    return () => void (isCurrent = false);
  }, [name]);
  const isReady = page?.name === name && (isLoaded || !needsPlaces);
  const content = !isReady
    ? html`<p class="loading" aria-live="polite">${t('common.loading')}</p>`
    : page.error
      ? html`<${Problem} error=${page.error} />`
      : error && needsPlaces
        ? html`<${Trouble} error=${error} /><p><button onClick=${loadPlaces}>${t('uploads.retry')}</button></p>`
        : html`<${page.Component} key=${person} path=${rest} />`;
  // Pages for people who have not signed in have no navigation, and bring their own <main>.
  if (PAGES[name].isPublic) return html`${content}<${Panels} key="panels" /><${Floating} key="floating" />`;
  return html`<a class="skip" href="#main" onClick=${skip}>${t('common.skip')}</a>
    <div class="frame"><${Navigation} current=${currentLink(name, rest)} /><main id="main" tabindex="-1">${content}</main></div>
    ${isLoaded && html`<${Tabs} current=${currentLink(name, rest)} />`}
    <${Panels} key="panels" person=${person} /><${Floating} key="floating" />`;
}

/** Moves the focus behind the navigation. The address stays, because it names the page. @param {Event} event */
function skip(event) {
  event.preventDefault();
  document.getElementById('main')?.focus();
}

await Promise.all([loadLanguage(), findSession(), loadSettings()]);
if (new URLSearchParams(location.search).has('state')) await (await import('./people/provider.js')).finishSignIn();
render(html`<${App} />`, /** @type {HTMLElement} */ (document.getElementById('app')));
