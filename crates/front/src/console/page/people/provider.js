/**
 * Sign-in with a company account: OpenID Connect with a code and PKCE (RFC 7636), then AssumeRoleWithWebIdentity.
 *
 * The provider sends the browser back to the address of the page, which therefore works behind every proxy. The answer is only
 * used if this tab has asked for it (`state`), and the token only if it was made for this question (`nonce`).
 *
 * If the client has a secret, or the provider needs no role, the server redeems the code.
 */
import { call, iam, value } from '../client.js';
import { setSession, toSession } from '../session.js';
import { settings } from '../settings.js';
import { sha256 } from '../sigv4.js';
import { t } from '../text.js';

const KEY = 'holdall-provider';

/** Address of the page without query and fragment. The provider must know it. */
const redirect = () => new URL('.', document.baseURI).href;

/** @param {Uint8Array} bytes */
const base64url = bytes => btoa(String.fromCharCode(...bytes)).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');

const random = () => base64url(crypto.getRandomValues(new Uint8Array(32)));

/** @param {string} verifier */
const challenge = verifier => base64url(sha256(verifier));

/** Addresses of the provider. */
async function discover() {
  const issuer = /** @type {NonNullable<typeof settings.provider>} */ (settings.provider).issuer.replace(/\/$/, '');
  const response = await fetch(`${issuer}/.well-known/openid-configuration`);
  if (!response.ok) throw new Error(t('signIn.providerFailed', { reason: `${response.status}` }));
  return response.json();
}

/** Returns the page at which people sign in, and its parameters. @param {string} [clientId] */
async function signInPage(clientId) {
  if (!clientId) return { authorization_endpoint: (await discover()).authorization_endpoint, scope: 'openid profile email', redirect_uri: redirect() };
  const page = await call('POST', 'provider', { client_id: clientId }, { credentials: null });
  return { ...page, redirect_uri: page.redirect_uri ?? `${redirect()}oauth_callback` };
}

/**
 * Sends the browser to the provider.
 * @param {string} [clientId] chooses one of `settings.providers`; without it, the provider is `settings.provider`
 */
export async function startSignIn(clientId) {
  const { authorization_endpoint, scope, redirect_uri } = await signInPage(clientId);
  const pending = { state: random(), verifier: random(), hash: location.hash, clientId, redirect_uri };
  sessionStorage.setItem(KEY, JSON.stringify(pending));
  const url = new URL(authorization_endpoint);
  const parameters = {
    response_type: 'code',
    client_id: clientId ?? settings.provider?.client_id ?? '',
    redirect_uri,
    scope,
    state: pending.state,
    nonce: challenge(pending.verifier),
    code_challenge: challenge(pending.verifier),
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
  if (pending.clientId || settings.provider?.has_secret) {
    const { clientId, verifier, redirect_uri } = pending;
    const reply = await call('POST', 'provider-code', { client_id: clientId, code: query.get('code'), verifier, redirect_uri }, { credentials: null });
    return clientId ? setSession({ ...toSession(reply), renewAt: undefined }) : assumeRole(reply.id_token, challenge(verifier));
  }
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
  await assumeRole(answer.id_token, challenge(pending.verifier));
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
