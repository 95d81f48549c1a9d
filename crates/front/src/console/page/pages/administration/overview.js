/** Health of the deployment at a glance. */
import { html } from '../../vendor/preact.js';
import { count, dateTime, duration, size } from '../../format.js';
import { Page, useLoad } from '../../ui.js';
import { admin, Bar, each, Facts, Refusal, useRefresh, words } from './api.js';
import { UsageChart } from './chart.js';
import { Totals, Traffic } from './figures.js';

/** Used and total room for files, without the room for copies and parity. @param {any[]} pools */
function room(pools) {
  const total = pools.reduce((sum, pool) => sum + pool.usable_bytes, 0);
  return { total, used: Math.max(total - pools.reduce((sum, pool) => sum + pool.free_bytes, 0), 0) };
}

/** Things that do not go on by themselves: page, name and error. @param {any} status @param {any[]} targets @returns {string[][]} */
function problems(status, targets) {
  /** @type {{ jobs: any[], event_targets: any[] }} */
  const { jobs, event_targets: events } = status;
  return [
    ...jobs.filter(job => job.last_error).map(job => ['jobs', job.name, job.last_error]),
    ...events.filter(target => target.last_error).map(target => ['events', target.id, target.last_error]),
    ...targets
      .filter(target => target.refused > 0 || target.last_error)
      .map(target => ['replication', `${target.bucket} → ${target.url}`, target.last_error ?? words('refused', { number: target.refused })]),
  ];
}

/** @param {string | number} text */
const warning = text => html`<span class="badge warning">${text}</span>`;

/** Returns the latest of some dates in ISO 8601, or a warning if there is none. @param {(string | null | undefined)[]} dates */
function latest(dates) {
  const date = dates.filter(Boolean).sort().at(-1);
  return date ? dateTime(date) : warning(words('protectionNone'));
}

/** @param {any} site */
function secondSite(site) {
  if (!site || (site.role === 'primary' && !site.standby)) return words('protectionNone');
  if (!site.complete || site.lag_seconds === null) return warning(words('protectionUnknown'));
  return words('siteLag', { lag: duration(site.lag_seconds) });
}

/** The copies that outlast a loss, and the components that have not shown that they work. @param {{ status: any }} properties */
function Protection({ status }) {
  /** @type {{ protection?: any, recovery?: { backups: any[], site: any }, components?: any[] }} */
  const { protection, recovery, components = [] } = status;
  const unproven = components.filter(({ state }) => state === 'unknown').map(({ kind, name }) => name || kind);
  const tolerance = protection?.tolerance;
  return html`<section class="card">
    <h2>${words('dataProtection')}</h2>
    <${Facts} lines=${[
      [words('mayFail'), protection && (tolerance > 0 ? count(tolerance) : warning(tolerance ?? words('protectionUnknown')))],
      [words('newestBackup'), recovery && latest(recovery.backups.map(plan => plan.last?.time))],
      [words('verifiedBackup'), recovery?.backups.length ? latest(recovery.backups.map(plan => plan.verified)) : null],
      [words('secondSite'), recovery && secondSite(recovery.site)],
      [words('notProven'), unproven.join(', ')],
    ]} />
  </section>`;
}

/** @param {{ status: any, targets: any[] }} properties */
function Health({ status, targets }) {
  const { total, used } = room(status.protection?.pools ?? []);
  const failed = problems(status, targets);
  return html`<section class=${`card wide health ${status.healthy ? '' : 'failing'}`}>
      <h2>${status.healthy ? words('healthy') : words('unhealthy')}</h2>
      ${status.healthy ? html`<p class="muted">${words('healthyHint')}</p>` : html`<ul>${each(status.reasons, reason => html`<li>${reason}</li>`)}</ul>`}
      <small>Holdall ${status.version}</small>
    </section>
    <${Protection} status=${status} />
    ${total > 0 && html`<section class="card">
      <h2>${words('usableRoom')}</h2>
      <${Bar} label=${words('roomUsed', { used: size(used), total: size(total) })} value=${used} max=${total} />
      <p class="muted">${words('roomFree', { free: size(total - used), volumes: count(status.volumes.length) })}</p>
    </section>`}
    ${failed.length > 0 && html`<section class="card wide">
      <h2>${words('needsHand')}</h2>
      <ul class="plainly">${failed.map(([page, name, error]) => html`<li><a href=${`#/${page}`}>${name}</a> <span class="muted">${error}</span></li>`)}</ul>
    </section>`}`;
}

export default function Overview() {
  const status = useLoad(signal => admin('GET', 'status', undefined, { signal }), []);
  const usage = useLoad(signal => admin('GET', 'usage', undefined, { signal }), []);
  // Without this permission, the other parts are still of use.
  const targets = useLoad(signal => admin('GET', 'replication-targets', undefined, { signal }).catch(() => ({ targets: [] })), []);
  useRefresh(status.reload);
  return html`<${Page} title=${words('overview')} />
    <div class="cards overview">
      <${Refusal} error=${status.error} />
      ${status.data && html`<${Health} status=${status.data} targets=${targets.data?.targets ?? []} />`}
      ${status.data && html`<${Totals} /><${Traffic} />`}
      <section class="card wide">
        <h2>${words('usage')}</h2>
        <${Refusal} error=${usage.error} />
        ${usage.data && html`<${UsageChart} points=${usage.data.points} />`}
      </section>
    </div>`;
}
