/** Access keys of a user, or of the person who uses the page. */
import { html, useState } from '../vendor/preact.js';
import { value } from '../client.js';
import { dateTime } from '../format.js';
import { t } from '../text.js';
import { Copyable, Dialog, Problem } from '../ui.js';
import { act, explain, useList } from './api.js';
import { Ask, List } from './parts.js';

/** @param {Element} member */
const readKey = member => ({ id: value(member, 'AccessKeyId'), isActive: value(member, 'Status') === 'Active', created: value(member, 'CreateDate') });

/** @param {{ user?: string }} properties without a user, the keys are those of the caller */
export function AccessKeys({ user }) {
  const owner = /** @type {Record<string, string>} */ (user ? { UserName: user } : {});
  const list = useList('ListAccessKeys', 'AccessKeyMetadata', readKey, owner);
  const [created, setCreated] = useState(/** @type {Document | null} */ (null));
  const [error, setError] = useState(null);
  /** @param {string} action @param {Record<string, string>} parameters */
  const change = async (action, parameters) => {
    const reply = await act(action, { ...owner, ...parameters });
    list.reload();
    return reply;
  };
  const create = () => change('CreateAccessKey', {}).then(setCreated).then(() => setError(null), setError);
  return html`<${List} title=${t('people.keys')} list=${list} empty=${t('people.noKeys')} action=${html`<button onClick=${create}>${t('people.newKey')}</button>`}>
      ${(/** @type {any} */ key) => html`<span><code>${key.id}</code> <small>${key.isActive ? '' : t('people.inactive')} ${dateTime(key.created)}</small></span><span>
        <${Ask} isPlain label=${key.isActive ? t('people.disable') : t('people.enable')} title=${key.id}
          onSubmit=${() => change('UpdateAccessKey', { AccessKeyId: key.id, Status: key.isActive ? 'Inactive' : 'Active' })} />
        <${Ask} isPlain isDangerous label=${t('people.delete')} title=${key.id} onSubmit=${() => change('DeleteAccessKey', { AccessKeyId: key.id })}>
          <p>${t('people.deleteKeyHint')}</p><//></span>`}
    <//>
    <${Problem} error=${explain(error)} />
    ${created && html`<${Dialog} title=${t('people.newKey')} onClose=${() => setCreated(null)}>
      <p>${t('people.secretOnce')}</p>
      <p>${t('signIn.accessKey')}</p><${Copyable} label=${t('signIn.accessKey')} text=${value(created, 'AccessKeyId')} />
      <p>${t('signIn.secretKey')}</p><${Copyable} label=${t('signIn.secretKey')} text=${value(created, 'SecretAccessKey')} />
    <//>`}`;
}
