/** The form for anonymous access. It owns two statements of the bucket's policy, and leaves all others as they are. */
import { html } from '../../vendor/preact.js';
import { Choice, Field } from '../../ui.js';
import { words } from './api.js';
import { deleteDocument, readDocument, valueIn, writeDocument } from './documents.js';

const [READ, LIST] = ['ConsoleAnonymousRead', 'ConsoleAnonymousList'];

/** @param {string} bucket @param {AbortSignal} [signal] */
async function load(bucket, signal) {
  const [text, block] = await Promise.all([
    readDocument(bucket, 'policy', signal),
    // The server refuses a blocked policy also to those who may not read the block.
    readDocument(bucket, 'publicAccessBlock', signal).catch(() => ''),
  ]);
  const policy = text ? JSON.parse(text) : { Version: '2012-10-17' };
  /** @type {any[]} */
  const statements = [policy.Statement ?? []].flat();
  const [read, list] = [READ, LIST].map(id => statements.find(({ Sid }) => Sid === id));
  return {
    policy,
    others: statements.filter(({ Sid }) => Sid !== READ && Sid !== LIST),
    access: list ? 'list' : read ? 'read' : 'none',
    folder: /^[^/]*\/(.*)\*$/.exec([read?.Resource].flat()[0] ?? '')?.[1] ?? '',
    isBlocked: ['BlockPublicPolicy', 'RestrictPublicBuckets'].some(name => valueIn(block, name) === 'true'),
  };
}

/** @param {string} bucket @param {string} access @param {string} typed the folder */
function statementsFor(bucket, access, typed) {
  if (access === 'none') return [];
  // A policy would read them as patterns, and open more than this folder.
  if (/[*?$]/.test(typed)) throw new Error(words('anonymousPattern'));
  const folder = typed.trim().replace(/([^/])$/, '$1/');
  const everybody = { Effect: 'Allow', Principal: '*' };
  const read = { Sid: READ, ...everybody, Action: 's3:GetObject', Resource: `arn:aws:s3:::${bucket}/${folder}*` };
  const within = folder && { Condition: { StringLike: { 's3:prefix': `${folder}*` } } };
  return access === 'read' ? [read] : [read, { Sid: LIST, ...everybody, Action: 's3:ListBucket', Resource: `arn:aws:s3:::${bucket}`, ...within }];
}

/** @type {import('./settings.js').Setting} */
export const ANONYMOUS = {
  name: 'anonymous',
  follows: 'publicAccess',
  load,
  fields: ({ access, folder, others, isBlocked }) => html`${isBlocked && html`<p class="caution">${words('anonymousBlocked')}</p>`}
    <${Choice} label=${words('anonymousMay')} name="access" value=${access} options=${['none', 'read', 'list'].map(name => [name, words(`anonymous_${name}`)])} />
    <${Field} label=${words('anonymousFolder')} name="folder" defaultValue=${folder} hint=${words('anonymousFolderHint')} />
    ${others.length > 0 && html`<small>${words('otherStatements', { number: others.length })}</small>`}`,
  save: async (bucket, { access, folder }) => {
    // Read again: somebody may have changed other statements since the page was opened.
    const { policy, others, isBlocked } = await load(bucket);
    if (isBlocked && access !== 'none') throw new Error(words('anonymousNotSaved'));
    const statements = [...others, ...statementsFor(bucket, access, folder)];
    return statements.length > 0 ? writeDocument(bucket, 'policy', JSON.stringify({ ...policy, Statement: statements })) : deleteDocument(bucket, 'policy');
  },
};
