/** Calls of the admin API, and parts that all pages of the administration use. */
import { html, useEffect, useState } from '../../vendor/preact.js';
import { send } from '../../client.js';
import { isOrdinary } from '../../places.js';
import { session } from '../../session.js';
import { t } from '../../text.js';
import { confirm, describe, Problem, Progress } from '../../ui.js';

/** Returns a text of the section `administration`. @param {string} name @param {Record<string, any>} [values] */
export const words = (name, values) => t(`administration.${name}`, values);

/** Renders each entry of a list that the server has sent, if it has. @param {any[] | undefined} list @param {(entry: any) => any} render */
export const each = (list, render) => list?.map(render);

/**
 * Calls the admin API. Returns its document, or `null` if there is none.
 * @param {string} method
 * @param {string} path below `/admin/v1/`, percent-encoded
 * @param {object} [body]
 * @param {import('../../client.js').Options} [options]
 * @returns {Promise<any>}
 */
export async function admin(method, path, body, options = {}) {
  const headers = { 'content-type': 'application/json' };
  const response = await send(method, `/-/api/admin/v1/${path}`, { ...options, headers, body: body ? JSON.stringify(body) : '' });
  return response.status === 204 ? null : response.json();
}

/**
 * Makes a change that the server may refuse because of its consequences. The reader can then insist.
 * @param {(query: Record<string, string>) => Promise<any>} change
 */
export async function insist(change) {
  try {
    await change({});
  } catch (/** @type {any} */ error) {
    if (error.status !== 409) throw error;
    const isSure = await confirm({ title: words('insist'), text: describe(error), submit: words('anyway'), isDangerous: true });
    if (isSure) await change({ force: 'true' });
  }
}

/** An error. A refusal also says what it means. @param {{ error: any }} properties */
export const Refusal = ({ error }) =>
  error?.status === 403 && error.code === 'AccessDenied'
    ? html`<p class="problem" role="alert">${words('denied')}${!isOrdinary() && html`<br /><small>${error.message}</small>`}</p>`
    : html`<${Problem} error=${error} />`;

/** This only hides buttons: the server decides what is allowed. */
export const isRoot = () => Boolean(session()?.arn.endsWith(':root'));

/** Tells other administrators why a page has no buttons. */
export const ForRoot = () => !isRoot() && html`<p class="muted">${words('forRoot')}</p>`;

/** Loads again every few seconds while somebody looks at the page. @param {() => void} reload */
export function useRefresh(reload) {
  useEffect(() => {
    const timer = setInterval(() => document.hidden || reload(), 5000);
    return () => clearInterval(timer);
  }, [reload]);
}

/**
 * Runs changes outside of forms, and keeps the error of the last one.
 * @param {() => void} reload shows the result
 */
export function useChange(reload) {
  const [error, setError] = useState(/** @type {any} */ (null));
  /** @param {() => Promise<any>} change */
  const run = change => {
    setError(null);
    change().then(reload, setError);
  };
  return { run, error };
}

/** A bar with its text. @param {{ label: string, value: number | null, max: number }} properties */
export const Bar = ({ label, value, max }) => html`<div class="meter"><small>${label}</small><${Progress} label=${label} value=${value} max=${max} /></div>`;

/** Name of a state that the server has sent, in the reader's language. @param {string} state */
export const stateName = state => words(`state_${state}`);

/** A state. It is not told by its colour alone. @param {{ state: string, isGood?: boolean }} properties */
export const State = ({ state, isGood }) => html`<span class=${`badge ${isGood ? '' : 'warning'}`}>${stateName(state)}</span>`;

/** Texts of a description list. Lines without a value are left out. @param {{ lines: [string, any][] }} properties */
export const Facts = ({ lines }) =>
  html`<dl class="facts">${lines.map(([name, value]) => (value === 0 || Boolean(value)) && html`<div><dt>${name}</dt><dd>${value}</dd></div>`)}</dl>`;

const UNITS = ['', 'KB', 'MB', 'GB', 'TB', 'PB'];

/** Returns a size as people type it, without rounding. @param {number | null} bytes */
export function writeSize(bytes) {
  if (bytes === null || bytes === undefined) return '';
  for (const power of [5, 4, 3, 2, 1]) {
    for (const [base, infix] of /** @type {[number, string][]} */ ([[1000, ''], [1024, 'i']])) {
      const number = bytes / base ** power;
      if (number >= 1 && Number.isInteger(number * 10)) return `${number} ${UNITS[power][0]}${infix}B`;
    }
  }
  return String(bytes);
}

/** Returns the bytes of a size such as `500 GB` or `1.5 TiB`; `null` for an empty text. @param {string} text */
export function readSize(text) {
  if (!text.trim()) return null;
  const [, number, prefix, infix] = text.trim().match(/^([\d.]+)\s*([kmgtp]?)(i?)b?$/i) ?? [];
  const bytes = Math.round(Number(number) * (infix ? 1024 : 1000) ** ' KMGTP'.indexOf((prefix || ' ').toUpperCase()));
  if (!Number.isSafeInteger(bytes)) throw new Error(words('wrongSize', { text }));
  return bytes;
}
