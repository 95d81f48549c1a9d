/** Parts that several pages about people use. */
import { html, useEffect, useState } from '../vendor/preact.js';
import { isBinary } from '../format.js';
import { t } from '../text.js';
import { Area, Choice, Dialog, Field, Form, Problem, useLoad } from '../ui.js';
import { act, EXAMPLE, explain, members, pretty, useList } from './api.js';
import { value } from '../client.js';

/** Bytes of the units of quotas. */
const UNITS = { GB: 1e9, GiB: 2 ** 30 };

/** Reads a quota that somebody has entered; empty for none. @param {string} text @param {keyof typeof UNITS} [unit] */
export const toQuota = (text, unit = 'GB') => (text.trim() ? Math.round(Number(text) * UNITS[unit]) : null);

/** Gives its form the values `quota` and `unit`. @param {{ bytes?: number | null }} properties */
export function QuotaField({ bytes }) {
  const unit = bytes && isBinary(bytes) ? 'GiB' : 'GB';
  return html`<input type="hidden" name="unit" value=${unit} /><${Field} label=${t('people.quota', { unit })} name="quota" type="number" min="0" step="any"
    value=${bytes ? Number((bytes / UNITS[unit]).toPrecision(4)) : ''} hint=${t('people.quotaHint')} />`;
}

/**
 * A list with a title, an action, and a button for its next page.
 * @param {{ title?: string, list: any, action?: any, empty?: string, children: (item: any) => any }} properties
 */
export function List({ title, list, action, empty = t('people.none'), children }) {
  return html`<section class="people">
    <header>${title && html`<h2>${title}</h2>`}${action}</header>
    <${Problem} error=${explain(list.error)} />
    ${!list.error && !list.isLoading && list.items.length === 0 && html`<p class="muted">${empty}</p>`}
    ${list.items.length > 0 && html`<ul class="list">${list.items.map((/** @type {any} */ item) => html`<li>${children(item)}</li>`)}</ul>`}
    ${list.hasMore && html`<button onClick=${list.more} disabled=${list.isLoading}>${t('people.more')}</button>`}
  </section>`;
}

/**
 * A button that opens a dialog with a form. The dialog closes when the form has succeeded.
 * @param {{ label: string, title?: string, submit?: string, isDangerous?: boolean, isPlain?: boolean, isPrimary?: boolean,
 *   onSubmit: (values: Record<string, any>) => Promise<any>, children?: any }} properties
 */
export function Ask({ label, title = label, submit = label, isDangerous, isPlain, isPrimary, onSubmit, children }) {
  const [isOpen, setOpen] = useState(false);
  /** @param {Record<string, any>} values */
  const send = async values => {
    await onSubmit(values).catch(error => Promise.reject(explain(error)));
    setOpen(false);
  };
  const look = [isPlain && 'plain', isPrimary && 'primary', isDangerous && 'risky'].filter(Boolean).join(' ');
  return html`<button class=${look} onClick=${() => setOpen(true)}>${label}</button>
    ${isOpen && html`<${Dialog} title=${title} onClose=${() => setOpen(false)}>
      <${Form} submit=${submit} isDangerous=${isDangerous} onSubmit=${send} onCancel=${() => setOpen(false)}>${children}<//>
    <//>`}`;
}

/** One of several names. @param {{ label: string, name: string, options: string[] }} properties */
export const OneOf = ({ options, ...rest }) => html`<${Choice} ...${rest} required options=${options.map(option => [option, option])} />`;

/**
 * An editor for a policy. The server checks the text while somebody writes.
 * @param {{ text?: string, isReadOnly?: boolean }} properties
 */
export function PolicyEditor({ text = EXAMPLE, isReadOnly = false }) {
  const [current, setCurrent] = useState(pretty(text));
  const [problem, setProblem] = useState('');
  useEffect(() => {
    if (isReadOnly) return;
    let isOutdated = false;
    const timer = setTimeout(async () => {
      const parameters = { 'PolicyInputList.member.1': current, 'ActionNames.member.1': 's3:GetObject' };
      const error = await act('SimulateCustomPolicy', parameters).then(() => null, error => error);
      // People who may not use the simulator see the errors when they save.
      if (!isOutdated) setProblem(error?.code === 'InvalidInput' ? error.message : '');
    }, 400);
    return () => {
      isOutdated = true;
      clearTimeout(timer);
    };
  }, [current]);
  return html`<${Area} class="code" label=${t('people.document')} name="document" rows="16" spellcheck=${false} readonly=${isReadOnly}
    aria-invalid=${problem !== ''} value=${current} onInput=${(/** @type {any} */ event) => setCurrent(event.target.value)} />
  <p class=${problem ? 'problem' : 'muted'} role="status">${isReadOnly ? '' : problem || t('people.valid')}</p>`;
}

/** @param {Element} member */
const readAttached = member => ({ name: value(member, 'PolicyName'), arn: value(member, 'PolicyArn') });

/**
 * Policies of a user or group.
 * @param {{ kind: 'User' | 'Group', name: string }} properties
 */
export function Policies({ kind, name }) {
  const owner = { [`${kind}Name`]: name };
  const attached = useList(`ListAttached${kind}Policies`, 'AttachedPolicies', readAttached, owner);
  const inline = useList(`List${kind}Policies`, 'PolicyNames', member => member.textContent ?? '', owner);
  const known = useLoad(async () => members(await act('ListPolicies', { MaxItems: '1000' }), 'Policies').map(member => value(member, 'Arn')), []);
  /** @param {string} action @param {Record<string, string>} parameters @param {{ reload: () => void }} list */
  const change = async (action, parameters, list) => {
    await act(action, { ...owner, ...parameters });
    list.reload();
  };
  return html`<${List} title=${t('people.policies')} list=${attached} action=${html`<${Ask} label=${t('people.attach')}
      onSubmit=${(/** @type {any} */ { arn }) => change(`Attach${kind}Policy`, { PolicyArn: arn }, attached)}>
      <${OneOf} label=${t('people.policy')} name="arn" options=${known.data ?? []} /><//>`}>
    ${(/** @type {any} */ policy) => html`<a href=${`#/policies/${encodeURIComponent(policy.arn)}`}>${policy.name}</a>
      <${Ask} isPlain label=${t('people.detach')} title=${policy.name} onSubmit=${() => change(`Detach${kind}Policy`, { PolicyArn: policy.arn }, attached)}>
        <p>${t('people.detachHint', { name })}</p><//>`}
  <//>
  <${List} title=${t('people.inline')} list=${inline} action=${html`<${Ask} label=${t('people.add')} title=${t('people.inline')}
      onSubmit=${(/** @type {any} */ { policy, document }) => change(`Put${kind}Policy`, { PolicyName: policy, PolicyDocument: document }, inline)}>
      <${Field} label=${t('people.name')} name="policy" required /><${PolicyEditor} /><//>`}>
    ${(/** @type {string} */ policy) => html`<span>${policy}</span><span>
      <${InlinePolicy} kind=${kind} owner=${owner} policy=${policy} />
      <${Ask} isPlain isDangerous label=${t('people.delete')} title=${policy} onSubmit=${() => change(`Delete${kind}Policy`, { PolicyName: policy }, inline)}>
        <p>${t('people.deletePolicyHint')}</p><//></span>`}
  <//>`;
}

/** @param {{ kind: string, owner: Record<string, string>, policy: string }} properties */
const InlinePolicy = ({ kind, owner, policy }) => html`<${Ask} isPlain label=${t('people.edit')} title=${policy} submit=${t('people.save')}
  onSubmit=${(/** @type {any} */ { document }) => act(`Put${kind}Policy`, { ...owner, PolicyName: policy, PolicyDocument: document })}>
  <${StoredDocument} action=${`Get${kind}Policy`} parameters=${{ ...owner, PolicyName: policy }} element="PolicyDocument" />
<//>`;

/**
 * An editor for a policy that the server has.
 * @param {{ action: string, parameters: Record<string, string>, element: string, isReadOnly?: boolean }} properties
 */
export function StoredDocument({ action, parameters, element, isReadOnly }) {
  const { data, error } = useLoad(async () => value(await act(action, parameters), element), []);
  return html`<${Problem} error=${error} />${data && html`<${PolicyEditor} text=${decodeURIComponent(data)} isReadOnly=${isReadOnly} />`}`;
}
