/** Background jobs of the server. */
import { html } from '../../vendor/preact.js';
import { count, dateTime, duration, size } from '../../format.js';
import { Dialog, Field, Form, Menu, openDialog, Page, useLoad } from '../../ui.js';
import { admin, Bar, each, readSize, Refusal, State, useChange, useRefresh, words, writeSize } from './api.js';

/** @param {any} job */
function progress(job) {
  const [done, total] = job.total_bytes ? [job.done_bytes, job.total_bytes] : [job.done_items, job.total_items];
  const show = job.total_bytes ? size : count;
  const left = job.eta_seconds === null ? '' : ` · ${words('left', { time: duration(job.eta_seconds) })}`;
  const label = total ? words('doneOf', { done: show(done), total: show(total) }) + left : words('done', { done: show(done) });
  return html`<${Bar} label=${label} value=${total ? Math.min(done, total) : null} max=${total || 1} />`;
}

/** @param {any} job @param {() => void} reload */
const limitRate = (job, reload) =>
  openDialog(close => html`<${Dialog} title=${words('limitOf', { name: job.name })} onClose=${close}>
    <${Form} submit=${words('save')} onCancel=${close} onSubmit=${async (/** @type {any} */ { rate }) => {
      await admin('PUT', `jobs/${job.name}/rate`, { bytes_per_second: readSize(rate) ?? 0 });
      close();
      reload();
    }}>
      <${Field} label=${words('rate')} name="rate" defaultValue=${writeSize(job.rate_bytes_per_second || null)} hint=${words('rateHint')} />
    <//>
  <//>`);

/** @param {{ job: any, reload: () => void, run: (change: () => Promise<any>) => void }} properties */
function Job({ job, reload, run }) {
  /** @param {string} command */
  const command = command => run(() => admin('POST', `jobs/${job.name}/${command}`));
  const isPaused = job.state === 'paused';
  return html`<li class="entry">
    <div class="grow">
      <b>${job.name}</b> <${State} state=${job.state} isGood=${['idle', 'running'].includes(job.state)} />
      <div class="muted">${words(`job_${job.name}`)}</div>
      ${job.state === 'running' && progress(job)}
      ${job.last_error && html`<p class="problem">${job.last_error}</p>`}
      <small>
        ${job.last_finished && words('finished', { time: dateTime(job.last_finished) })}
        ${job.rate_bytes_per_second > 0 && ` · ${words('limited', { rate: size(job.rate_bytes_per_second) })}`}
      </small>
    </div>
    <button aria-label=${words(isPaused ? 'resumeOf' : 'startOf', job)} onClick=${() => command(isPaused ? 'resume' : 'start')}>
      ${words(isPaused ? 'resume' : 'start')}
    </button>
    <${Menu} label=${words('moreFor', job)} items=${() => [
      ...(isPaused ? [] : [{ title: words('pause'), run: () => command('pause') }]),
      { title: words('limit'), run: () => limitRate(job, reload) },
    ]} />
  </li>`;
}

export default function Jobs() {
  const { data, error, reload } = useLoad(signal => admin('GET', 'jobs', undefined, { signal }), []);
  const change = useChange(reload);
  useRefresh(reload);
  return html`<${Page} title=${words('jobs')} />
    <${Refusal} error=${error ?? change.error} />
    <ul class="list">${each(data?.jobs, job => html`<${Job} key=${job.name} job=${job} reload=${reload} run=${change.run} />`)}</ul>`;
}
