/** Access keys of a user, or of the person who uses the page. */
import { html, useState } from '../vendor/preact.js';
import { call, now } from '../client.js';
import { dateTime } from '../format.js';
import { usePlaces } from '../places.js';
import { settings } from '../settings.js';
import { t } from '../text.js';
import { Choice, Copyable, Dialog, Field, useLoad } from '../ui.js';
import { act } from './api.js';
import { Ask, List, PolicyEditor } from './parts.js';

/** @typedef {{ access_key: string, name: string | null, created: string, expires: string | null, active: boolean, policy: string | null }} Key */

const DAY = 24 * 3600 * 1000;

const READ_ONLY = JSON.stringify({ Version: '2012-10-17', Statement: [{ Effect: 'Allow', Action: ['s3:Get*', 's3:List*'], Resource: '*' }] });

function KeyFields() {
  const [rights, setRights] = useState('all');
  return html`<${Field} label=${t('people.keyName')} name="keyName" autocomplete="off" hint=${t('people.keyNameHint')} />
    <${Field} label=${t('people.keyDays')} name="days" type="number" min="1" max="3650" hint=${t('people.keyDaysHint')} />
    <${Choice} label=${t('people.keyRights')} name="rights" value=${rights} hint=${t('people.keyRightsHint')}
      options=${['all', 'read', 'policy'].map(name => [name, t(`people.rights_${name}`)])} onChange=${(/** @type {any} */ event) => setRights(event.target.value)} />
    ${rights === 'policy' && html`<${PolicyEditor} />`}`;
}

/** @param {{ entry: Key }} properties */
function Summary({ entry: { access_key, name, created, expires, active, policy } }) {
  const end = expires && t(Date.parse(expires) > now().getTime() ? 'people.keyEnds' : 'people.keyEnded', { time: dateTime(expires) });
  return html`<div class="lines">${name && html`<b>${name}</b> `}<code>${access_key}</code>
    <small>${active ? '' : t('people.inactive')} ${dateTime(created)}${end && ` · ${end}`}</small>
    ${policy && html`<details><summary>${t('people.keyLimited')}</summary><${PolicyEditor} text=${policy} isReadOnly /></details>`}
  </div>`;
}

/** @param {{ label: string, text: string }} properties */
const Value = ({ label, text }) => html`<p>${label}</p><${Copyable} label=${label} text=${text} />`;

/** What a program needs beside a key. The address of the console also answers S3. @param {{ user?: string, home?: string }} properties */
function Connection({ user, home }) {
  const { home: own, teams } = usePlaces();
  const first = user ? home : own?.bucket;
  const buckets = [...(first ? [{ name: t(user ? 'people.home' : 'places.home'), bucket: first }] : []), ...(user ? [] : teams)];
  return html`<${Value} label=${t('people.endpoint')} text=${new URL('.', document.baseURI).href.slice(0, -1)} />
    <${Value} label=${t('people.region')} text=${settings.region} />
    ${buckets.map(({ name, bucket }) => html`<${Value} label=${t('people.bucketOf', { name })} text=${bucket} />`)}
    <p class="muted lines">${t('people.connectHint')} ${first && t('people.bucketHint', { bucket: first })}</p>`;
}

/** @param {{ user?: string, home?: string }} properties a user and their home. Without a user, the keys are those of the caller */
export function AccessKeys({ user, home }) {
  const { data, ...list } = useLoad(signal => call('GET', 'keys', undefined, { query: user ? { user } : {}, signal }), [user]);
  const [created, setCreated] = useState(/** @type {{ access_key: string, secret_key: string } | null} */ (null));
  /** @param {string} action @param {Key} key @param {Record<string, string>} [parameters] */
  const change = (action, key, parameters) => act(action, { ...(user && { UserName: user }), AccessKeyId: key.access_key, ...parameters }).then(list.reload);
  /** @param {Record<string, any>} values */
  const create = async ({ keyName, days, rights, document }) => {
    const expires = days ? new Date(now().getTime() + days * DAY).toISOString() : undefined;
    setCreated(await call('POST', 'keys', { user, name: keyName.trim() || undefined, expires, policy: rights === 'read' ? READ_ONLY : document }));
    list.reload();
  };
  return html`<${List} title=${t('people.keys')} list=${{ ...list, items: data?.keys ?? [] }} empty=${t('people.noKeys')}
        action=${html`<${Ask} label=${t('people.newKey')} submit=${t('people.createKey')} onSubmit=${create}><${KeyFields} /><//>`}>
      ${(/** @type {Key} */ key) => html`<${Summary} key=${key.access_key} entry=${key} /><span>
        <${Ask} isPlain label=${key.active ? t('people.disable') : t('people.enable')} title=${key.name || key.access_key}
          onSubmit=${() => change('UpdateAccessKey', key, { Status: key.active ? 'Inactive' : 'Active' })} />
        <${Ask} isPlain isDangerous label=${t('people.delete')} title=${key.name || key.access_key} onSubmit=${() => change('DeleteAccessKey', key)}>
          <p>${t('people.deleteKeyHint')}</p><//></span>`}
    <//>
    ${data?.keys.length > 0 && html`<details class="connection"><summary>${t('people.connect')}</summary><${Connection} user=${user} home=${home} /></details>`}
    ${created && html`<${Dialog} title=${t('people.newKey')} onClose=${() => setCreated(null)}>
      <p>${t('people.secretOnce')}</p>
      <${Value} label=${t('signIn.accessKey')} text=${created.access_key} />
      <${Value} label=${t('signIn.secretKey')} text=${created.secret_key} />
      <${Connection} user=${user} home=${home} />
    <//>`}`;
}
