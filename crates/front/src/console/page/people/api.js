/** Lists and documents of IAM, for the pages about people. */
import { useEffect, useState } from '../vendor/preact.js';
import { iam, value } from '../client.js';
import { t } from '../text.js';

/** Items of one page. Longer lists grow on request. */
const PAGE = '200';

/**
 * Returns the elements of a list, without those of lists inside.
 * @param {Document | Element} parent
 * @param {string} name
 */
export function members(parent, name) {
  const list = parent.getElementsByTagNameNS('*', name)[0];
  return list ? Array.from(list.children) : [];
}

/**
 * Calls an action of IAM.
 * @param {string} action
 * @param {Record<string, string>} [parameters]
 */
export const act = (action, parameters) => iam('iam', action, parameters);

/**
 * A list of IAM that grows by pages.
 * @template T
 * @param {string} action
 * @param {string} name element with the list
 * @param {(member: Element) => T} read
 * @param {Record<string, string>} [parameters]
 */
export function useList(action, name, read, parameters = {}) {
  const empty = { items: /** @type {T[]} */ ([]), marker: '', error: /** @type {any} */ (null), isLoading: true };
  const [state, setState] = useState(empty);
  /** @param {typeof empty} from */
  const load = async from => {
    setState({ ...from, isLoading: true });
    const marker = /** @type {Record<string, string>} */ (from.marker ? { Marker: from.marker } : {});
    try {
      const document = await act(action, { MaxItems: PAGE, ...parameters, ...marker });
      const next = value(document, 'IsTruncated') === 'true' ? value(document, 'Marker') : '';
      setState({ items: [...from.items, ...members(document, name).map(read)], marker: next, error: null, isLoading: false });
    } catch (error) {
      setState({ ...from, error, isLoading: false });
    }
  };
  useEffect(() => void load(empty), [action, JSON.stringify(parameters)]);
  return { ...state, hasMore: state.marker !== '', more: () => load(state), reload: () => load(empty) };
}

/** Texts for the refusals of IAM, by code and a part of the message. The first that fits is used. @type {[string, RegExp, string][]} */
const REFUSALS = [
  ['ValidationError', /must match \[\\w.* at most (\d+) characters$/, 'people.badName'],
  ['LimitExceeded', /AccessKeysPerUser: (\d+)/, 'people.tooManyKeys'],
  ['LimitExceeded', /PolicySize: (\d+)/, 'people.longPolicy'],
  ['LimitExceeded', /^Cannot exceed quota for \w+: (\d+)/, 'people.tooMany'],
  ['EntityAlreadyExists', /with name .* already exists|is taken/, 'refusal.takenName'],
  ['NoSuchEntity', /^The (?:user|group|role) with name (.*) cannot be found/, 'people.unknownName'],
  ['DeleteConflict', /^Cannot delete/, 'people.inUse'],
];

/** Puts a refusal of IAM into words, or says which permission is missing. @param {any} error */
export function explain(error) {
  for (const [code, pattern, name] of REFUSALS) {
    const match = error?.code === code && pattern.exec(error.message);
    if (match) return new Error(t(name, { detail: match[1] }));
  }
  const action = /is not authorized to perform: (\S+)/.exec(error?.message ?? '')?.[1];
  return action ? new Error(t('people.denied', { action })) : error;
}

/** A policy that allows nothing yet, to begin with. */
export const EXAMPLE = JSON.stringify(
  { Version: '2012-10-17', Statement: [{ Effect: 'Allow', Action: ['s3:GetObject', 's3:ListBucket'], Resource: ['arn:aws:s3:::BUCKET', 'arn:aws:s3:::BUCKET/*'] }] },
  null,
  2,
);

/** A policy with indentation, if it is JSON. @param {string} text */
export function pretty(text) {
  try {
    return JSON.stringify(JSON.parse(text), null, 2);
  } catch {
    return text;
  }
}

/** Deletes a user with everything that IAM wants to be deleted first. @param {string} name */
export async function deleteUser(name) {
  const owner = { UserName: name };
  /** @param {string} action @param {string} list @param {(member: Element) => Promise<any>} remove */
  const each = async (action, list, remove) => {
    for (const member of members(await act(action, owner), list)) await remove(member);
  };
  await each('ListAccessKeys', 'AccessKeyMetadata', key => act('DeleteAccessKey', { ...owner, AccessKeyId: value(key, 'AccessKeyId') }));
  await each('ListGroupsForUser', 'Groups', group => act('RemoveUserFromGroup', { ...owner, GroupName: value(group, 'GroupName') }));
  await each('ListAttachedUserPolicies', 'AttachedPolicies', policy => act('DetachUserPolicy', { ...owner, PolicyArn: value(policy, 'PolicyArn') }));
  await each('ListUserPolicies', 'PolicyNames', policy => act('DeleteUserPolicy', { ...owner, PolicyName: policy.textContent ?? '' }));
  await act('DeleteLoginProfile', owner).catch(error => {
    if (error.code !== 'NoSuchEntity') throw error;
  });
  await act('DeleteUser', owner);
}
