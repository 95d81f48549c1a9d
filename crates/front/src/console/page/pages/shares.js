/** The share links of a person, and for administrators those of all people. */
import { html, useState } from '../vendor/preact.js';
import { count, dateTime } from '../format.js';
import { isAdministrator, isFolderKey, titleOf } from '../places.js';
import { t } from '../text.js';
import { Check, confirm, Dialog, Empty, explain, explained, Form, Menu, notify, openDialog, Page, Table, Time, Trouble, useLoad } from '../ui.js';
import { Thumbnail } from './files/thumbnail.js';
import { ChangeDialog, Created } from './sharing/dialog.js';
import { change, hasEnded, listAll, listOwn, remove } from './sharing/links.js';

/** @typedef {import('./sharing/links.js').ShareLink} ShareLink */

/** @param {ShareLink} link @param {() => void} reload */
async function revoke(link, reload) {
  const title = t('sharing.revokeTitle', { name: titleOf(link.bucket, link.key) });
  if (!(await confirm({ title, text: t('sharing.revokeText'), submit: t('sharing.revoke'), isDangerous: true }))) return;
  await remove(link.id).then(reload, error => notify(explain(error)));
}

/** @param {ShareLink} link @param {() => void} reload @returns {import('../ui.js').MenuItem[]} */
const actions = (link, reload) => [
  ...(link.token
    ? [
        {
          title: t('sharing.show'),
          icon: /** @type {const} */ ('link'),
          run: () => openDialog(close => html`<${Dialog} title=${titleOf(link.bucket, link.key)} onClose=${close}><${Created} link=${link} /><//>`),
        },
        {
          title: t('sharing.change'),
          icon: /** @type {const} */ ('edit'),
          run: async () => (await openDialog(close => html`<${ChangeDialog} link=${link} close=${close} />`)) && reload(),
        },
      ]
    : []),
  { title: t('sharing.revoke'), icon: 'trash', isDangerous: true, run: () => revoke(link, reload) },
];

/** @param {ShareLink} link */
const folderAddress = ({ bucket, key }) => `#/files/${[bucket, ...key.slice(0, key.lastIndexOf('/') + 1).split('/')].map(encodeURIComponent).join('/')}`;

/** @param {ShareLink} link */
function endOf(link) {
  if (!hasEnded(link)) return link.expires ? html`<${Time} date=${link.expires} />` : t('sharing.never');
  if (link.suspended && !hasEnded({ ...link, revoked: false })) return html`<span class="badge">${t('sharing.suspended')}</span><br /><small>${t('sharing.whySuspended')}</small>`;
  return html`<span class="badge">${t('sharing.ended')}</span>${link.renewable && html`<br /><small>${t('sharing.whyRevoked')}</small>`}`;
}

/** Somebody else may have made links with the old password, so the person sees each one. @param {{ links: ShareLink[], close: () => void }} properties */
function Renewal({ links, close }) {
  /** @param {Record<string, any>} chosen */
  const renew = async chosen => {
    for (const { id, expires = null, downloads_max = null } of links) if (chosen[id]) await change(id, { expires, downloads_max });
    close();
  };
  return html`<${Dialog} title=${t('sharing.renewAll')} onClose=${close}><${Form} submit=${t('sharing.renew')} onCancel=${close} onSubmit=${explained(renew)}>
    <p>${t('sharing.renewText')}</p>
    ${links.map(link => html`<${Check} name=${link.id} defaultChecked label=${titleOf(link.bucket, link.key)} hint=${`${t(`sharing.short_${link.access}`)} · ${dateTime(link.created)}`} />`)}
  <//><//>`;
}

export default function Shares() {
  const [showsAll, setShowsAll] = useState(false);
  const { data, error, isLoading, reload } = useLoad(showsAll ? listAll : listOwn, [showsAll]);
  const links = data?.toSorted((a, b) => (a.created < b.created ? 1 : -1)) ?? [];
  const renewable = links.filter(link => link.renewable && !hasEnded({ ...link, revoked: false }));
  const renew = () => openDialog(close => html`<${Renewal} links=${renewable} close=${close} />`).then(reload);
  const columns = [
    {
      title: t('sharing.name'),
      cell: (/** @type {ShareLink} */ link) => html`<div class="linked"><${Thumbnail} entry=${{ name: link.key, isFolder: isFolderKey(link.key) }} />
        <div>${link.out_of_reach && !link.key ? t('sharing.outOfReach') : html`<a href=${folderAddress(link)}>${titleOf(link.bucket, link.key)}</a>`}<br />
        <small>${t(`sharing.short_${link.access}`)}${link.has_password && ` · ${t('sharing.withPassword')}`}${!showsAll && !link.token && link.key && ` · ${t('sharing.owner')}: ${link.owner}`}</small></div></div>`,
    },
    ...(showsAll ? [{ title: t('sharing.owner'), cell: (/** @type {ShareLink} */ link) => link.owner }] : []),
    {
      title: t('sharing.ends'),
      cell: endOf,
    },
    {
      title: t('sharing.uses'),
      isNumber: true,
      cell: (/** @type {ShareLink} */ link) => (link.downloads_max ? t('sharing.usesOf', { uses: count(link.uses), max: count(link.downloads_max) }) : count(link.uses)),
    },
    { title: t('sharing.actions'), cell: (/** @type {ShareLink} */ link) => html`<${Menu} label=${t('sharing.actions')} items=${() => actions(link, reload)} />` },
  ];
  return html`<${Page} title=${t(showsAll ? 'sharing.all' : 'places.shares')}>
      ${renewable.length > 0 && html`<button onClick=${renew}>${t('sharing.renewAll')}</button>`}
      ${isAdministrator() && html`<button onClick=${() => setShowsAll(!showsAll)}>${t(showsAll ? 'sharing.own' : 'sharing.all')}</button>`}
    <//>
    <${Trouble} error=${error} />
    ${data && links.length === 0 && html`<${Empty} icon="link" title=${t('sharing.none')} />`}
    ${links.length > 0 && html`<div class="links"><${Table} label=${t('places.shares')} columns=${columns} rows=${links} id=${(/** @type {ShareLink} */ link) => link.id} /></div>`}
    ${isLoading && !data && html`<p class="loading">${t('common.loading')}</p>`}`;
}
