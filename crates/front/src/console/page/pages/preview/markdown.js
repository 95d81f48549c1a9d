/**
 * Markdown as elements. The file chooses no element and no attribute: HTML in it stays text, images are not loaded, because they would tell
 * a stranger who reads the file, and links only lead to web pages and mail.
 */
import { h, html } from '../../vendor/preact.js';
import { t } from '../../text.js';
import { useLoad } from '../../ui.js';

/** @typedef {import('../../vendor/marked.js').Token} Token */

/** A text that is not parsed after this time is shown as it is, in milliseconds. */
const PATIENCE = 5000;

/** What is nested deeper is shown as it is. */
const DEPTH_MAX = 32;

/** @param {string} text @param {AbortSignal} signal @returns {Promise<Token[] | null>} */
function parse(text, signal) {
  const worker = new Worker(new URL('markdown-worker.js', import.meta.url), { type: 'module' });
  return new Promise(resolve => {
    worker.onmessage = ({ data }) => resolve(data);
    worker.onerror = worker.onmessageerror = () => resolve(null);
    signal.addEventListener('abort', () => resolve(null));
    setTimeout(resolve, PATIENCE, null);
    worker.postMessage(text);
  }).finally(() => worker.terminate());
}

/** Characters by their references. @type {Map<string, string>} */
const characters = new Map();

/** Replaces references such as `&amp;`. The parser of the browser gets nothing but the reference. @param {string} text */
const unescaped = text =>
  text.replace(/&#?\w{1,32};/g, name => {
    if (!characters.has(name)) characters.set(name, new DOMParser().parseFromString(name, 'text/html').body.textContent || ' ');
    return characters.get(name) ?? name;
  });

/** @param {string} target @param {any} content */
function linked(target, content) {
  const href = unescaped(target);
  return /^(https?:\/\/|mailto:)/i.test(href) ? html`<a href=${href} target="_blank" rel="noopener noreferrer">${content}</a>` : content;
}

/** @typedef {(tokens?: Token[]) => any} Inner */

/** @param {Token} token @param {Inner} inner */
function table({ header, rows }, inner) {
  const cell = (/** @type {string} */ name) => (/** @type {Token} */ { tokens, align }) => h(name, { style: { textAlign: align } }, inner(tokens));
  return html`<table><thead><tr>${header.map(cell('th'))}</tr></thead>
    <tbody>${rows.map((/** @type {Token[]} */ row) => html`<tr>${row.map(cell('td'))}</tr>`)}</tbody></table>`;
}

/** Elements by the type of token. All others are shown as they were written. @type {Record<string, (token: Token, inner: Inner) => any>} */
const ELEMENTS = {
  blockquote: ({ tokens }, inner) => h('blockquote', null, inner(tokens)),
  br: () => h('br', null),
  checkbox: ({ checked }) => (checked ? '☑ ' : '☐ '),
  code: ({ text }) => h('pre', null, text),
  codespan: ({ text }) => h('code', null, text),
  def: () => null,
  del: ({ tokens }, inner) => h('del', null, inner(tokens)),
  em: ({ tokens }, inner) => h('em', null, inner(tokens)),
  escape: ({ text }) => text,
  // The name of the file is the first heading.
  heading: ({ depth, tokens }, inner) => h(`h${Math.min(depth + 1, 6)}`, null, inner(tokens)),
  hr: () => h('hr', null),
  html: ({ block, text }) => (block ? h('pre', null, text) : text),
  image: ({ text }) => html`<span class="badge">${t('preview.image', { name: unescaped(text) })}</span>`,
  link: ({ href, tokens }, inner) => linked(href, inner(tokens)),
  list: ({ ordered, start, items }, inner) => (ordered ? h('ol', { start }, inner(items)) : h('ul', null, inner(items))),
  list_item: ({ task, tokens }, inner) => h('li', { class: task && 'task' }, inner(tokens)),
  paragraph: ({ tokens }, inner) => h('p', null, inner(tokens)),
  space: () => null,
  strong: ({ tokens }, inner) => h('strong', null, inner(tokens)),
  table,
  text: ({ text, tokens }, inner) => (tokens ? inner(tokens) : unescaped(text)),
};

/** @param {Token[]} tokens @param {number} depth @returns {any[]} */
const elementsOf = (tokens, depth) =>
  tokens.map(token => (depth < DEPTH_MAX && token.type in ELEMENTS ? ELEMENTS[token.type](token, (inner = []) => elementsOf(inner, depth + 1)) : token.raw));

/** @param {{ text: string, name: string, isCut: boolean }} properties */
export default function Markdown({ text, name, isCut }) {
  const { data, isLoading } = useLoad(signal => parse(text, signal), [text]);
  if (isLoading) return html`<p class="loading">${t('common.loading')}</p>`;
  return html`${data
      ? html`<div class="document markdown" tabindex="0" role="region" aria-label=${name}>${elementsOf(data, 0)}</div>`
      : html`<pre tabindex="0">${text}</pre>`}
    ${isCut && html`<small>${t('preview.beginning')}</small>`}`;
}
