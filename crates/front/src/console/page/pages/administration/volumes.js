/** Disks of the deployment. */
import { html } from '../../vendor/preact.js';
import { count, dateTime, duration, size } from '../../format.js';
import { Choice, confirm, Dialog, Field, Form, Menu, openDialog, Page, useLoad } from '../../ui.js';
import { admin, Bar, each, Facts, insist, Refusal, State, useChange, useRefresh, words } from './api.js';

/** Choices of the role and the class. @param {{ volume?: any }} properties */
const LabelFields = ({ volume }) => html`
  <${Choice} label=${words('diskRole')} name="role" value=${volume?.role} options=${['both', 'data', 'metadata'].map(role => [role, words(`diskRole_${role}`)])} />
  <${Choice} label=${words('diskClass')} name="class" value=${volume?.class} options=${['none', 'ssd', 'hdd'].map(name => [name, words(`diskClass_${name}`)])} />`;

/** @param {any} volume @param {() => void} reload */
const chooseLabel = (volume, reload) =>
  openDialog(close => html`<${Dialog} title=${volume.path} onClose=${close}>
    <p>${words('diskLabelText')}</p>
    <${Form} submit=${words('save')} onCancel=${close} onSubmit=${async (/** @type {any} */ values) => {
      await admin('POST', 'volume-labels', { volumes: [volume.id], role: values.role, class: values.class });
      close();
      reload();
    }}>
      <${LabelFields} volume=${volume} />
    <//>
  <//>`);

/**
 * Asks for the directory of a new disk.
 * @param {{ title: string, hint: string, path: string, reload: () => void, hasLabel?: boolean }} question
 */
const choosePath = ({ title, hint, path, reload, hasLabel }) =>
  openDialog(close => html`<${Dialog} title=${title} onClose=${close}>
    <p>${hint}</p>
    <${Form} submit=${title} onCancel=${close} onSubmit=${async (/** @type {any} */ values) => {
      await admin('POST', path, { path: values.path, role: values.role, class: values.class });
      close();
      reload();
    }}>
      <${Field} label=${words('directory')} name="path" placeholder="/srv/disk4" required hint=${words('directoryHint')} />
      ${hasLabel && html`<${LabelFields} />`}
    <//>
  <//>`);

/** @param {any} progress */
function Move({ progress }) {
  const { done, state, done_bytes, left_bytes, eta_seconds } = progress;
  if (done) return html`<p>${words('moved')}</p>`;
  if (state === 'idle') return html`<p>${words('moveWaits')}</p>`;
  const left = eta_seconds === null ? '' : ` · ${words('left', { time: duration(eta_seconds) })}`;
  const label = left_bytes === null ? words('done', { done: size(done_bytes) }) : words('doneOf', { done: size(done_bytes), total: size(done_bytes + left_bytes) });
  return html`<${Bar} label=${label + left} value=${left_bytes === null ? null : done_bytes} max=${done_bytes + (left_bytes ?? 0)} />`;
}

/** @param {{ volume: any, reload: () => void, run: (change: () => Promise<any>) => void }} properties */
function Volume({ volume, reload, run }) {
  const { id, path, capacity_bytes: total, available_bytes: free } = volume;
  /** @param {'drain' | 'remove'} step @param {(query: Record<string, string>) => Promise<any>} change */
  const ask = async (step, change) => {
    const question = { title: words(`${step}Title`, { path }), text: words(`${step}Text`), submit: words(`${step}`), isDangerous: step === 'remove' };
    if (await confirm(question)) run(() => insist(change));
  };
  const items = () => [
    volume.state === 'draining'
      ? { title: words('undrain'), run: () => run(() => admin('POST', `volumes/${id}/undrain`)) }
      : { title: words('drain'), run: () => ask('drain', query => admin('POST', `volumes/${id}/drain`, undefined, { query })) },
    { title: words('diskLabel'), run: () => chooseLabel(volume, reload) },
    { title: words('replace'), run: () => choosePath({ title: words('replace'), hint: words('replaceText', { path }), path: `volumes/${id}/replace`, reload }) },
    { title: words('remove'), isDangerous: true, run: () => ask('remove', query => admin('DELETE', `volumes/${id}`, undefined, { query })) },
  ];
  const notes = [
    volume.class && words(`diskClass_${volume.class}`),
    volume.role !== 'both' && words(`diskRole_${volume.role}`),
    volume.metadata && words('hasMetadata'),
    volume.since && words('since', { time: dateTime(volume.since) }),
  ];
  return html`<li class="entry">
    <div class="grow">
      <b>${path}</b> <${State} state=${volume.health} isGood=${volume.health === 'healthy'} />
      ${volume.state === 'draining' && html` <${State} state="draining" />`}
      ${volume.reason && html`<p class="problem sentence">${volume.reason}</p>`}
      ${free !== null && total > 0 && html`<${Bar} label=${words('roomUsed', { used: size(total - free), total: size(total) })} value=${total - free} max=${total} />`}
      ${volume.progress && html`<${Move} progress=${volume.progress} />`}
      <small>${notes.filter(Boolean).join(' · ')}</small>
    </div>
    <${Menu} label=${words('moreFor', { name: path })} items=${items} />
  </li>`;
}

/** @param {{ pool: any }} properties */
function Pool({ pool }) {
  const { usable_bytes: total, free_bytes: free, data_shards: data, parity, with_parity: gain } = pool;
  const used = Math.max(total - free, 0);
  return html`<section class="card">
    <h2>${words('usableRoom')}${pool.class && ` · ${words(`diskClass_${pool.class}`)}`}</h2>
    <${Bar} label=${words('roomUsed', { used: size(used), total: size(total) })} value=${used} max=${total || 1} />
    <p>${data > 1 ? words('schemeShards', { data, parity }) : words('schemeCopies', { copies: parity + 1 })}</p>
    ${gain && html`<p class="muted">${words('parityGain', { parity, size: size(gain.usable_bytes) })}</p>`}
  </section>`;
}

/** @param {{ objects: any[] }} properties */
const LostObjects = ({ objects }) => html`<section class="card wide">
  <h2>${words('lostFiles')}</h2>
  <ul>${each(objects, object => html`<li>${object.bucket}/${object.key}</li>`)}</ul>
</section>`;

/** @param {{ state: any, protection: any }} properties */
function Redundancy({ state, protection }) {
  const { tolerance = null, data_tolerance: data, metadata_tolerance: metadata, commits_wait_for: commits } = protection ?? {};
  const schemes = each(protection?.blobs_by_scheme, ({ scheme, blobs }) => [scheme === 'copies' ? words('partsWithCopies') : words('partsWithShards', { scheme }), count(blobs)]);
  return html`<section class="card">
    <h2>${words('dataProtection')}</h2>
    ${protection && state.lost > 0 && html`<p class="problem">${words('lostHint')}</p>`}
    <${Facts} lines=${[
      [words('mayFail'), tolerance === null ? null : html`<span class=${`badge ${tolerance > 0 ? '' : 'warning'}`}>${tolerance}</span>`],
      [words('mayFailData'), data === metadata ? null : data],
      [words('mayFailMetadata'), data === metadata ? null : metadata],
      [words('copiesEach'), protection ? null : count(state.replicas)],
      ...(schemes ?? []),
      [words('commitsWaitFor'), commits && words(`diskClass_${commits}`)],
      [words('weakerParts'), protection?.weaker_blobs ? count(protection.weaker_blobs) : null],
      [words('waitingRecodes'), protection?.recode_queued ? count(protection.recode_queued) : null],
      [words('waitingRepairs'), count(state.queued)],
      [words('lost'), count(state.lost)],
      [words('quarantined'), count(state.quarantined_files)],
      [words('lastCensus'), state.last_census && dateTime(state.last_census)],
      [words('lastScrub'), state.last_scrub && words('scrubResult', { time: dateTime(state.last_scrub.ended), bad: state.last_scrub.bad, size: size(state.last_scrub.bytes) })],
    ]} />
    ${each(protection?.notices, notice => html`<p class="muted sentence">${notice}</p>`)}
  </section>`;
}

export default function Volumes() {
  const { data, error, reload } = useLoad(signal => admin('GET', 'volumes', undefined, { signal }), []);
  const copies = useLoad(signal => admin('GET', 'redundancy', undefined, { signal }), []);
  // Without this permission, the other parts are still of use.
  const status = useLoad(signal => admin('GET', 'status', undefined, { signal }).catch(() => ({})), []);
  const protection = status.data?.protection;
  const redundancy = status.data?.redundancy ?? copies.data;
  const change = useChange(reload);
  useRefresh(reload);
  useRefresh(status.reload);
  const add = () => choosePath({ title: words('addVolume'), hint: words('addVolumeText'), path: 'volumes', reload, hasLabel: true });
  return html`<${Page} title=${words('volumes')}><button class="primary" onClick=${add}>${words('addVolume')}</button><//>
    <${Refusal} error=${error ?? change.error} />
    ${data?.volumes.length === 0 && html`<p>${words('noVolumes')}</p>`}
    ${data?.volumes.length > 0 && html`<ul class="list">${each(data.volumes, volume => html`<${Volume} key=${volume.id} volume=${volume} reload=${reload} run=${change.run} />`)}</ul>`}
    <div class="cards">
      ${redundancy ? html`<${Redundancy} state=${redundancy} protection=${protection} />` : status.data && html`<${Refusal} error=${copies.error} />`}
      ${each(protection?.pools, pool => html`<${Pool} pool=${pool} />`)}
      ${protection?.lost_objects.length > 0 && html`<${LostObjects} objects=${protection.lost_objects} />`}
    </div>`;
}
