/** Managed policies: a list, and a page with an editor for each. */
import { html } from '../vendor/preact.js';
import { value } from '../client.js';
import { t } from '../text.js';
import { Field, Form, Page, Problem, useLoad } from '../ui.js';
import { act, explain, members, useList } from './api.js';
import { Ask, List, PolicyEditor, StoredDocument } from './parts.js';

/** @param {string} arn */
const address = arn => `#/policies/${encodeURIComponent(arn)}`;

/** @param {Element} member */
const readPolicy = member => ({ name: value(member, 'PolicyName'), arn: value(member, 'Arn'), uses: value(member, 'AttachmentCount') });

/** @param {{ path: string[] }} properties */
export default function Policies({ path: [arn] }) {
  return arn ? html`<${Policy} key=${arn} arn=${arn} />` : html`<${PolicyList} />`;
}

function PolicyList() {
  const list = useList('ListPolicies', 'Policies', readPolicy);
  /** @param {Record<string, any>} values */
  const create = async ({ policy, document }) => {
    const reply = await act('CreatePolicy', { PolicyName: policy, PolicyDocument: document });
    location.hash = address(value(reply, 'Arn'));
  };
  return html`<${Page} title=${t('people.policies')}>
      <${Ask} isPrimary label=${t('people.newPolicy')} onSubmit=${create}><${Field} label=${t('people.name')} name="policy" required /><${PolicyEditor} /><//>
    <//>
    <${List} list=${list}>
    ${(/** @type {any} */ policy) => html`<a href=${address(policy.arn)}>${policy.name}</a><small>${t('people.uses', policy)}</small>`}
  <//>`;
}

/** Versions that a policy can have. */
const VERSIONS_MAX = 5;

/** @param {{ arn: string }} properties */
function Policy({ arn }) {
  const policy = { PolicyArn: arn };
  const isOfAws = arn.startsWith('arn:aws:iam::aws:');
  const { data, error, reload } = useLoad(async () => value(await act('GetPolicy', policy), 'DefaultVersionId'), [arn]);
  /** @param {Record<string, any>} values */
  const save = async ({ document }) => {
    const versions = members(await act('ListPolicyVersions', policy), 'Versions');
    const oldest = versions.filter(version => value(version, 'IsDefaultVersion') !== 'true').at(-1);
    if (versions.length >= VERSIONS_MAX && oldest) await act('DeletePolicyVersion', { ...policy, VersionId: value(oldest, 'VersionId') });
    await act('CreatePolicyVersion', { ...policy, PolicyDocument: document, SetAsDefault: 'true' });
    reload();
  };
  const remove = async () => {
    for (const version of members(await act('ListPolicyVersions', policy), 'Versions')) {
      if (value(version, 'IsDefaultVersion') !== 'true') await act('DeletePolicyVersion', { ...policy, VersionId: value(version, 'VersionId') });
    }
    await act('DeletePolicy', policy);
    location.hash = '#/policies';
  };
  const editor = data && html`<${StoredDocument} key=${data} action="GetPolicyVersion" parameters=${{ ...policy, VersionId: data }} element="Document" isReadOnly=${isOfAws} />`;
  return html`<${Page} title=${arn.split('/').at(-1)} path=${[[t('people.policies'), '#/policies']]} />
    <${Problem} error=${explain(error)} />
    ${isOfAws ? editor : html`<${Form} submit=${t('people.save')} onSubmit=${save}>${editor}<//>
      <footer class="last-steps"><${Ask} isDangerous label=${t('people.deletePolicy')} title=${arn} onSubmit=${remove}><p>${t('people.deletePolicyHint')}</p><//></footer>`}`;
}
