/** The second factor in "My account": codes from an app, and recovery codes for the day when the phone is lost. */
import { html, useState } from '../vendor/preact.js';
import { call } from '../client.js';
import { QrCode } from '../pages/sharing/qr.js';
import { session, setSession, toSession } from '../session.js';
import { settings } from '../settings.js';
import { t } from '../text.js';
import { Copyable, Dialog, Form, Icon } from '../ui.js';
import { Ask } from './parts.js';
import { OwnPassword } from './profile.js';
import { CodeField, inWords, readCode } from './public.js';

/** @typedef {{ secret: string, uri: string, token: string }} Offer */

/** With so few recovery codes, the page warns. */
const FEW = 2;

/** @param {any} error */
const refused = error => inWords(error, { NoSuchEntity: 'endedSetup', EntityAlreadyExists: 'factorIsOn' });

/** @param {{ offer: Offer, onDone: (codes: string[]) => void, onClose: () => void }} properties */
function Setup({ offer: { secret, uri, token }, onDone, onClose }) {
  /** @param {Record<string, any>} values */
  const turnOn = async ({ code }) => {
    const reply = await call('PUT', 'account/second-factor', { token, code: readCode(code) }).catch(refused);
    setSession(toSession(reply.session, session()?.stays));
    onDone(reply.recovery_codes);
  };
  return html`<${Dialog} title=${t('account.secondFactor')} onClose=${onClose}>
    <${Form} submit=${t('account.turnOn')} onSubmit=${turnOn} onCancel=${onClose}>
      <p>${t('account.scan')}</p>
      <${QrCode} text=${uri} />
      <small>${t('account.typeKey')}</small>
      <${Copyable} label=${t('account.setupKey')} text=${secret} />
      <${CodeField} hint=${t('account.firstCodeHint')} inputmode="numeric" />
      <p class="caution">${t('account.keysNeedNoCode')}</p>
    <//>
  <//>`;
}

/** @param {{ codes: string[], onClose: () => void }} properties */
function RecoveryCodes({ codes, onClose }) {
  const text = [`${settings.name} (${location.host}): ${session()?.name}`, t('account.recoveryCodes'), '', ...codes, ''].join('\n');
  return html`<${Dialog} title=${t('account.recoveryCodes')} onClose=${onClose}>
    <p>${t('account.recoveryHint')}</p>
    <ul class="codes">${codes.map(code => html`<li><code>${code}</code></li>`)}</ul>
    <${Copyable} label=${t('account.recoveryCodes')} text=${codes.join(' ')} whole=${text} />
    <footer class="last-steps">
      <a class="button" download="recovery-codes.txt" href=${`data:text/plain;charset=utf-8,${encodeURIComponent(text)}`}><${Icon} name="download" />${t('account.saveCodes')}</a>
      <button class="primary" onClick=${onClose}>${t('account.codesKept')}</button>
    </footer>
  <//>`;
}

/** @param {import('./profile.js').Properties} properties */
export function SecondFactor({ account: { second_factor: isOn, recovery_codes: left }, onChange }) {
  const [offer, setOffer] = useState(/** @type {Offer | null} */ (null));
  const [codes, setCodes] = useState(/** @type {string[] | null} */ (null));
  /** @param {string[] | null} next */
  const finish = next => {
    setOffer(null);
    setCodes(next);
    onChange();
  };
  /** @param {string} method @param {string} name @param {Record<string, any>} values */
  const prove = (method, name, { password, code }) => call(method, `account/${name}`, { password, code: readCode(code) }).catch(refused);
  /** @param {Record<string, any>} values */
  const begin = async values => setOffer(await prove('POST', 'second-factor', values));
  /** @param {Record<string, any>} values */
  const renew = async values => finish((await prove('POST', 'recovery-codes', values)).recovery_codes);
  /** @param {Record<string, any>} values */
  const turnOff = values => prove('DELETE', 'second-factor', values).then(() => finish(null));
  return html`<section class="people" aria-label=${t('account.secondFactor')}>
    <header><h2>${t('account.secondFactor')}</h2>
      ${!isOn && html`<${Ask} label=${t('account.setUp')} title=${t('account.secondFactor')} submit=${t('account.next')} onSubmit=${begin}><${OwnPassword} /><//>`}
      ${isOn && html`<${Ask} label=${t('account.newCodes')} onSubmit=${renew}><p>${t('account.newCodesHint')}</p><${OwnPassword} /><${CodeField} /><//>
        <${Ask} isDangerous label=${t('account.turnOff')} onSubmit=${turnOff}><p>${t('account.turnOffHint')}</p><${OwnPassword} /><${CodeField} /><//>`}
    </header>
    <p class=${isOn && left <= FEW ? 'caution' : 'muted'}>${isOn ? t('account.factorOn', { number: left }) : t('account.factorOff')}</p>
  </section>
  ${offer && html`<${Setup} offer=${offer} onDone=${finish} onClose=${() => setOffer(null)} />`}
  ${codes && html`<${RecoveryCodes} codes=${codes} onClose=${() => setCodes(null)} />`}`;
}
