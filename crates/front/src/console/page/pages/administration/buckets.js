/** All buckets that the caller may see, with their sizes. The page of one bucket is in `bucket.js`, its documents in `editor.js`. */
import { html } from '../../vendor/preact.js';
import { elements, s3Document, value } from '../../client.js';
import { count, size, usage } from '../../format.js';
import { More, SearchField, useSearch } from '../../people/search.js';
import { useTeamNames } from '../../places.js';
import { Empty, Page, Table } from '../../ui.js';
import { admin, Refusal, words } from './api.js';
import Bucket from './bucket.js';
import Editor from './editor.js';

/** Number of buckets in which the page finds any part of a name. */
const SEARCHED_MAX = 5000;

/** Begins a position in the list of S3. No name of a bucket has this character. */
const OF_S3 = ':';

/**
 * Reads a page of buckets. Without the permission to see sizes, these are the buckets of the account.
 * @param {string | null} after @param {AbortSignal} signal @param {string} prefix
 */
async function load(after, signal, prefix) {
  if (!after?.startsWith(OF_S3)) {
    const page = await admin('GET', 'buckets', undefined, { signal, query: { ...(after && { after }), ...(prefix && { prefix }) } });
    if (page.buckets.length || page.next || after) return { items: page.buckets, next: page.next };
  }
  const query = { 'max-buckets': '1000', ...(prefix && { prefix }), ...(after && { 'continuation-token': after.slice(1) }) };
  try {
    const document = await s3Document('GET', '', '', { query, signal });
    const token = value(document, 'ContinuationToken');
    return { items: elements(document, 'Bucket').map(bucket => ({ name: value(bucket, 'Name') })), next: token ? OF_S3 + token : null };
  } catch (/** @type {any} */ error) {
    // The caller may see sizes, and no bucket has the prefix.
    if (prefix && error.code === 'AccessDenied') return { items: [], next: null };
    throw error;
  }
}

function Buckets() {
  const labelOf = useTeamNames();
  const search = useSearch(load, 200, SEARCHED_MAX, labelOf);
  const { rows, error, isLoading } = search;
  const columns = [
    { title: words('name'), cell: (/** @type {any} */ bucket) => html`<a href=${`#/buckets/${bucket.name}`}>${labelOf(bucket.name)}</a>` },
    { title: words('objects'), cell: (/** @type {any} */ bucket) => bucket.quota && count(bucket.objects), isNumber: true },
    { title: words('size'), cell: (/** @type {any} */ bucket) => bucket.quota && size(bucket.bytes), isNumber: true },
    { title: words('quota'), cell: (/** @type {any} */ bucket) => bucket.quota?.bytes && usage(bucket.bytes, bucket.quota.bytes).quota, isNumber: true },
  ];
  return html`<${Page} title=${words('bucketSettings')} />
    <${Refusal} error=${error} />
    <${SearchField} label=${words('filter')} search=${search} />
    ${search.isLong && html`<p><small>${words('byBeginning')}</small></p>`}
    ${!error && !isLoading && rows.length === 0 && html`<${Empty} icon="bucket" title=${words('noBuckets')} />`}
    ${rows.length > 0 && html`<${Table} label=${words('buckets')} columns=${columns} rows=${rows} id=${(/** @type {any} */ bucket) => bucket.name} />`}
    <${More} search=${search} />`;
}

/** @param {{ path: string[] }} properties */
export default function Route({ path: [bucket, document] }) {
  if (!bucket) return html`<${Buckets} />`;
  return document ? html`<${Editor} key=${`${bucket}/${document}`} bucket=${bucket} name=${document} />` : html`<${Bucket} key=${bucket} name=${bucket} />`;
}
