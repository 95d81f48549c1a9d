/** The newest entries of the server log and of the audit log. */
import { html, useState } from '../../vendor/preact.js';
import { locale } from '../../text.js';
import { Check, Empty, Field, Page, useLoad } from '../../ui.js';
import { admin, each, Refusal, words } from './api.js';

/** Entries that are shown at first, and added by each click. */
const PAGE = 100;

/** @typedef {{ time: string, level: string, message: string, fields: Record<string, string> }} Entry */

/** Returns the level of a warning or an error, or the code of a refusal. @param {Entry} entry */
const problemOf = ({ level, message, fields }) => (level !== 'INFO' ? level : message === 'refused' && fields.code);

/** @param {{ entry: Entry, isAudit: boolean }} properties */
function Line({ entry, isAudit }) {
  const { action, resource = '', ...others } = entry.fields;
  const [title, fields] = isAudit && action ? [html`<b>${action}</b> ${resource}`, others] : [entry.message, entry.fields];
  const problem = problemOf(entry);
  return html`<li>
    <time class="muted" datetime=${entry.time} title=${entry.time}>${new Date(entry.time).toLocaleString(locale, { dateStyle: 'short', timeStyle: 'medium' })}</time>
    <div lang="en">
      ${problem && html`<span class="badge warning">${problem}</span> `}${title}
      <small>${Object.entries(fields).map(([name, value]) => value && html`<span>${name} <code>${value}</code></span> `)}</small>
    </div>
  </li>`;
}

/** The entries do not change while somebody reads them. @param {{ name: 'log' | 'audit' }} properties */
function Log({ name }) {
  const isAudit = name === 'audit';
  const { data, error, reload } = useLoad(signal => admin('GET', isAudit ? 'audit-log' : 'log', undefined, { signal }), []);
  const [text, setText] = useState('');
  const [onlyProblems, setOnlyProblems] = useState(false);
  const [length, setLength] = useState(PAGE);
  /** @param {Entry} entry */
  const matches = entry =>
    (!onlyProblems || problemOf(entry)) && [entry.message, ...Object.values(entry.fields)].join(' ').toLowerCase().includes(text.toLowerCase());
  const found = data?.entries.filter(matches);
  return html`<${Page} title=${words(name)}><button onClick=${reload}>${words('refresh')}</button><//>
    <p class="muted">${words(`${name}Hint`)}</p>
    ${error?.code === 'AccessDenied' ? html`<p class="problem" role="alert">${words('logsForRoot')}</p>` : html`<${Refusal} error=${error} />`}
    ${data && html`<div class="criteria">
      <${Field} label=${words('findEntry')} type="search" value=${text} onInput=${(/** @type {any} */ event) => setText(event.target.value)} />
      <${Check} label=${words(`${name}Problems`)} checked=${onlyProblems} onChange=${() => setOnlyProblems(!onlyProblems)} />
    </div>`}
    ${found?.length === 0 && html`<${Empty} icon="list" title=${words('noMatch')} />`}
    ${found?.length > 0 && html`<ul class="list records dated">${each(found.slice(0, length), entry => html`<${Line} entry=${entry} isAudit=${isAudit} />`)}</ul>`}
    ${found?.length > length && html`<p><button onClick=${() => setLength(length + PAGE)}>${words('olderEntries')}</button></p>`}`;
}

export const ServerLog = () => html`<${Log} name="log" />`;

export const AuditLog = () => html`<${Log} name="audit" />`;
