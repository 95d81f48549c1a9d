/** Settings of a bucket: forms for what people change often, and links to the documents for everything else. */
import { html, useState } from '../../vendor/preact.js';
import { count, dateTime, size } from '../../format.js';
import { useTeamNames } from '../../places.js';
import { Field, Form, notify, Page, useLoad } from '../../ui.js';
import { admin, Facts, readSize, Refusal, words, writeSize } from './api.js';
import { UsageChart } from './chart.js';
import { deleteBucket } from './delete-bucket.js';
import { DOCUMENTS } from './documents.js';
import { SETTINGS } from './settings.js';

/**
 * A part of the page that loads on its own, so that one refusal does not hide the others.
 * @param {{ title: string, hint?: string, round?: number, load: (signal: AbortSignal) => Promise<any>, children: (data: any, reload: () => void) => any }} properties
 */
function Part({ title, hint, round, load, children }) {
  const { data, error, reload } = useLoad(load, [round]);
  return html`<section class="card" aria-label=${title}>
    <h2>${title}</h2>
    ${hint && html`<p class="muted">${hint}</p>`}
    <${Refusal} error=${error} />
    ${data !== undefined && children(data, reload)}
  </section>`;
}

/** A form whose button appears with the first change, and so shows what is not saved. @param {{ onSubmit: (values: any) => Promise<void>, children: any }} properties */
function SettingForm({ onSubmit, children }) {
  const [edits, setEdits] = useState(0);
  const [saved, setSaved] = useState(0);
  return html`<div class=${edits === saved ? 'unchanged' : ''} onInput=${() => setEdits(edits => edits + 1)}>
    <${Form} submit=${words('save')} onSubmit=${(/** @type {any} */ values) => onSubmit(values).then(() => setSaved(edits))}>${children}<//>
  </div>`;
}

/** @param {{ usage: any, reload: () => void }} properties */
function Quota({ usage, reload }) {
  /** @param {any} values */
  const save = async ({ bytes, objects }) => {
    await admin('PUT', `buckets/${usage.name}/quota`, { bytes: readSize(bytes), objects: objects ? Number(objects) : null });
    notify(words('saved'));
    reload();
  };
  return html`<${Facts} lines=${[
      [words('size'), size(usage.bytes)],
      [words('objects'), count(usage.objects)],
      [words('created'), dateTime(usage.created)],
    ]} />
    <${SettingForm} onSubmit=${save}>
      <${Field} label=${words('quotaSize')} name="bytes" defaultValue=${writeSize(usage.quota.bytes)} hint=${words('quotaHint')} />
      <${Field} label=${words('quotaObjects')} name="objects" type="number" min="0" defaultValue=${usage.quota.objects ?? ''} />
    <//>`;
}

/** @param {{ name: string }} properties */
export default function Bucket({ name }) {
  const [saves, setSaves] = useState(/** @type {Record<string, number>} */ ({}));
  const labelOf = useTeamNames(name);
  const remove = async () => {
    if (await deleteBucket(name)) location.hash = '#/buckets';
  };
  return html`<${Page} title=${labelOf(name)} path=${[[words('bucketSettings'), '#/buckets']]}>
      <a class="button" href=${`#/files/${name}/`}>${words('openFiles')}</a>
      <button onClick=${remove}>${words('deleteBucket')}</button>
    <//>
    <div class="columns">
      <${Part} title=${words('usage')} load=${(/** @type {AbortSignal} */ signal) => admin('GET', `buckets/${name}/usage`, undefined, { signal })}>
        ${(/** @type {any} */ history) => html`<${UsageChart} points=${history.points} />`}
      <//>
      <${Part} title=${words('quota')} load=${(/** @type {AbortSignal} */ signal) => admin('GET', `buckets/${name}`, undefined, { signal })}>
        ${(/** @type {any} */ usage, /** @type {() => void} */ reload) => html`<${Quota} usage=${usage} reload=${reload} />`}
      <//>
      ${SETTINGS.map(setting => html`<${Part} key=${setting.name} title=${words(`${setting.name}`)} hint=${words(`${setting.name}Hint`)}
          round=${saves[setting.follows ?? '']} load=${(/** @type {AbortSignal} */ signal) => setting.load(name, signal)}>
        ${(/** @type {any} */ data, /** @type {() => void} */ reload) => html`<${SettingForm} onSubmit=${async (/** @type {any} */ values) => {
          await setting.save(name, values, data);
          setSaves(saves => ({ ...saves, [setting.name]: (saves[setting.name] ?? 0) + 1 }));
          notify(words('saved'));
          reload();
        }}>${setting.fields(data)}<//>`}
      <//>`)}
    </div>
    <section class="card">
      <h2>${words('documents')}</h2>
      <p class="muted">${words('documentsHint')}</p>
      <div class="row">${Object.keys(DOCUMENTS).map(document => html`<a class="button" href=${`#/buckets/${name}/${document}`}>${words(`document_${document}`)}</a>`)}</div>
    </section>`;
}
