/** Accounts: tenants with their own users, policies and buckets. Only the root user of the deployment manages them. */
import { html } from '../../vendor/preact.js';
import { dateTime } from '../../format.js';
import { t } from '../../text.js';
import { confirm, Copyable, Dialog, Field, Form, Menu, openDialog, Page, useLoad } from '../../ui.js';
import { admin, each, Refusal, useChange, words } from './api.js';

/** Creates an account, or renames one. @param {() => void} reload @param {any} [account] */
const edit = (reload, account) =>
  openDialog(close => html`<${Dialog} title=${account?.name ?? words('addAccount')} onClose=${close}>
    <${Form} submit=${words('save')} onCancel=${close} onSubmit=${async (/** @type {any} */ { name, email }) => {
      await admin(account ? 'PUT' : 'POST', account ? `accounts/${account.id}` : 'accounts', { name, email: email || null });
      close();
      reload();
    }}>
      <${Field} label=${words('name')} name="name" required defaultValue=${account?.name ?? ''} />
      <${Field} label=${words('email')} name="email" type="email" defaultValue=${account?.email ?? ''} />
    <//>
  <//>`);

/** Creates an access key for the root user of an account. The secret key is shown once. @param {any} account */
async function createKey(account) {
  const key = await admin('POST', 'keys', { description: 'console' }, { query: { account: account.id } });
  await openDialog(close => html`<${Dialog} title=${words('newKeyOf', account)} onClose=${close}>
    <p>${words('newKeyHint')}</p>
    <p>${t('signIn.accessKey')}</p><${Copyable} label=${t('signIn.accessKey')} text=${key.access_key} />
    <p>${t('signIn.secretKey')}</p><${Copyable} label=${t('signIn.secretKey')} text=${key.secret_key} />
  <//>`);
}

/** @param {{ account: any, reload: () => void, run: (change: () => Promise<any>) => void }} properties */
function Account({ account, reload, run }) {
  const remove = async () => {
    const question = { title: words('removeAccount', account), text: words('removeAccountText'), submit: words('remove'), isDangerous: true };
    if (await confirm(question)) run(() => admin('DELETE', `accounts/${account.id}`));
  };
  return html`<li class="entry">
    <div class="grow">
      <b>${account.name}</b> <span class="muted">${account.email}</span><br />
      <small>${account.id}${account.created && ` · ${words('since', { time: dateTime(account.created) })}`}</small>
    </div>
    ${account.created && html`<${Menu} label=${words('moreFor', account)} items=${() => [
      { title: words('newKey'), run: () => run(() => createKey(account)) },
      { title: words('rename'), run: () => edit(reload, account) },
      { title: words('remove'), isDangerous: true, run: remove },
    ]} />`}
  </li>`;
}

export default function Accounts() {
  const { data, error, reload } = useLoad(signal => admin('GET', 'accounts', undefined, { signal }), []);
  const change = useChange(reload);
  return html`<${Page} title=${words('accounts')}><button class="primary" onClick=${() => edit(reload)}>${words('addAccount')}</button><//>
    <p class="muted">${words('accountsHint')}</p>
    <${Refusal} error=${error ?? change.error} />
    <ul class="list">${each(data?.accounts, account => html`<${Account} key=${account.id} account=${account} reload=${reload} run=${change.run} />`)}</ul>`;
}
