/** Forms for the settings of a bucket that people change often. Most read and write a part of a document of S3. */
import { html } from '../../vendor/preact.js';
import { elements, value } from '../../client.js';
import { Area, Check, Choice, Field } from '../../ui.js';
import { ANONYMOUS } from './anonymous.js';
import { deleteDocument, escape, parse, readDocument, valueIn, writeDocument } from './documents.js';
import { admin, words } from './api.js';

/**
 * @typedef {object} Setting
 * @property {string} name of its texts
 * @property {(bucket: string, signal: AbortSignal) => Promise<any>} load
 * @property {string} [follows] name of a setting after whose change it is loaded again
 * @property {(data: any) => any} fields
 * @property {(bucket: string, values: any, data: any) => Promise<any>} save
 */

/** Id of the lifecycle rule that the form manages. All other rules stay as they are. */
const RULE = 'console';

/** @param {string} text */
const rulesOf = text => elements(/** @type {Document} */ (parse(text) ?? new Document()), 'Rule');

/** @param {string} bucket @param {any} values */
async function saveExpiry(bucket, { days, oldDays }) {
  // Read again: somebody may have changed other rules since the page was opened.
  const rules = rulesOf(await readDocument(bucket, 'lifecycle')).filter(rule => value(rule, 'ID') !== RULE);
  const texts = rules.map(rule => new XMLSerializer().serializeToString(rule));
  if (days || oldDays) {
    const expiry = days && `<Expiration><Days>${escape(days)}</Days></Expiration>`;
    const old = oldDays && `<NoncurrentVersionExpiration><NoncurrentDays>${escape(oldDays)}</NoncurrentDays></NoncurrentVersionExpiration>`;
    texts.push(`<Rule><ID>${RULE}</ID><Filter/><Status>Enabled</Status>${expiry}${old}</Rule>`);
  }
  if (!texts.length) return deleteDocument(bucket, 'lifecycle');
  return writeDocument(bucket, 'lifecycle', `<LifecycleConfiguration>${texts.join('')}</LifecycleConfiguration>`);
}

/** @param {string} bucket @param {any} values */
function saveRetention(bucket, { mode, length, unit }) {
  const rule = mode && `<Rule><DefaultRetention><Mode>${mode}</Mode><${unit}>${escape(length)}</${unit}></DefaultRetention></Rule>`;
  return writeDocument(bucket, 'object-lock', `<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>${rule}</ObjectLockConfiguration>`);
}

/** Reads tags from lines such as `team = blue`. @param {string} text */
function tagsOf(text) {
  const lines = text.split('\n').filter(line => line.trim());
  return lines.map(line => {
    const [key, ...rest] = line.split('=');
    return `<Tag><Key>${escape(key.trim())}</Key><Value>${escape(rest.join('=').trim())}</Value></Tag>`;
  });
}

const BLOCKS = ['BlockPublicAcls', 'IgnorePublicAcls', 'BlockPublicPolicy', 'RestrictPublicBuckets'];

/** @type {Setting[]} */
export const SETTINGS = [
  {
    name: 'compression',
    load: (bucket, signal) => admin('GET', `buckets/${bucket}/compression`, undefined, { signal }),
    fields: ({ compression, enabled }) => html`<${Choice} label=${words('newFiles')} name="compression" value=${compression}
        options=${[['default', words('compressionDefault')], ['zstd', words('compressionZstd')], ['off', words('compressionOff')]]} />
      <small>${words(enabled ? 'isCompressing' : 'isNotCompressing')}</small>`,
    save: (bucket, { compression }) => admin('PUT', `buckets/${bucket}/compression`, { compression }),
  },
  {
    name: 'versioning',
    load: async (bucket, signal) => ({ status: valueIn(await readDocument(bucket, 'versioning', signal), 'Status') }),
    fields: ({ status }) => html`<${Choice} label=${words('newVersions')} name="status" value=${status || 'Suspended'}
      options=${[['Enabled', words('keepVersions')], ['Suspended', words(status ? 'stopVersions' : 'noVersions')]]} />`,
    // A bucket that never had versions stays as it is until somebody asks for them.
    save: async (bucket, { status }, before) =>
      (before.status || status === 'Enabled') && writeDocument(bucket, 'versioning', `<VersioningConfiguration><Status>${status}</Status></VersioningConfiguration>`),
  },
  {
    name: 'expiry',
    load: async (bucket, signal) => rulesOf(await readDocument(bucket, 'lifecycle', signal)),
    fields: (/** @type {Element[]} */ rules) => {
      const rule = rules.find(rule => value(rule, 'ID') === RULE);
      const others = rules.length - (rule ? 1 : 0);
      return html`<${Field} label=${words('expireDays')} name="days" type="number" min="1" defaultValue=${rule ? value(rule, 'Days') : ''} />
        <${Field} label=${words('oldVersionDays')} name="oldDays" type="number" min="1" defaultValue=${rule ? value(rule, 'NoncurrentDays') : ''} />
        ${others > 0 && html`<small>${words('otherRules', { number: others })}</small>`}`;
    },
    save: saveExpiry,
  },
  {
    name: 'publicAccess',
    load: async (bucket, signal) => {
      const text = await readDocument(bucket, 'publicAccessBlock', signal);
      return BLOCKS.filter(block => valueIn(text, block) === 'true').length;
    },
    fields: (/** @type {number} */ blocks) => html`<${Check} label=${words('blockPublic')} name="block" defaultChecked=${blocks === BLOCKS.length}
      hint=${blocks > 0 && blocks < BLOCKS.length ? words('partlyBlocked') : undefined} />`,
    save: (bucket, { block }) =>
      writeDocument(bucket, 'publicAccessBlock', `<PublicAccessBlockConfiguration>${BLOCKS.map(name => `<${name}>${!!block}</${name}>`).join('')}</PublicAccessBlockConfiguration>`),
  },
  ANONYMOUS,
  {
    name: 'retention',
    load: (bucket, signal) => readDocument(bucket, 'object-lock', signal),
    fields: text => html`<${Choice} label=${words('retentionMode')} name="mode" value=${valueIn(text, 'Mode')}
        options=${[['', words('noRetention')], ['GOVERNANCE', words('governance')], ['COMPLIANCE', words('compliance')]]} />
      <${Field} label=${words('retentionLength')} name="length" type="number" min="1" defaultValue=${valueIn(text, 'Days') || valueIn(text, 'Years') || '30'} />
      <${Choice} label=${words('retentionUnit')} name="unit" value=${valueIn(text, 'Years') ? 'Years' : 'Days'} options=${[['Days', words('days')], ['Years', words('years')]]} />
      ${!text && html`<small>${words('lockIsForever')}</small>`}`,
    save: saveRetention,
  },
  {
    name: 'tags',
    load: async (bucket, signal) => {
      const text = await readDocument(bucket, 'tagging', signal);
      return elements(/** @type {Document} */ (parse(text) ?? new Document()), 'Tag').map(tag => `${value(tag, 'Key')} = ${value(tag, 'Value')}`).join('\n');
    },
    fields: tags => html`<${Area} label=${words('tagLines')} name="tags" rows="4" defaultValue=${tags} />`,
    save: async (bucket, { tags }) => {
      const lines = tagsOf(tags);
      return lines.length ? writeDocument(bucket, 'tagging', `<Tagging><TagSet>${lines.join('')}</TagSet></Tagging>`) : deleteDocument(bucket, 'tagging');
    },
  },
];
