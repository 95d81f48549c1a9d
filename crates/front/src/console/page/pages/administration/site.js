/** The role of this site, and its standby. A change of roles needs steps on both sites, so the page only names its commands. */
import { html } from '../../vendor/preact.js';
import { duration } from '../../format.js';
import { confirm, Field, Form, Page, useLoad } from '../../ui.js';
import { admin, Facts, ForRoot, isRoot, Refusal, useChange, useRefresh, words } from './api.js';

/** @param {string} name of the text @param {string} line */
const command = (name, line) => html`<p class="muted">${words(name)} <code>${line}</code></p>`;

/** @param {{ site: any, reload: () => void }} properties */
function Actions({ site, reload }) {
  const change = useChange(reload);
  const remove = async () => {
    const question = { title: words('removeStandby'), text: words('removeStandbyText'), submit: words('remove'), isDangerous: true };
    if (await confirm(question)) change.run(() => admin('DELETE', 'site/standby'));
  };
  /** @param {Record<string, string>} values */
  const add = ({ url }) => admin('PUT', 'site/standby', { url: url.replace(/\/+$/, '') }).then(reload);
  if (site.role === 'standby') return command('promoteHint', 'holdall site promote');
  // After a promotion, the other site can have users and keys of its own, which only the command saves.
  if (site.role === 'retired' || (site.term > 1 && !site.standby)) return command('rejoinHint', 'holdall site add URL');
  if (!isRoot()) return html`<${ForRoot} />`;
  if (site.standby) {
    return html`${command('promoteHint', 'holdall site promote')}<${Refusal} error=${change.error} /><button onClick=${remove}>${words('removeStandby')}</button>`;
  }
  return html`<${Form} submit=${words('addStandby')} onSubmit=${add}>
    <${Field} label=${words('standbyUrl')} name="url" type="url" required placeholder="https://b.example.com:9001" hint=${words('standbyHint')} />
  <//>`;
}

export default function Site() {
  const { data: site, error, reload } = useLoad(signal => admin('GET', 'site', undefined, { signal }), []);
  // Without this permission, the rest is still of use.
  const job = useLoad(signal => admin('GET', 'jobs/site', undefined, { signal }), []);
  useRefresh(reload);
  useRefresh(job.reload);
  const isPaired = site?.standby || site?.role === 'standby';
  return html`<${Page} title=${words('secondSite')} />
    <p class="muted">${words('siteHint')}</p>
    <${Refusal} error=${error} />
    ${site && html`<section class="card single">
      <h2>${words(`role_${site.role}`)}</h2>
      ${job.data?.last_error && html`<p class="problem">${job.data.last_error}</p>`}
      <${Facts} lines=${[
        [words('standby'), site.role === 'primary' ? (site.standby ?? words('protectionNone')) : null],
        [words('firstCopy'), isPaired ? words(site.complete ? 'copyComplete' : 'copyIncomplete') : null],
        [words('lag'), site.complete ? duration(site.lag_seconds) : null],
      ]} />
      <${Actions} site=${site} reload=${reload} />
    </section>`}`;
}
