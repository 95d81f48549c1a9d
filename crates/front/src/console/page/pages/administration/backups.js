/** The targets to which the server makes backups. */
import { html, useState } from '../../vendor/preact.js';
import { count, dateTime, size } from '../../format.js';
import { Choice, confirm, Dialog, Empty, Field, Form, Menu, openDialog, Page, useLoad } from '../../ui.js';
import { admin, each, Facts, ForRoot, isRoot, Refusal, State, useChange, useRefresh, words } from './api.js';

/**
 * Asks for a backup. The server returns no secrets, so a known target needs them again.
 * @param {{ plan?: any, close: () => void }} properties
 */
function BackupForm({ plan, close }) {
  const [location, setLocation] = useState(plan?.target ?? '');
  /** @param {Record<string, string>} values */
  const start = async ({ every, keep, again, ...fields }) => {
    if (again !== fields.passphrase) throw new Error(words('passphrasesDiffer'));
    const target = { ...Object.fromEntries(Object.entries(fields).filter(([, text]) => text)), location: plan?.target ?? location.trim() };
    await admin('POST', 'backups', { target, every: every || null, keep: keep ? Number(keep) : null });
    close();
  };
  const intervals = [['', words(plan ? 'scheduleStays' : 'once')], ...['1h', '1d', '7d'].map(every => [every, words(`every_${every}`)])];
  return html`<${Form} submit=${words('backUpNow')} onCancel=${close} onSubmit=${start}>
    <${Field} label=${words('backupTarget')} name="location" required readonly=${Boolean(plan)} value=${location}
      onInput=${(/** @type {any} */ event) => setLocation(event.target.value)} hint=${words('backupTargetHint')} />
    ${location.includes('://') && html`<${Field} label=${words('remoteAccessKey')} name="access_key" required autocomplete="off" />
      <${Field} label=${words('remoteSecretKey')} name="secret_key" type="password" autocomplete="new-password" />
      <${Field} label=${words('region')} name="region" placeholder="us-east-1" />`}
    <${Field} label=${words('passphrase')} name="passphrase" type="password" autocomplete="new-password" hint=${words(plan ? 'passphraseKnown' : 'passphraseHint')} />
    <${Field} label=${words('passphraseAgain')} name="again" type="password" autocomplete="new-password" />
    <${Choice} label=${words('schedule')} name="every" value=${plan ? '' : '1d'} options=${intervals} />
    <${Field} label=${words('keepLast')} name="keep" type="number" min="1" max="10000" value=${plan?.keep ?? ''} hint=${words('keepLastHint')} />
  <//>`;
}

/** @param {any} [plan] */
const edit = plan =>
  openDialog(close => html`<${Dialog} title=${words(plan ? 'backUpNow' : 'addBackup')} onClose=${close}><${BackupForm} plan=${plan} close=${close} /><//>`);

/** @param {{ plan: any, run: (change: () => Promise<any>) => void }} properties */
function Plan({ plan, run }) {
  const { target, last } = plan;
  const forget = async () => {
    const question = { title: words('removeTarget', { name: target }), text: words('forgetBackupText'), submit: words('remove'), isDangerous: true };
    if (await confirm(question)) run(() => admin('DELETE', `backups/${plan.id}`));
  };
  return html`<li class="entry">
    <div class="grow">
      <b>${target}</b> ${plan.requested && html`<${State} state="running" isGood />`}
      ${plan.error && html`<p class="problem">${plan.error}</p>`}
      ${plan.hazard && html`<p class="problem">${words(`missingHint_backup_${plan.hazard}`)}</p>`}
      <${Facts} lines=${[
        [words('newestBackup'), last ? dateTime(last.time) : words('protectionNone')],
        [words('objects'), last && count(last.objects)],
        [words('onlyArchived'), last?.archived ? count(last.archived) : null],
        [words('size'), last && size(last.bytes)],
        [words('nextBackup'), plan.next ? dateTime(plan.next) : words('noSchedule')],
        [words('keepLast'), plan.keep],
        [words('verifiedBackup'), plan.verified && dateTime(plan.verified)],
        [words('lockedUntil'), plan.locked_until && dateTime(plan.locked_until)],
      ]} />
    </div>
    ${isRoot() && html`<${Menu} label=${words('moreFor', { name: target })} items=${() => [
      { title: words('changeBackup'), run: () => run(() => edit(plan)) },
      { title: words('remove'), isDangerous: true, run: forget },
    ]} />`}
  </li>`;
}

export default function Backups() {
  const { data, error, reload } = useLoad(signal => admin('GET', 'backups', undefined, { signal }), []);
  const change = useChange(reload);
  useRefresh(reload);
  return html`<${Page} title=${words('backups')}>
      ${data && isRoot() && html`<button class="primary" onClick=${() => change.run(() => edit())}>${words('addBackup')}</button>`}
    <//>
    <p class="muted">${words('backupsHint')} <code>holdall backup restore</code></p>
    <${Refusal} error=${error ?? change.error} />
    ${data && html`<${ForRoot} />`}
    ${data?.plans.length === 0 && html`<${Empty} icon="archive" title=${words('missing_backup')} />`}
    ${data?.plans.length > 0 && html`<ul class="list">${each(data.plans, plan => html`<${Plan} key=${plan.id} plan=${plan} run=${change.run} />`)}</ul>`}`;
}
