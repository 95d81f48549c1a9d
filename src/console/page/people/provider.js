/**
 * Sign-in with a company account: OpenID Connect with a code and PKCE (RFC 7636), then AssumeRoleWithWebIdentity.
 *
 * The provider sends the browser back to the address of the page, which therefore works behind every proxy. The answer is only
 * used if this tab has asked for it (`state`), and the token only if it was made for this question (`nonce`).
 */
import { iam, value } from '../client.js';
import { setSession } from '../session.js';
import { settings } from '../settings.js';
import { sha256 } from '../sigv4.js';
import { t } from '../text.js';

const KEY = 'holdall-provider';

/** Address of the page without query and fragment. The provider must know it. */
const redirect = () => new URL('.', document.baseURI).href;

/** @param {Uint8Array} bytes */
const base64url = bytes => btoa(String.fromCharCode(...bytes)).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');

const random = () => base64url(crypto.getRandomValues(new Uint8Array(32)));

/** Addresses of the provider. */
async function discover() {
  const issuer = /** @type {NonNullable<typeof settings.provider>} */ (settings.provider).issuer.replace(/\/$/, '');
  const response = await fetch(`${issuer}/.well-known/openid-configuration`);
  if (!response.ok) throw new Error(t('signIn.providerFailed', { reason: `${response.status}` }));
  return response.json();
}

/** Sends the browser to the provider. */
export async function startSignIn() {
  const { authorization_endpoint } = await discover();
  const pending = { state: random(), nonce: random(), verifier: random(), hash: location.hash };
  sessionStorage.setItem(KEY, JSON.stringify(pending));
  const url = new URL(authorization_endpoint);
  const parameters = {
    response_type: 'code',
    client_id: settings.provider?.client_id ?? '',
    redirect_uri: redirect(),
    scope: 'openid profile email',
    state: pending.state,
    nonce: pending.nonce,
    code_challenge: base64url(sha256(pending.verifier)),
    code_challenge_method: 'S256',
  };
  Object.entries(parameters).forEach(([name, text]) => url.searchParams.set(name, text));
  location.assign(url);
}

/** Why the last sign-in has failed. @type {any} */
export let problem = null;

/** Ends the sign-in, after the provider has sent the browser back. */
export const finishSignIn = () => readAnswer().catch(error => (problem = error));

async function readAnswer() {
  const query = new URLSearchParams(location.search);
  const pending = JSON.parse(sessionStorage.getItem(KEY) ?? 'null');
  if (!query.has('state') || (!query.has('code') && !query.has('error'))) return;
  sessionStorage.removeItem(KEY);
  // Nothing of the answer stays in the address or in the history.
  history.replaceState(null, '', `${redirect()}${pending?.hash ?? ''}`);
  if (pending?.state !== query.get('state')) throw new Error(t('signIn.otherTab'));
  if (query.has('error')) throw new Error(t('signIn.providerFailed', { reason: query.get('error_description') ?? query.get('error') }));
  const { token_endpoint } = await discover();
  const body = new URLSearchParams({
    grant_type: 'authorization_code',
    client_id: settings.provider?.client_id ?? '',
    redirect_uri: redirect(),
    code: query.get('code') ?? '',
    code_verifier: pending.verifier,
  });
  const response = await fetch(token_endpoint, { method: 'POST', body });
  const answer = await response.json();
  if (!response.ok) throw new Error(t('signIn.providerFailed', { reason: answer.error_description ?? answer.error }));
  await assumeRole(answer.id_token, pending.nonce);
}

/** @param {string} token @param {string} nonce */
async function assumeRole(token, nonce) {
  const bytes = Uint8Array.from(atob(token.split('.')[1].replaceAll('-', '+').replaceAll('_', '/')), char => char.charCodeAt(0));
  // The server verifies the signature and everything else.
  const claims = JSON.parse(new TextDecoder().decode(bytes));
  if (claims.nonce !== nonce) throw new Error(t('signIn.otherTab'));
  const name = String(claims.preferred_username ?? claims.email ?? claims.sub).replace(/[^\w+=,.@-]/g, '-').slice(0, 64).padEnd(2, '-');
  const parameters = { RoleArn: settings.provider?.role ?? '', RoleSessionName: name, WebIdentityToken: token };
  /** @param {Record<string, string>} more */
  const assume = more => iam('sts', 'AssumeRoleWithWebIdentity', { ...parameters, ...more }, { credentials: null });
  // The session cannot be renewed, so it should be as long as possible. Many roles allow only the default length.
  const reply = await assume({ DurationSeconds: '43200' }).catch(error => {
    if (error.code !== 'ValidationError') throw error;
    return assume({});
  });
  const arn = value(reply, 'Arn');
  const credentials = { id: value(reply, 'AccessKeyId'), secret: value(reply, 'SecretAccessKey'), token: value(reply, 'SessionToken') };
  const isAdministrator = await iam('iam', 'ListUsers', { MaxItems: '1' }, { credentials }).then(() => true, () => false);
  setSession({
    ...credentials,
    isAdministrator,
    expires: value(reply, 'Expiration'),
    account: arn.split(':')[4],
    name,
    arn,
  });
}
