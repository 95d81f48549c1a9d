/** Editor for a document of a bucket. What was typed is kept in the tab until the server has accepted it. */
import { html, useRef, useState } from '../../vendor/preact.js';
import { useTeamNames } from '../../places.js';
import { Area, confirm, Form, notify, Page, useLoad } from '../../ui.js';
import { Refusal, words } from './api.js';
import { deleteDocument, DOCUMENTS, isPermanent, layOut, readDocument, writeDocument } from './documents.js';

/** @param {{ bucket: string, name: string }} properties */
export default function Editor({ bucket, name }) {
  const key = `holdall-draft/${bucket}/${name}`;
  const [hasDraft, setDraft] = useState(sessionStorage.getItem(key) !== null);
  const [failure, setFailure] = useState(/** @type {any} */ (null));
  const labelOf = useTeamNames(bucket);
  const area = useRef(/** @type {HTMLElement | null} */ (null));
  const { data, error, reload } = useLoad(signal => readDocument(bucket, name, signal), []);
  if (!(name in DOCUMENTS)) return html`<${Page} title=${name} />`;
  const title = words(`document_${name}`);
  const stored = data === undefined ? '' : layOut(data || DOCUMENTS[name].replaceAll('BUCKET', bucket));
  const forget = () => {
    sessionStorage.removeItem(key);
    setDraft(false);
  };
  /** @param {() => Promise<any>} change */
  const apply = async change => {
    await change();
    forget();
    notify(words('saved'));
    reload();
  };
  const remove = async () => {
    const question = { title: words('removeDocument', { name: title }), submit: words('remove'), isDangerous: true };
    if (await confirm(question)) apply(() => deleteDocument(bucket, name)).catch(setFailure);
  };
  /** @param {any} event */
  const keep = event => {
    sessionStorage.setItem(key, event.target.value);
    setDraft(true);
  };
  const discard = () => {
    forget();
    const text = area.current?.querySelector('textarea');
    if (text) text.value = stored;
  };
  return html`<${Page} title=${title} path=${[[words('bucketSettings'), '#/buckets'], [labelOf(bucket), `#/buckets/${bucket}`]]}>
      ${hasDraft && html`<button onClick=${discard}>${words('discard')}</button>`}
      ${data && !isPermanent(name) && html`<button onClick=${remove}>${words('remove')}</button>`}
    <//>
    <${Refusal} error=${error ?? failure} />
    ${data === '' && html`<p class="muted">${words('exampleShown')}</p>`}
    ${hasDraft && html`<p class="muted">${words('draft')}</p>`}
    ${data !== undefined && html`<div ref=${area} class="editor"><${Form} submit=${words('save')}
        onSubmit=${(/** @type {any} */ { text }) => apply(() => writeDocument(bucket, name, text.trim()))}>
      <${Area} label=${title} name="text" rows="22" spellcheck=${false} dir="ltr" defaultValue=${sessionStorage.getItem(key) ?? stored} onInput=${keep} />
    <//></div>`}`;
}
