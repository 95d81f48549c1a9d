/**
 * Signature Version 4. Everything is computed here, because browsers have no `crypto.subtle` on plain HTTP.
 */

/** @typedef {{ id: string, secret: string, token?: string }} Credentials */

const ROUND_CONSTANTS = new Uint32Array(64);
const INITIAL_STATE = new Uint32Array(8);
for (let number = 2, found = 0; found < 64; number++) {
  let isPrime = true;
  for (let divisor = 2; divisor * divisor <= number; divisor++) isPrime &&= number % divisor !== 0;
  if (!isPrime) continue;
  if (found < 8) INITIAL_STATE[found] = (Math.sqrt(number) % 1) * 2 ** 32;
  ROUND_CONSTANTS[found++] = (Math.cbrt(number) % 1) * 2 ** 32;
}

const encoder = new TextEncoder();

/** @param {string | Uint8Array} data */
const toBytes = data => (typeof data === 'string' ? encoder.encode(data) : data);

/** @param {Uint8Array} data */
const toHex = data => Array.from(data, byte => byte.toString(16).padStart(2, '0')).join('');

/** @param {number} word @param {number} bits */
const rotate = (word, bits) => (word >>> bits) | (word << (32 - bits));

/**
 * SHA-256 of a text or of bytes.
 * @param {string | Uint8Array} input
 * @returns {Uint8Array}
 */
export function sha256(input) {
  const message = toBytes(input);
  const data = new Uint8Array(((message.length + 72) >> 6) * 64);
  const view = new DataView(data.buffer);
  data.set(message);
  data[message.length] = 0x80;
  view.setUint32(data.length - 8, Math.floor(message.length / 2 ** 29));
  view.setUint32(data.length - 4, message.length << 3);
  const state = INITIAL_STATE.slice();
  const words = new Uint32Array(64);
  for (let block = 0; block < data.length; block += 64) {
    for (let i = 0; i < 16; i++) words[i] = view.getUint32(block + 4 * i);
    for (let i = 16; i < 64; i++) {
      const [a, b] = [words[i - 15], words[i - 2]];
      const low = rotate(a, 7) ^ rotate(a, 18) ^ (a >>> 3);
      words[i] = words[i - 16] + low + words[i - 7] + (rotate(b, 17) ^ rotate(b, 19) ^ (b >>> 10));
    }
    let [a, b, c, d, e, f, g, h] = state;
    for (let i = 0; i < 64; i++) {
      const choice = (rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25)) + ((e & f) ^ (~e & g));
      const first = (h + choice + ROUND_CONSTANTS[i] + words[i]) | 0;
      const second = ((rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) + ((a & b) ^ (a & c) ^ (b & c))) | 0;
      [h, g, f, e, d, c, b, a] = [g, f, e, (d + first) | 0, c, b, a, (first + second) | 0];
    }
    [a, b, c, d, e, f, g, h].forEach((word, i) => (state[i] += word));
  }
  const digest = new DataView(new ArrayBuffer(32));
  state.forEach((word, i) => digest.setUint32(4 * i, word));
  return new Uint8Array(digest.buffer);
}

/** @param {...Uint8Array} parts */
function join(...parts) {
  const joined = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let length = 0;
  for (const part of parts) {
    joined.set(part, length);
    length += part.length;
  }
  return joined;
}

/** @param {string | Uint8Array} key @param {string} message */
function hmac(key, message) {
  const bytes = toBytes(key);
  const block = new Uint8Array(64);
  block.set(bytes.length > 64 ? sha256(bytes) : bytes);
  const inner = sha256(join(block.map(byte => byte ^ 0x36), toBytes(message)));
  return sha256(join(block.map(byte => byte ^ 0x5c), inner));
}

/**
 * Encodes a text for a query as AWS does: `encodeURIComponent` leaves five more characters as they are.
 * @param {string} text
 */
export const encode = text =>
  encodeURIComponent(text).replace(/[!'()*]/g, char => '%' + char.charCodeAt(0).toString(16).toUpperCase());

/** Encodes a key for a path: all characters but the slashes. @param {string} key */
export const encodePath = key => key.split('/').map(encode).join('/');

/** @param {Record<string, string>} query */
const canonicalQuery = query =>
  Object.entries(query)
    .map(([name, value]) => `${encode(name)}=${encode(value)}`)
    .sort()
    .join('&');

/** @param {Date} date */
const timestamp = date => date.toISOString().replace(/[-:]|\.\d{3}/g, '');

/**
 * @typedef {object} Signable
 * @property {string} method
 * @property {string} host
 * @property {string} path percent-encoded
 * @property {Record<string, string>} [query]
 * @property {Record<string, string>} [headers] names in lower case
 * @property {string} region
 * @property {string} [service]
 * @property {Date} date
 */

/**
 * @param {Signable} request
 * @param {Record<string, string>} headers all signed headers
 * @param {string} payload
 * @param {Record<string, string>} query
 * @param {string} secret
 */
function signature(request, headers, payload, query, secret) {
  const names = Object.keys(headers).sort();
  const lines = names.map(name => `${name}:${headers[name].trim().replace(/[ \t]+/g, ' ')}`);
  const search = canonicalQuery(query);
  const canonical = [request.method, request.path, search, ...lines, '', names.join(';'), payload].join('\n');
  const time = timestamp(request.date);
  const scope = scopeOf(request);
  const text = ['AWS4-HMAC-SHA256', time, scope, toHex(sha256(canonical))].join('\n');
  const key = scope.split('/').reduce((/** @type {string | Uint8Array} */ key, part) => hmac(key, part), 'AWS4' + secret);
  return { names: names.join(';'), search, value: toHex(hmac(key, text)) };
}

/** @param {Signable} request */
const scopeOf = ({ date, region, service = 's3' }) => `${timestamp(date).slice(0, 8)}/${region}/${service}/aws4_request`;

/**
 * Returns the headers of a signed request. The browser adds `host` itself.
 * @param {Signable} request
 * @param {Credentials} credentials
 * @param {string | null} body text to sign, or `null` for a body that is not signed
 * @returns {Record<string, string>}
 */
export function sign(request, credentials, body) {
  const payload = body === null ? 'UNSIGNED-PAYLOAD' : toHex(sha256(body));
  /** @type {Record<string, string>} */
  const headers = {
    ...request.headers,
    'x-amz-date': timestamp(request.date),
    'x-amz-content-sha256': payload,
    ...(credentials.token && { 'x-amz-security-token': credentials.token }),
  };
  const signed = signature(request, { ...headers, host: request.host }, payload, request.query ?? {}, credentials.secret);
  const credential = `${credentials.id}/${scopeOf(request)}`;
  headers.authorization =
    `AWS4-HMAC-SHA256 Credential=${credential},SignedHeaders=${signed.names},Signature=${signed.value}`;
  return headers;
}

/**
 * Returns the query of a presigned URL: a link that works without credentials.
 * @param {Signable} request
 * @param {Credentials} credentials
 * @param {number} seconds
 */
export function presign(request, credentials, seconds) {
  const query = {
    ...request.query,
    'X-Amz-Algorithm': 'AWS4-HMAC-SHA256',
    'X-Amz-Credential': `${credentials.id}/${scopeOf(request)}`,
    'X-Amz-Date': timestamp(request.date),
    'X-Amz-Expires': String(seconds),
    'X-Amz-SignedHeaders': 'host',
    ...(credentials.token && { 'X-Amz-Security-Token': credentials.token }),
  };
  const signed = signature(request, { host: request.host }, 'UNSIGNED-PAYLOAD', query, credentials.secret);
  return `${signed.search}&X-Amz-Signature=${signed.value}`;
}
