/** Copies of buckets on other servers. */
import { html } from '../../vendor/preact.js';
import { count, dateTime, size } from '../../format.js';
import { t } from '../../text.js';
import { Check, confirm, Dialog, Empty, Field, Form, Menu, notify, openDialog, Page, useLoad } from '../../ui.js';
import { admin, each, Facts, insist, Refusal, useChange, useRefresh, words } from './api.js';

/** @param {() => void} reload */
const add = reload =>
  openDialog(close => html`<${Dialog} title=${words('addTarget')} onClose=${close}>
    <${Form} submit=${words('addTarget')} onCancel=${close} onSubmit=${async (/** @type {any} */ { deletes, new_only, prefix, region, ...values }) => {
      await admin('POST', 'replication-targets', { ...values, prefix: prefix || null, region: region || null, deletes: !!deletes, new_only: !!new_only });
      close();
      reload();
    }}>
      <${Field} label=${words('bucket')} name="bucket" required hint=${words('sourceHint')} />
      <${Field} label=${words('copyTo')} name="url" type="url" required placeholder="https://s3.example.com/backup" />
      <${Field} label=${t('signIn.accessKey')} name="access_key" required autocomplete="off" hint=${words('remoteKeyHint')} />
      <${Field} label=${t('signIn.secretKey')} name="secret_key" type="password" required autocomplete="off" />
      <${Field} label=${words('region')} name="region" placeholder="us-east-1" />
      <${Field} label=${words('prefix')} name="prefix" hint=${words('prefixHint')} />
      <${Check} label=${words('copyDeletes')} name="deletes" />
      <${Check} label=${words('newOnly')} name="new_only" />
    <//>
  <//>`);

/** @param {{ pass: any }} properties */
const Pass = ({ pass }) =>
  html`<p>${words(pass.ended ? 'passEnded' : 'passRuns', { time: dateTime(pass.ended ?? pass.begun), checked: pass.checked })}${' '}
    ${pass.compare && words('passFound', pass)} ${pass.queued > 0 && words('passQueued', { number: pass.queued })}</p>`;

/** @param {{ target: any, run: (change: () => Promise<any>) => void }} properties */
function Target({ target, run }) {
  const path = `replication-targets/${encodeURIComponent(target.id)}`;
  const name = `${target.bucket} → ${target.url}`;
  const check = () => run(async () => {
    await admin('POST', `${path}/check`);
    notify(words('targetWorks'));
  });
  /** @param {object} options */
  const begin = options => run(() => admin('POST', `${path}/passes`, options));
  const remove = async () => {
    const question = { title: words('removeTarget', { name }), text: words('removeReplicationText'), submit: words('remove'), isDangerous: true };
    if (await confirm(question)) run(() => insist(query => admin('DELETE', path, undefined, { query })));
  };
  return html`<li class="entry">
    <div class="grow">
      <b>${name}</b>
      ${each(target.problems, problem => html`<p class="problem">${problem}</p>`)}
      <${Facts} lines=${[
        [words('waiting'), words('waitingSize', { number: count(target.waiting), size: size(target.waiting_bytes) })],
        [words('refusedCopies'), target.refused > 0 && count(target.refused)],
        [words('skippedCopies'), target.skipped > 0 && count(target.skipped)],
        [words('oldest'), target.oldest && dateTime(target.oldest)],
        [words('lastCopied'), target.last_copied && dateTime(target.last_copied)],
      ]} />
      ${target.pass && html`<${Pass} pass=${target.pass} />`}
    </div>
    <button aria-label=${words('testOf', { name })} onClick=${check}>${words('test')}</button>
    <${Menu} label=${words('moreFor', { name })} items=${() => [
      { title: words('copyMissing'), run: () => begin({ compare: false }) },
      { title: words('compare'), run: () => begin({ compare: true }) },
      { title: words('compareRepair'), run: () => begin({ compare: true, repair: true }) },
      { title: words('remove'), isDangerous: true, run: remove },
    ]} />
  </li>`;
}

export default function Replication() {
  const { data, error, reload } = useLoad(signal => admin('GET', 'replication-targets', undefined, { signal }), []);
  const change = useChange(reload);
  useRefresh(reload);
  return html`<${Page} title=${words('replication')}><button class="primary" onClick=${() => add(reload)}>${words('addTarget')}</button><//>
    <p class="muted">${words('replicationHint')}</p>
    <${Refusal} error=${error ?? change.error} />
    ${data?.targets.length === 0 && html`<${Empty} icon="sync" title=${words('noReplication')} />`}
    ${data?.targets.length > 0 && html`<ul class="list">${each(data.targets, target => html`<${Target} key=${target.id} target=${target} run=${change.run} />`)}</ul>`}`;
}
