/** The policy simulator. The server evaluates the policies; the page only shows the result. */
import { html, useState } from '../vendor/preact.js';
import { value } from '../client.js';
import { t } from '../text.js';
import { Choice, Field, Form, Page } from '../ui.js';
import { act, members } from './api.js';
import { session } from '../session.js';

/** Actions to choose from. Others can be entered. */
const ACTIONS = ['s3:ListBucket', 's3:GetObject', 's3:PutObject', 's3:DeleteObject', 's3:CreateBucket', 's3:DeleteBucket', 'iam:CreateUser'];

/** Splits a text with one entry in each line, or with commas. @param {string} text */
const entries = text => text.split(/[\s,]+/).filter(Boolean);

/** @param {string} name @param {string[]} values */
const numbered = (name, values) => Object.fromEntries(values.map((value, index) => [`${name}.member.${index + 1}`, value]));

/** @param {Element} result */
const readResult = result => ({
  action: value(result, 'EvalActionName'),
  resource: value(result, 'EvalResourceName'),
  decision: value(result, 'EvalDecision'),
  policy: value(result, 'SourcePolicyId'),
  line: value(result, 'Line'),
  missing: members(result, 'MissingContextValues').map(member => member.textContent),
});

export default function Simulator() {
  const [results, setResults] = useState(/** @type {ReturnType<typeof readResult>[]} */ ([]));
  /** @param {Record<string, any>} values */
  const simulate = async ({ kind, name, actions, resources }) => {
    const reply = await act('SimulatePrincipalPolicy', {
      PolicySourceArn: `arn:aws:iam::${session()?.account}:${kind}/${name}`,
      ...numbered('ActionNames', entries(actions)),
      ...numbered('ResourceArns', entries(resources)),
    });
    setResults(members(reply, 'EvaluationResults').map(readResult));
  };
  return html`<${Page} title=${t('people.simulator')} /><section class="people"><p class="muted">${t('people.simulatorHint')}</p>
    <${Form} submit=${t('people.simulate')} onSubmit=${simulate}>
      <${Choice} label=${t('people.who')} name="kind" options=${['user', 'group', 'role'].map(kind => [kind, t(`people.${kind}`)])} />
      <${Field} label=${t('people.name')} name="name" required />
      <${Field} label=${t('people.actions')} name="actions" list="actions" value=${ACTIONS.slice(0, 4).join(' ')} required />
      <datalist id="actions">${ACTIONS.map(action => html`<option value=${action} />`)}</datalist>
      <${Field} label=${t('people.resources')} name="resources" placeholder="arn:aws:s3:::bucket/*" />
    <//>
    <ul class=${results.length > 0 && 'list'} aria-live="polite">${results.map((/** @type {any} */ result) => html`<li>
      <span><code>${result.action}</code> <small>${result.resource}</small></span>
      <span><strong>${t(`people.${result.decision}`)}</strong> ${result.policy && html`<small>${t('people.by', result)}</small>`}
        ${result.missing.length > 0 && html`<small>${t('people.missing', { keys: result.missing.join(', ') })}</small>`}</span>
    </li>`)}</ul>
  </section>`;
}
