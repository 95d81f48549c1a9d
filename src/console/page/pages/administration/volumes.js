/** Disks of the deployment. */
import { html } from '../../vendor/preact.js';
import { count, dateTime, duration, size } from '../../format.js';
import { confirm, Dialog, Field, Form, Menu, openDialog, Page, useLoad } from '../../ui.js';
import { admin, Bar, each, Facts, insist, Refusal, State, useChange, useRefresh, words } from './api.js';

/**
 * Asks for the directory of a new disk.
 * @param {{ title: string, hint: string, path: string, reload: () => void }} question
 */
const choosePath = ({ title, hint, path, reload }) =>
  openDialog(close => html`<${Dialog} title=${title} onClose=${close}>
    <p>${hint}</p>
    <${Form} submit=${title} onCancel=${close} onSubmit=${async (/** @type {any} */ values) => {
      await admin('POST', path, { path: values.path });
      close();
      reload();
    }}>
      <${Field} label=${words('directory')} name="path" placeholder="/srv/disk4" required hint=${words('directoryHint')} />
    <//>
  <//>`);

/** @param {any} progress */
function Move({ progress }) {
  const { done, done_bytes, left_bytes, eta_seconds } = progress;
  if (done) return html`<p>${words('moved')}</p>`;
  const left = eta_seconds === null ? '' : ` · ${words('left', { time: duration(eta_seconds) })}`;
  const label = left_bytes === null ? words('done', { done: size(done_bytes) }) : words('doneOf', { done: size(done_bytes), total: size(done_bytes + left_bytes) }) + left;
  return html`<${Bar} label=${label} value=${left_bytes === null ? null : done_bytes} max=${done_bytes + (left_bytes ?? 0)} />`;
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
    { title: words('replace'), run: () => choosePath({ title: words('replace'), hint: words('replaceText', { path }), path: `volumes/${id}/replace`, reload }) },
    { title: words('remove'), isDangerous: true, run: () => ask('remove', query => admin('DELETE', `volumes/${id}`, undefined, { query })) },
  ];
  return html`<li class="entry">
    <div class="grow">
      <b>${path}</b> <${State} state=${volume.health} isGood=${volume.health === 'healthy'} />
      ${volume.state === 'draining' && html` <${State} state="draining" />`}
      ${volume.reason && html`<p class="problem">${volume.reason}</p>`}
      ${free !== null && total > 0 && html`<${Bar} label=${words('roomUsed', { used: size(total - free), total: size(total) })} value=${total - free} max=${total} />`}
      ${volume.progress && html`<${Move} progress=${volume.progress} />`}
      <small>${volume.metadata && `${words('hasMetadata')} · `}${volume.since && words('since', { time: dateTime(volume.since) })}</small>
    </div>
    <${Menu} label=${words('moreFor', { name: path })} items=${items} />
  </li>`;
}

/** @param {{ state: any }} properties */
function Copies({ state }) {
  return html`<section class="card">
    <h2>${words('copies')}</h2>
    <${Facts} lines=${[
      [words('copiesEach'), count(state.replicas)],
      [words('waitingRepairs'), count(state.queued)],
      [words('lost'), count(state.lost)],
      [words('quarantined'), count(state.quarantined_files)],
      [words('lastCensus'), state.last_census && dateTime(state.last_census)],
      [words('lastScrub'), state.last_scrub && words('scrubResult', { time: dateTime(state.last_scrub.ended), bad: state.last_scrub.bad, size: size(state.last_scrub.bytes) })],
    ]} />
  </section>`;
}

export default function Volumes() {
  const { data, error, reload } = useLoad(signal => admin('GET', 'volumes', undefined, { signal }), []);
  const copies = useLoad(signal => admin('GET', 'redundancy', undefined, { signal }), []);
  const change = useChange(reload);
  useRefresh(reload);
  const add = () => choosePath({ title: words('addVolume'), hint: words('addVolumeText'), path: 'volumes', reload });
  return html`<${Page} title=${words('volumes')}><button class="primary" onClick=${add}>${words('addVolume')}</button><//>
    <${Refusal} error=${error ?? change.error} />
    ${data?.volumes.length === 0 && html`<p>${words('noVolumes')}</p>`}
    ${data?.volumes.length > 0 && html`<ul class="list">${each(data.volumes, volume => html`<${Volume} key=${volume.id} volume=${volume} reload=${reload} run=${change.run} />`)}</ul>`}
    <div class="cards"><${Refusal} error=${copies.error} />${copies.data && html`<${Copies} state=${copies.data} />`}</div>`;
}
