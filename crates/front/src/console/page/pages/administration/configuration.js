/** The settings that are in force on the server. */
import { html, useState } from '../../vendor/preact.js';
import { Check, Empty, Field, Page, useLoad } from '../../ui.js';
import { admin, each, Refusal, words } from './api.js';

/** @param {{ entry: any }} properties */
const Setting = ({ entry }) => html`<li>
  <div><b>${entry.setting}</b><small lang="en">${entry.meaning}</small></div>
  <div>
    ${entry.value === null ? html`<span class="badge">${words('secretValue')}</span>` : html`<code>${entry.value}</code>`}
    <small>${entry.source ? words('valueFrom', entry) : words('valueDefault', entry)}</small>
  </div>
</li>`;

export default function Configuration() {
  const { data, error } = useLoad(signal => admin('GET', 'settings', undefined, { signal }), []);
  const [text, setText] = useState('');
  const [showsAll, setShowsAll] = useState(false);
  /** A search includes the defaults. @param {any} entry */
  const isShown = entry => (text ? Object.values(entry).join(' ').toLowerCase().includes(text.toLowerCase()) : showsAll || entry.source);
  const shown = data?.settings.filter(isShown);
  return html`<${Page} title=${words('configuration')} />
    <p class="muted">${words('configurationHint')}</p>
    <${Refusal} error=${error} />
    ${data && html`<div class="criteria">
      <${Field} label=${words('findEntry')} type="search" value=${text} onInput=${(/** @type {any} */ event) => setText(event.target.value)} />
      <${Check} label=${words('showDefaults')} checked=${showsAll} onChange=${() => setShowsAll(!showsAll)} />
    </div>`}
    ${shown?.length === 0 && html`<${Empty} icon="settings" title=${words('noMatch')} />`}
    ${shown?.length > 0 && html`<ul class="list records">${each(shown, entry => html`<${Setting} key=${entry.setting} entry=${entry} />`)}</ul>`}`;
}
