/** The drive in "My account": its address, how to connect to it, and app passwords. */
import { html, useState } from '../vendor/preact.js';
import { call } from '../client.js';
import { dateTime } from '../format.js';
import { settings } from '../settings.js';
import { t } from '../text.js';
import { Copyable, Dialog, Field, useLoad } from '../ui.js';
import { Ask, List } from './parts.js';

/** @typedef {{ id: string, name: string, created: string, used: string | null }} AppPassword */

const SYSTEMS = ['windows', 'macos', 'linux', 'phone', 'sync'];

/** The address of the WebDAV listener, without a slash at its end. */
export const driveServer = () => settings.webdav?.url?.slice(0, -1) ?? `${location.protocol}//${location.hostname}:${settings.webdav?.port}`;

/** @param {string} name @param {string} [grant] digest of the token of an app that waits for the password */
export const createAppPassword = (name, grant) =>
  call('POST', 'account/app-passwords', { name, grant }).catch(error => Promise.reject(error.code === 'LimitExceeded' ? new Error(t('drive.tooMany')) : error));

/** @param {{ login: string }} properties */
function Instructions({ login }) {
  const server = driveServer();
  const values = { server, address: `${server}/dav/`, login };
  return html`<section class="people narrow" aria-label=${t('drive.title')}><header><h2>${t('drive.title')}</h2></header>
    <p class="muted">${t('drive.hint', values)}</p>
    <div class="field">
      <${Copyable} label=${t('drive.address')} text=${values.address} />
      ${server.startsWith('http:') && html`<p class="caution">${t('drive.notEncrypted')}</p>`}
      ${SYSTEMS.map(system => html`<details key=${system}><summary>${t(`drive.${system}`)}</summary><p>${t(`drive.${system}Steps`, values)}</p></details>`)}
    </div>
  </section>`;
}

export function Drive() {
  const { data, ...list } = useLoad(signal => call('GET', 'account/app-passwords', undefined, { signal }), []);
  const [created, setCreated] = useState(/** @type {{ login: string, password: string } | null} */ (null));
  /** @param {Record<string, any>} values */
  const create = async ({ device }) => {
    setCreated(await createAppPassword(device));
    list.reload();
  };
  /** One that has ended meanwhile is no failure. @param {AppPassword} entry */
  const revoke = ({ id }) =>
    call('DELETE', 'account/app-passwords', { id }).catch(error => error.code === 'NoSuchEntity' || Promise.reject(error)).then(list.reload);

  return html`${data && html`<${Instructions} login=${data.login} />`}
    <${List} title=${t('drive.passwords')} list=${{ ...list, items: data?.passwords ?? [] }} empty=${t('drive.noPasswords')}
      action=${html`<${Ask} label=${t('drive.newPassword')} submit=${t('drive.create')} onSubmit=${create}>
        <${Field} label=${t('drive.device')} name="device" autocomplete="off" maxlength="64" required hint=${t('drive.deviceHint')} /><//>`}>
      ${(/** @type {AppPassword} */ entry) => html`<div class="lines" key=${entry.id}>${entry.name}
          <small>${dateTime(entry.created)} · ${entry.used ? t('account.used', { time: dateTime(entry.used) }) : t('drive.unused')}</small></div>
        <${Ask} isPlain isDangerous label=${t('drive.revoke')} title=${entry.name} onSubmit=${() => revoke(entry)}><p>${t('drive.revokeHint')}</p><//>`}
    <//>
    ${created && html`<${Dialog} title=${t('drive.newPassword')} onClose=${() => setCreated(null)}>
      <p>${t('drive.once')}</p>
      <p>${t('drive.login')}</p><${Copyable} label=${t('drive.login')} text=${created.login} />
      <p>${t('drive.password')}</p><${Copyable} label=${t('drive.password')} text=${created.password} />
    <//>`}`;
}
