/** Parts of the pages that people see who have not signed in. */
import { html, useEffect, useRef } from '../vendor/preact.js';
import { duration } from '../format.js';
import { logo, settings } from '../settings.js';
import { LANGUAGES, language, setLanguage, t } from '../text.js';
import { Field, Icon } from '../ui.js';

/** Says whose page this is: logo, name and host name. The children are buttons. @param {{ title: string, children?: any }} properties */
export function Site({ title, children }) {
  useEffect(() => {
    document.title = `${title} · ${settings.name}`;
  }, [title]);
  return html`<header class="site">
    <span class="site-name"><img src=${logo()} alt="" width="36" height="36" /><span><b>${settings.name}</b><small>${location.host}</small></span></span>
    ${children}
    ${Object.entries(LANGUAGES).map(([code, name]) => code !== language &&
      html`<button class="plain" lang=${code} onClick=${() => setLanguage(code)}><${Icon} name="globe" />${name}</button>`)}
  </header>`;
}

/** A page with one small form or message. @param {{ title: string, icon?: import('../icons.js').IconName, children?: any }} properties */
export const Gate = ({ title, icon, children }) => html`<div class="public">
  <${Site} title=${title} />
  <main class="gate">${icon && html`<span class="emblem"><${Icon} name=${icon} /></span>`}<h1>${title}</h1>${children}</main>
</div>`;

/** Belongs above a field for a secret. Browsers count HTTPS and the own machine as secure. */
export const Unencrypted = () => !isSecureContext && html`<p class="caution" role="note">${t('signIn.unencrypted')}</p>`;

/** A new password, typed twice. `confirmed` reads it. @param {{ label: string, name: string }} properties */
export const NewPassword = ({ label, name }) =>
  html`<${Field} label=${label} name=${name} type="password" autocomplete="new-password" hint=${t('people.passwordHint')} required />
    <${Field} label=${t('signIn.again')} name="again" type="password" autocomplete="new-password" required />`;

/** Returns a new password if it was typed twice. @param {Record<string, any>} values @param {string} name */
export function confirmed(values, name) {
  if (values[name] !== values.again) throw new Error(t('refusal.different'));
  return values[name];
}

/** The code of the second factor. Recovery codes have letters, so the keyboard is not numeric. @param {Record<string, any>} properties */
export const CodeField = properties => html`<${Field} label=${t('account.code')} name="code" hint=${t('account.codeHint')} autocomplete="one-time-code"
  autocapitalize="none" spellcheck=${false} required ...${properties} />`;

/** Apps show a code with a space in it, and an input method types wide digits. @param {string | undefined} typed */
export const readCode = typed => typed?.normalize('NFKC').replace(/\s/g, '') || undefined;

/**
 * The secret of a link such as `#/reset/SECRET`. It leaves the address, and so the history, as soon as the page is open. The tab keeps it for
 * a reload, until `forget` is called.
 * @param {string} page @param {string} [given]
 */
export function useLinkSecret(page, given) {
  const key = `holdall-${page}`;
  const last = useRef('');
  last.current = given || last.current || (sessionStorage.getItem(key) ?? '');
  useEffect(() => {
    if (!given) return;
    sessionStorage.setItem(key, given);
    history.replaceState(null, '', `#/${page}`);
  }, [given]);
  return { secret: last.current, forget: () => sessionStorage.removeItem(key) };
}

/** Texts for the refusals of the server, by code and a part of the message. The first that fits is used. @type {[string, RegExp, string][]} */
const REFUSALS = [
  ['AccessDenied', /name or the password is wrong/, 'wrongPassword'],
  ['AccessDenied', /password is wrong/, 'wrongCode'],
  ['AccessDenied', /password has expired/, 'expiredPassword'],
  ['AccessDenied', /needs an invitation/, 'needsInvitation'],
  ['WrongPassword', /^/, 'wrongOwnPassword'],
  ['WrongCode', /^/, 'wrongFactor'],
  ['AwaitsApproval', /^/, 'awaitsApproval'],
  ['ValidationError', /display name/i, 'badDisplayName'],
  ['ValidationError', /mail/i, 'badEmail'],
  ['InvalidAccessKeyId', /^/, 'wrongKey'],
  ['SignatureDoesNotMatch', /^/, 'wrongKey'],
  ['EntityAlreadyExists', /^/, 'takenName'],
  ['ValidationError', /^A name has/, 'badName'],
  ['NoSuchEntity', /invitation/, 'endedInvitation'],
  ['PasswordPolicyViolation', /minimum length of (\d+)/, 'shortPassword'],
  ['PasswordPolicyViolation', /maximum length of (\d+)/, 'longPassword'],
  ['PasswordPolicyViolation', /name of the user/, 'passwordIsName'],
  ['PasswordPolicyViolation', /earlier one/, 'earlierPassword'],
  ['PasswordPolicyViolation', /at least one (uppercase|lowercase|number|symbol)/, 'passwordLacks'],
  ['PasswordPolicyViolation', /^/, 'weakPassword'],
  ['SlowDown', /in (\d+) seconds/, 'wait'],
  ['SlowDown', /^/, 'busy'],
];

/**
 * Throws an error again, as a sentence in the reader's language if there is one.
 * @param {any} error
 * @param {Record<string, string>} [special] names of the refusals for codes that mean something else in this call
 * @returns {never}
 */
export function inWords(error, special = {}) {
  if (error?.code in special) throw new Error(t(`refusal.${special[error.code]}`));
  for (const [code, pattern, name] of REFUSALS) {
    const match = error?.code === code && pattern.exec(error.message);
    if (match) throw new Error(t(`refusal.${name}`, { detail: name === 'wait' ? duration(Number(match[1])) : match[1] }));
  }
  throw error;
}
