/** Figures of the overview: what the deployment has now, and how busy the server is. */
import { html, useEffect, useState } from '../../vendor/preact.js';
import { call } from '../../client.js';
import { count, dateTime, size } from '../../format.js';
import { useLoad } from '../../ui.js';
import { Facts, Refusal, useRefresh, words } from './api.js';

/** Counting reads up to 10,000 users and buckets, so it is only repeated on request. */
export function Totals() {
  const { data, error, isLoading, reload } = useLoad(signal => call('GET', 'totals', undefined, { signal }), []);
  return html`<section class="card wide figures" aria-label=${words('totals')}>
    <h2>${words('totals')}</h2>
    <${Refusal} error=${error} />
    ${data && html`<${Facts} lines=${[
      [words('users'), count(data.users)],
      [words('buckets'), count(data.buckets)],
      [words('objects'), count(data.objects)],
      [words('size'), size(data.bytes)],
    ]} />`}
    ${data?.counted ? html`<small>${words('totalsDaily', { date: dateTime(data.counted) })}</small>`
      : html`<p><button aria-disabled=${isLoading} onClick=${() => isLoading || reload()}>${words(isLoading ? 'counting' : 'countAgain')}</button></p>`}
  </section>`;
}

/** @typedef {Record<'millis' | 'requests' | 'errors' | 'bytes_in' | 'bytes_out', number>} Counters */

/** Growth of the counters in a second. There is none if one has shrunk, as after a restart. @param {Counters} before @param {Counters} after */
function ratesOf(before, after) {
  const seconds = (after.millis - before.millis) / 1000;
  const rates = /** @type {const} */ (['requests', 'errors', 'bytes_in', 'bytes_out']).map(name => (after[name] - before[name]) / seconds);
  return seconds > 0 && rates.every(rate => rate >= 0) ? rates : null;
}

/** Rates in a chart: those of five minutes. */
const RATES = 60;

/** A small chart of the last rates, with the newest at its end. @param {{ values: number[] }} properties */
function Trend({ values }) {
  const top = Math.max(...values, 1);
  const points = values.map((value, index) => `${index},${1 - value / top}`);
  return html`<svg class="trend" viewBox=${`0 0 ${Math.max(values.length - 1, 1)} 1`} preserveAspectRatio="none" aria-hidden="true"><polyline points=${points.join(' ')} /></svg>`;
}

export function Traffic() {
  const { data, error, reload } = useLoad(signal => call('GET', 'traffic', undefined, { signal }), []);
  const [samples, setSamples] = useState(/** @type {Counters[]} */ ([]));
  useEffect(() => setSamples(old => (data ? [...old.slice(-RATES), data] : [])), [data]);
  useRefresh(reload);
  const history = samples.slice(1).map((after, index) => ratesOf(samples[index], after));
  const rates = history.at(-1);
  /** @param {number} index @param {(rate: number) => string} format */
  const shown = (index, format) =>
    html`${rates ? format(Math.round(rates[index] * 10) / 10) : '…'}<${Trend} values=${history.flatMap(rates => rates?.[index] ?? [])} />`;
  return html`<section class="card wide figures" aria-label=${words('traffic')}>
    <h2>${words('traffic')}</h2>
    <${Refusal} error=${error} />
    <${Facts} lines=${[
      [words('requests'), shown(0, count)],
      [words('serverErrors'), shown(1, count)],
      [words('received'), shown(2, size)],
      [words('sent'), shown(3, size)],
    ]} />
    <small>${words('trafficHint')}</small>
  </section>`;
}
