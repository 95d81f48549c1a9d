/** Health of the deployment at a glance. */
import { html } from '../../vendor/preact.js';
import { count, duration, shortDate, size } from '../../format.js';
import { settings } from '../../settings.js';
import { Icon, Page, useLoad } from '../../ui.js';
import { admin, Bar, each, Facts, Refusal, useRefresh, words } from './api.js';
import { UsageChart } from './chart.js';
import { Totals, Traffic } from './figures.js';

/** Used and total room for files, without the room for copies and parity. @param {any[]} pools */
function room(pools) {
  const total = pools.reduce((sum, pool) => sum + pool.usable_bytes, 0);
  return { total, used: Math.max(total - pools.reduce((sum, pool) => sum + pool.free_bytes, 0), 0) };
}

/** Jobs that have a page of their own. @type {Record<string, string>} */
const JOB_PAGES = { backup: 'backups', mail: 'mail', site: 'site' };

/** Things that do not go on by themselves: page, name and error. @param {any} status @param {any[]} targets @returns {string[][]} */
function problems(status, targets) {
  /** @type {{ jobs: any[], event_targets: any[], recovery?: { backups: any[] } }} */
  const { jobs, event_targets: events, recovery } = status;
  return [
    ...jobs.filter(job => job.last_error).map(job => [JOB_PAGES[job.name] ?? 'jobs', job.name, job.last_error]),
    ...(recovery?.backups ?? []).filter(plan => plan.error).map(plan => ['backups', plan.target, plan.error]),
    ...events.filter(target => target.last_error).map(target => ['events', target.id, target.last_error]),
    ...targets
      .filter(target => target.refused > 0 || target.last_error)
      .map(target => ['replication', `${target.bucket} → ${target.url}`, target.last_error ?? words('refused', { number: target.refused })]),
  ];
}

/** @param {string | number} text */
const warning = text => html`<span class="lacking">${text}</span>`;

/** Returns the latest of some dates in ISO 8601, or a warning if there is none. @param {(string | null | undefined)[]} dates */
function latest(dates) {
  const date = dates.filter(Boolean).sort().at(-1);
  return date ? shortDate(date) : warning(words('protectionNone'));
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
  return html`<section class="card wide figures" aria-label=${words('dataProtection')}>
    <h2>${words('dataProtection')}</h2>
    <${Facts} lines=${[
      [words('mayFail'), protection && (tolerance > 0 ? count(tolerance) : warning(tolerance ?? words('protectionUnknown')))],
      [words('newestBackup'), recovery && latest(recovery.backups.map(plan => plan.last?.time))],
      [words('verifiedBackup'), recovery?.backups.length ? latest(recovery.backups.map(plan => plan.verified)) : null],
      [words('secondSite'), recovery && secondSite(recovery.site)],
    ]} />
    ${unproven.length > 0 && html`<small>${words('notProven', { names: unproven.join(', ') })}</small>`}
  </section>`;
}

/** What the deployment lacks: the name of its texts, and the page that helps. @param {any} status @returns {string[][]} */
function gaps({ protection, recovery, volumes }) {
  /** @type {any[]} */
  const plans = recovery?.backups ?? [];
  // Backups are the task of the primary.
  const needsBackup = recovery && (recovery.site?.role ?? 'primary') === 'primary';
  const [safe, unsafe] = [plans.filter(plan => !plan.hazard), plans.find(plan => plan.hazard)];
  const hazard = unsafe && `backup_${unsafe.hazard}`;
  const backup = safe.some(plan => plan.last) ? !safe.some(plan => plan.every) && (hazard ?? 'schedule') : hazard ?? 'backup';
  const disks = volumes.length === 1 ? 'disks' : protection?.tolerance === 0 && 'copies';
  return [[protection?.hazard, 'volumes'], [protection && disks, 'volumes'], [needsBackup && backup, 'backups'], [!settings.mail && 'mail', 'mail']].filter(([name]) => name);
}

/** Faults come first. Without any, the deployment is still not fine while one event can destroy its data. @param {{ status: any }} properties */
function Verdict({ status }) {
  const missing = gaps(status);
  const verdict = !status.healthy ? 'unhealthy' : missing.some(([name]) => name !== 'mail') ? 'unprotected' : 'healthy';
  return html`<section class=${`card wide health ${verdict}`}>
    <h2>${words(verdict)}</h2>
    ${status.healthy ? html`<p class="muted">${words(`${verdict}Hint`)}</p>` : html`<ul>${each(status.reasons, reason => html`<li class="sentence">${reason}</li>`)}</ul>`}
    ${missing.length > 0 && html`<nav class="gaps" aria-label=${words('missing')}>${missing.map(([name, page]) => html`<a href=${`#/${page}`}>
      <span><b>${words(`missing_${name}`)}</b> <small>${words(`missingHint_${name}`)}</small></span><${Icon} name="next" />
    </a>`)}</nav>`}
  </section>`;
}

/** @param {{ status: any, targets: any[] }} properties */
function Health({ status, targets }) {
  const { total, used } = room(status.protection?.pools ?? []);
  const failed = problems(status, targets);
  return html`<${Verdict} status=${status} />
    ${failed.length > 0 && html`<section class="card wide">
      <h2>${words('needsHand')}</h2>
      <ul class="plainly">${failed.map(([page, name, error]) => html`<li><a href=${`#/${page}`}>${name}</a> <span class="muted">${error}</span></li>`)}</ul>
    </section>`}
    <${Protection} status=${status} />
    ${total > 0 && html`<section class="card wide">
      <h2>${words('usableRoom')}</h2>
      <${Bar} value=${used} max=${total}
        label=${`${words('roomUsed', { used: size(used), total: size(total) })} · ${words('roomFree', { free: size(total - used), volumes: count(status.volumes.length) })}`} />
    </section>`}`;
}

export default function Overview() {
  const status = useLoad(signal => admin('GET', 'status', undefined, { signal }), []);
  const usage = useLoad(signal => admin('GET', 'usage', undefined, { signal }), []);
  // Without this permission, the other parts are still of use.
  const targets = useLoad(signal => admin('GET', 'replication-targets', undefined, { signal }).catch(() => ({ targets: [] })), []);
  useRefresh(status.reload);
  return html`<${Page} title=${words('overview')}>${status.data && html`<small>Holdall ${status.data.version}</small>`}<//>
    <div class="cards">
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
