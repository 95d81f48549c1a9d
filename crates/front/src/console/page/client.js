/**
 * Requests to the server. All of them are signed with the session of the tab.
 *
 * Paths are relative to the address of the page, so the page also works below a path of a proxy that removes this path.
 */
import { encodePath, presign, sign } from './sigv4.js';
import { session, setSession } from './session.js';

/** Address of the page, with a slash at its end. */
const BASE = new URL('.', document.baseURI);

/** Difference between the clock of the server and that of the browser in milliseconds. A request with a wrong date is refused. */
let clockOffset = 0;

/** Region that requests are signed for. */
let region = 'us-east-1';

/** @param {string} name */
export const setRegion = name => (region = name);

/** Time by the clock of the server. */
export const now = () => new Date(Date.now() + clockOffset);

/**
 * An error that the server has answered with, or one of the page itself: `Network` if the server did not answer, `SessionEnded` if one has
 * to sign in again, `DotSegment` if a browser cannot ask for this key.
 */
export class RequestError extends Error {
  /** @param {string} code @param {string} message @param {number} status */
  constructor(code, message, status) {
    super(message);
    this.code = code;
    this.status = status;
    /** Names that are taken, with the code `NameTaken`. @type {string[]} */
    this.names = [];
    /** Tells errors with one code apart, such as `TrashFull`. */
    this.reason = '';
  }
}

/**
 * @typedef {object} Options
 * @property {Record<string, string>} [query]
 * @property {Record<string, string>} [headers] names in lower case
 * @property {string | Blob} [body] texts are signed, others are not
 * @property {string} [service]
 * @property {RequestCache} [cache]
 * @property {AbortSignal} [signal]
 * @property {import('./sigv4.js').Credentials | null} [credentials] instead of those of the session; `null` for none
 */

/** Credentials of the session, unless the request names others. @param {Options} options */
function credentialsOf({ credentials }) {
  const used = credentials === undefined ? session() : credentials;
  if (used || credentials === null) return used;
  setSession(null); // Shows the sign-in.
  throw new RequestError('SessionEnded', 'The session has ended.', 401);
}

/**
 * Returns URL and headers of a signed request, for a client that sends it in its own way.
 * @param {string} method
 * @param {string} path percent-encoded, begins with a slash
 * @param {Options} options
 */
export function signed(method, path, options) {
  const { query = {}, headers = {}, body = '', service = 's3' } = options;
  const credentials = credentialsOf(options);
  const url = new URL(path.slice(1) || '.', BASE);
  url.search = new URLSearchParams(query).toString().replaceAll('+', '%20');
  if (!credentials) return { url, headers };
  const request = { method, host: BASE.host, path, query, headers, service, region, date: now() };
  return { url, headers: sign(request, credentials, typeof body === 'string' ? body : null) };
}

/**
 * Sends a request. Returns the response if its status is a success.
 * @param {string} method
 * @param {string} path percent-encoded, begins with a slash
 * @param {Options} [options]
 * @returns {Promise<Response>}
 */
export async function send(method, path, options = {}) {
  for (let attempt = 0; ; attempt++) {
    const { url, headers } = signed(method, path, options);
    const body = method === 'GET' || method === 'HEAD' ? undefined : options.body;
    const response = await fetch(url, { method, headers, body, cache: options.cache, signal: options.signal }).catch(error => {
      if (options.signal?.aborted) throw error;
      throw new RequestError('Network', String(error.message ?? error), 0);
    });
    if (response.ok) return response;
    const error = readError(response.status, await response.text(), response.headers.get('date'), options);
    if (error.code !== 'RequestTimeTooSkewed' || attempt > 0) throw error;
  }
}

/**
 * Sends a part of a file, and tells how many bytes have left. `fetch` cannot do this. Returns the headers of the reply.
 * @param {string} path percent-encoded, begins with a slash
 * @param {Options & { body: Blob, onProgress: (bytes: number) => void }} options
 * @returns {Promise<(name: string) => string | null>}
 */
export function upload(path, options) {
  return new Promise((resolve, reject) => {
    options.signal?.throwIfAborted();
    const { url, headers } = signed('PUT', path, options);
    const request = new XMLHttpRequest();
    request.open('PUT', url);
    Object.entries(headers).forEach(([name, value]) => request.setRequestHeader(name, value));
    request.upload.onprogress = event => options.onProgress(event.loaded);
    request.onload = () => {
      if (request.status < 300) resolve(name => request.getResponseHeader(name));
      else reject(readError(request.status, request.responseText, request.getResponseHeader('date'), options));
    };
    request.onerror = () => reject(new RequestError('Network', 'The connection was lost.', 0));
    request.onabort = () => reject(options.signal?.reason);
    options.signal?.addEventListener('abort', () => request.abort(), { once: true });
    request.send(options.body);
  });
}

/** Errors of a session that has ended, or whose user was deleted. */
const ENDED = ['ExpiredToken', 'InvalidToken', 'InvalidAccessKeyId', 'InvalidClientTokenId'];

/**
 * Returns the error of a reply. It also corrects the clock, and ends a session that the server no longer accepts.
 * @param {number} status @param {string} text @param {string | null} date @param {Options} options
 */
function readError(status, text, date, options) {
  const error = parseError(status, text);
  if (error.code === 'RequestTimeTooSkewed' && date) clockOffset = Date.parse(date) - Date.now();
  if (options.credentials !== undefined || !ENDED.includes(error.code)) return error;
  setSession(null);
  return new RequestError('SessionEnded', error.message, status);
}

/** @param {number} status @param {string} text */
function parseError(status, text) {
  if (text.startsWith('{')) {
    const { code, message, names = [], reason = '' } = JSON.parse(text);
    return Object.assign(new RequestError(code, message, status), { names, reason });
  }
  const unexplained = new RequestError(String(status), `The server answered with status ${status}.`, status);
  // HEAD has no document, and a proxy answers with a page of its own.
  if (!text.startsWith('<?xml')) return unexplained;
  const document = parse(text);
  const error = new RequestError(value(document, 'Code') || unexplained.code, value(document, 'Message') || unexplained.message, status);
  return Object.assign(error, { reason: value(document, 'Reason') });
}

/**
 * Sends a request about a bucket or an object.
 * @param {string} method
 * @param {string} bucket empty for the list of buckets
 * @param {string} key empty for the bucket itself
 * @param {Options} [options]
 */
export async function s3(method, bucket, key = '', options = {}) {
  return send(method, objectPath(bucket, key), options);
}

/** @param {string} bucket @param {string} key */
export function objectPath(bucket, key) {
  // Browsers remove these parts from every address, also as `%2e`, and would ask for another object.
  if (key.split('/').some(part => part === '.' || part === '..')) throw new RequestError('DotSegment', `A browser cannot ask for ${key}.`, 0);
  return key ? `/${bucket}/${encodePath(key)}` : `/${bucket}`;
}

/**
 * Sends a request of S3 and returns its XML document.
 * @param {string} method
 * @param {string} bucket
 * @param {string} key
 * @param {Options} [options]
 */
export async function s3Document(method, bucket, key = '', options = {}) {
  return parse(await (await s3(method, bucket, key, options)).text());
}

/**
 * Returns a link to an object that works without credentials for some time.
 * @param {string} bucket
 * @param {string} key
 * @param {{ query?: Record<string, string>, seconds?: number }} [options]
 */
export const link = (bucket, key, options) => presigned(objectPath(bucket, key), options);

/**
 * Returns an address that works without credentials for some time.
 * @param {string} path percent-encoded, begins with a slash
 * @param {{ query?: Record<string, string>, seconds?: number, credentials?: import('./sigv4.js').Credentials | null }} [options]
 */
export function presigned(path, { query = {}, seconds = 3600, ...options } = {}) {
  const credentials = /** @type {import('./sigv4.js').Credentials} */ (credentialsOf(options));
  const url = new URL(path.slice(1), BASE);
  url.search = presign({ method: 'GET', host: BASE.host, path, query, region, date: now() }, credentials, seconds);
  return url.href;
}

/**
 * Calls an action of IAM or STS and returns its XML document.
 * @param {'iam' | 'sts'} service
 * @param {string} action
 * @param {Record<string, string>} [parameters]
 * @param {Options} [options]
 */
export async function iam(service, action, parameters = {}, options = {}) {
  const body = new URLSearchParams({ Action: action, Version: service === 'iam' ? '2010-05-08' : '2011-06-15', ...parameters });
  const headers = { 'content-type': 'application/x-www-form-urlencoded' };
  return parse(await (await send('POST', '/', { ...options, service, headers, body: body.toString() })).text());
}

/**
 * Calls the console's own API, and returns the JSON document of the reply.
 * @param {string} method
 * @param {string} name
 * @param {object} [body]
 * @param {Options} [options]
 */
export async function call(method, name, body, options = {}) {
  const headers = { 'content-type': 'application/json' };
  const response = await send(method, `/-/api/${name}`, { ...options, headers, body: body ? JSON.stringify(body) : '' });
  return response.json();
}

/** @param {string} text */
const parse = text => new DOMParser().parseFromString(text, 'application/xml');

/**
 * Returns the text of the first element with this name, or an empty text.
 * @param {Document | Element} parent
 * @param {string} name
 */
export const value = (parent, name) => parent.getElementsByTagNameNS('*', name)[0]?.textContent ?? '';

/**
 * Returns all elements with this name.
 * @param {Document | Element} parent
 * @param {string} name
 */
export const elements = (parent, name) => Array.from(parent.getElementsByTagNameNS('*', name));
