/** Tags, legal hold and retention of a file in an ordinary bucket, for people who know S3. */
import { html, useState } from '../../vendor/preact.js';
import { elements, s3Document, value } from '../../client.js';
import { dateTime } from '../../format.js';
import { loadTexts, t } from '../../text.js';
import { Check, Choice, confirm, Field, Form, Icon, notify, Problem, useLoad } from '../../ui.js';
import { escape, putDocument } from './changes.js';

await loadTexts('objects');

/** @typedef {{ bucket: string, path: string }} Target */
/** @typedef {{ mode: string, until: string }} Lock */

const TAGS_MAX = 10;

/** Returns a document of an object, or `null` if it has none. @param {Target} target @param {string} name @param {AbortSignal} signal */
const read = ({ bucket, path }, name, signal) =>
  s3Document('GET', bucket, path, { query: { [name]: '' }, signal }).catch(error => (error.code === 'NoSuchObjectLockConfiguration' ? null : Promise.reject(error)));

/** @param {Target} target @param {string} name @param {string} root @param {string} content @param {Record<string, string>} [headers] */
async function write({ bucket, path }, name, root, content, headers) {
  await putDocument(bucket, path, name, `<${root} xmlns="http://s3.amazonaws.com/doc/2006-03-01/">${content}</${root}>`, headers);
  notify(t('objects.saved'));
}

/** A part that the bucket does not have, or that the person may not read, is left out. @param {any} error */
const unlessAbsent = error => !['InvalidRequest', 'AccessDenied'].includes(error?.code) && html`<${Problem} error=${error} />`;

/** @param {{ target: Target, first: string[][] }} properties */
function TagForm({ target, first }) {
  const [tags, setTags] = useState(first);
  /** @param {number} index @param {number} part @param {string} label */
  const input = (index, part, label) => html`<input aria-label=${t(label, { number: index + 1 })} value=${tags[index][part]} required=${part === 0} maxlength=${part ? 256 : 128}
    placeholder=${t(part ? 'objects.value' : 'objects.key')} onInput=${(/** @type {any} */ event) => setTags(tags.with(index, tags[index].with(part, event.target.value)))} />`;
  const save = () => write(target, 'tagging', 'Tagging', `<TagSet>${tags.map(([key, text]) => `<Tag><Key>${escape(key)}</Key><Value>${escape(text)}</Value></Tag>`).join('')}</TagSet>`);
  return html`<section class="part"><h3>${t('objects.tags')}</h3>
    <${Form} submit=${t('objects.saveTags')} onSubmit=${save}>
      ${tags.map((_, index) => html`<div class="tag">${input(index, 0, 'objects.tagKey')}${input(index, 1, 'objects.tagValue')}
        <button type="button" class="plain" aria-label=${t('objects.removeTag', { number: index + 1 })} onClick=${() => setTags(tags.toSpliced(index, 1))}><${Icon} name="close" /></button>
      </div>`)}
      ${tags.length < TAGS_MAX && html`<div><button type="button" onClick=${() => setTags([...tags, ['', '']])}><${Icon} name="plus" />${t('objects.addTag')}</button></div>`}
    <//>
  </section>`;
}

/** @param {{ target: Target }} properties */
function Tags({ target }) {
  const { data, error } = useLoad(signal => read(target, 'tagging', signal), []);
  if (!data) return unlessAbsent(error);
  return html`<${TagForm} target=${target} first=${elements(data, 'Tag').map(tag => [value(tag, 'Key'), value(tag, 'Value')])} />`;
}

/** @param {{ target: Target }} properties */
function LegalHold({ target }) {
  const { data, error, reload } = useLoad(signal => read(target, 'legal-hold', signal), []);
  if (data === undefined) return unlessAbsent(error);
  const isOn = data !== null && value(data, 'Status') === 'ON';
  const change = () => write(target, 'legal-hold', 'LegalHold', `<Status>${isOn ? 'OFF' : 'ON'}</Status>`).then(reload);
  return html`<section class="part"><h3>${t('objects.hold')}</h3>
    <${Form} submit=${t(isOn ? 'objects.removeHold' : 'objects.setHold')} onSubmit=${change}><p>${t(isOn ? 'objects.holdOn' : 'objects.holdOff')}</p><//>
  </section>`;
}

/** A time as a field of the type `datetime-local` wants it. @param {string} time */
const localTime = time => new Date(Date.parse(time) - 60_000 * new Date(time).getTimezoneOffset()).toISOString().slice(0, 19);

/** @param {{ target: Target, now: Lock, reload: () => void }} properties */
function RetentionForm({ target, now, reload }) {
  const isRetained = Date.parse(now.until) > Date.now();
  const [mode, setMode] = useState(isRetained ? now.mode : '');
  const modes = isRetained && now.mode === 'COMPLIANCE' ? ['COMPLIANCE'] : ['', 'GOVERNANCE', 'COMPLIANCE'];
  /** @param {Record<string, any>} values */
  const save = async ({ until, bypass }) => {
    const question = () => ({ title: t('objects.lockTitle'), text: t('objects.lockText', { time: dateTime(until) }), submit: t('objects.lock'), isDangerous: true });
    if (mode === 'COMPLIANCE' && !(await confirm(question()))) return;
    const content = mode && `<Mode>${mode}</Mode><RetainUntilDate>${new Date(until).toISOString()}</RetainUntilDate>`;
    await write(target, 'retention', 'Retention', content, bypass && { 'x-amz-bypass-governance-retention': 'true' });
    reload();
  };
  return html`<section class="part"><h3>${t('objects.retention')}</h3>
    <${Form} submit=${t('objects.saveRetention')} onSubmit=${save} isDisabled=${!mode && !isRetained}>
      <p>${isRetained ? t('objects.retained', { time: dateTime(now.until) }) : t('objects.notRetained')}</p>
      <${Choice} label=${t('objects.mode')} value=${mode} options=${modes.map(mode => [mode, t(`objects.mode_${mode}`)])} onChange=${(/** @type {any} */ event) => setMode(event.target.value)} />
      ${mode && html`<${Field} label=${t('objects.until')} name="until" type="datetime-local" step="1" max="9999-12-31T00:00" required value=${isRetained ? localTime(now.until) : undefined} />`}
      ${isRetained && now.mode === 'GOVERNANCE' && html`<${Check} label=${t('objects.bypass')} name="bypass" hint=${t('objects.bypassHint')} />`}
    <//>
  </section>`;
}

/** @param {{ target: Target }} properties */
function Retention({ target }) {
  const { data, error, reload } = useLoad(signal => read(target, 'retention', signal), []);
  if (data === undefined) return unlessAbsent(error);
  const now = { mode: data ? value(data, 'Mode') : '', until: data ? value(data, 'RetainUntilDate') : '' };
  return html`<${RetentionForm} key=${now.mode + now.until} ...${{ target, now, reload }} />`;
}

/** @param {Target} target */
export default function ObjectSettings({ bucket, path }) {
  return [Tags, LegalHold, Retention].map(Part => html`<${Part} target=${{ bucket, path }} />`);
}
