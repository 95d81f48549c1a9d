/** Deletes a bucket with everything in it, after its name was typed. */
import { html, useState } from '../../vendor/preact.js';
import { elements, RequestError, s3, s3Document, value } from '../../client.js';
import { count } from '../../format.js';
import { Dialog, Field, Form, openDialog } from '../../ui.js';
import { escape } from './documents.js';
import { words } from './api.js';

/**
 * Deletes all versions, page by page.
 * @param {string} bucket @param {AbortSignal} signal @param {(deleted: number) => void} report
 */
async function empty(bucket, signal, report) {
  for (let deleted = 0; ; ) {
    const page = await s3Document('GET', bucket, '', { query: { versions: '', 'encoding-type': 'url', 'max-keys': '1000' }, signal });
    const versions = [...elements(page, 'Version'), ...elements(page, 'DeleteMarker')];
    if (!versions.length) return;
    const objects = versions.map(version => {
      const key = decodeURIComponent(value(version, 'Key').replaceAll('+', ' '));
      return `<Object><Key>${escape(key)}</Key><VersionId>${escape(value(version, 'VersionId'))}</VersionId></Object>`;
    });
    const body = `<Delete><Quiet>true</Quiet>${objects.join('')}</Delete>`;
    const result = await s3Document('POST', bucket, '', { query: { delete: '' }, body, signal });
    const [error] = elements(result, 'Error');
    if (error) throw new RequestError(value(error, 'Code'), `${value(error, 'Key')}: ${value(error, 'Message')}`, 409);
    report((deleted += versions.length));
  }
}

/** @param {{ bucket: string, close: (isDeleted?: boolean) => void }} properties */
function DeleteBucket({ bucket, close }) {
  const [name, setName] = useState('');
  const [deleted, setDeleted] = useState(0);
  const [abort] = useState(() => new AbortController());
  const end = () => {
    abort.abort();
    close();
  };
  const submit = async () => {
    await empty(bucket, abort.signal, setDeleted);
    await s3('DELETE', bucket, '', { signal: abort.signal });
    close(true);
  };
  return html`<${Dialog} title=${words('deleteBucketOf', { name: bucket })} onClose=${end}>
    <p>${words('deleteBucketText')}</p>
    <${Form} submit=${words('deleteBucket')} isDangerous isDisabled=${name !== bucket} onCancel=${end} onSubmit=${submit}>
      <${Field} label=${words('typeName', { name: bucket })} name="name" autocomplete="off" onInput=${(/** @type {any} */ event) => setName(event.target.value)} />
      ${deleted > 0 && html`<p role="status">${words('deletedSoFar', { number: count(deleted) })}</p>`}
    <//>
  <//>`;
}

/** Returns whether the bucket was deleted. @param {string} bucket */
export const deleteBucket = async bucket => (await openDialog(close => html`<${DeleteBucket} bucket=${bucket} close=${close} />`)) === true;
