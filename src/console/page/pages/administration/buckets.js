/** All buckets that the caller may see, with their sizes. The page of one bucket is in `bucket.js`, its documents in `editor.js`. */
import { html, useState } from '../../vendor/preact.js';
import { elements, s3Document, value } from '../../client.js';
import { count, size } from '../../format.js';
import { Empty, Field, Page, Table, useLoad } from '../../ui.js';
import { admin, Refusal, words } from './api.js';
import Bucket from './bucket.js';
import Editor from './editor.js';

/** Reads a page of buckets. Without the permission to see sizes, these are the buckets of the account. @param {string | null} after @param {AbortSignal} signal */
async function load(after, signal) {
  const page = await admin('GET', 'buckets', undefined, { signal, query: after ? { after } : {} });
  if (page.buckets.length || page.next || after) return page;
  const document = await s3Document('GET', '', '', { signal });
  return { buckets: elements(document, 'Bucket').map(bucket => ({ name: value(bucket, 'Name') })), next: null };
}

function Buckets() {
  const [after, setAfter] = useState(/** @type {(string | null)[]} */ ([null]));
  const [filter, setFilter] = useState('');
  const { data, error } = useLoad(signal => load(after.at(-1) ?? null, signal), [after]);
  const rows = data?.buckets.filter((/** @type {any} */ bucket) => bucket.name.includes(filter)) ?? [];
  const columns = [
    { title: words('name'), cell: (/** @type {any} */ bucket) => html`<a href=${`#/buckets/${bucket.name}`}>${bucket.name}</a>` },
    { title: words('objects'), cell: (/** @type {any} */ bucket) => bucket.quota && count(bucket.objects), isNumber: true },
    { title: words('size'), cell: (/** @type {any} */ bucket) => bucket.quota && size(bucket.bytes), isNumber: true },
    { title: words('quota'), cell: (/** @type {any} */ bucket) => bucket.quota?.bytes && size(bucket.quota.bytes), isNumber: true },
  ];
  return html`<${Page} title=${words('buckets')} />
    <${Refusal} error=${error} />
    ${data && html`<${Field} label=${words(data.next || after.length > 1 ? 'filterPage' : 'filter')} type="search" defaultValue=${filter}
      onInput=${(/** @type {any} */ event) => setFilter(event.target.value)} />`}
    ${data && rows.length === 0 && html`<${Empty} icon="bucket" title=${words('noBuckets')} />`}
    ${rows.length > 0 && html`<${Table} label=${words('buckets')} columns=${columns} rows=${rows} id=${(/** @type {any} */ bucket) => bucket.name} />`}
    <p class="row">
      ${after.length > 1 && html`<button onClick=${() => setAfter(after.slice(0, -1))}>${words('previous')}</button>`}
      ${data?.next && html`<button onClick=${() => setAfter([...after, data.next])}>${words('next')}</button>`}
    </p>`;
}

/** @param {{ path: string[] }} properties */
export default function Route({ path: [bucket, document] }) {
  if (!bucket) return html`<${Buckets} />`;
  return document ? html`<${Editor} key=${`${bucket}/${document}`} bucket=${bucket} name=${document} />` : html`<${Bucket} key=${bucket} name=${bucket} />`;
}
