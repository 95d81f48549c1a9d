/** Progress of all uploads in one place, with what needs a decision. */
import { html, useLayoutEffect, useRef, useState } from '../vendor/preact.js';
import { count, duration, size } from '../format.js';
import { filesChanged, pathText, topOf, usePlaces } from '../places.js';
import { session } from '../session.js';
import { t } from '../text.js';
import { confirm, explain, Icon, Lazy, Progress } from '../ui.js';
import { isPaused } from './pause.js';
import { discard, dismiss, isActive, onChange, onUploaded, pause, renameExisting, replaceExisting, resume, retry, skipExisting, stop, unfinished, uploads } from './queue.js';

/** Failures that are listed. Others are only counted. */
const LISTED = 50;

/** @param {import('./queue.js').Task} task */
const pathOf = ({ key, folder }) => key.slice(folder.length);

export function Panel() {
  const [, setRound] = useState(0);
  const [closed, close] = useState({ meter: {}, done: 0 });
  const [showsFiles, showFiles] = useState(false);
  useLayoutEffect(() => onChange(() => setRound(round => round + 1)), []);
  // Visitors of a link have no lists to load again.
  const { isLoaded } = usePlaces();
  useLayoutEffect(() => (isLoaded ? onUploaded(filesChanged) : undefined), [isLoaded]);
  const isRunning = isActive();

  const { meter, held, failed, existing } = uploads;
  const interrupted = session() ? unfinished() : [];
  const needsDecision = held.length > 0 || failed.length > 0 || existing.length > 0 || interrupted.length > 0;
  if (!isRunning && !needsDecision && ((closed.meter === meter && closed.done === meter.files.done) || meter.files.done === 0)) return null;
  const end = async () => {
    if (!isRunning) close({ meter, done: meter.files.done });
    else if (await confirm({ title: t('uploads.stopTitle'), text: t('uploads.stopText'), submit: t('uploads.stop'), isDangerous: true })) stop();
  };
  return html`<aside class="uploads card" aria-label=${t('uploads.title')}>
    ${(isRunning || meter.files.done > 0) && html`<header>
      <strong role="status" class="grow">${isRunning ? t(`uploads.${isPaused() ? 'paused' : uploads.status}`) : t('uploads.done', { number: meter.files.done })}</strong>
      ${isRunning && html`<button class="plain" aria-label=${t(isPaused() ? 'uploads.resume' : 'uploads.pause')} onClick=${() => pause(!isPaused())}>
        <${Icon} name=${isPaused() ? 'play' : 'pause'} />
      </button>`}
      ${(isRunning || !needsDecision) && html`<button class="plain" aria-label=${t(isRunning ? 'uploads.stop' : 'common.close')} onClick=${end}><${Icon} name="close" /></button>`}
    </header>`}
    ${isRunning && html`<${Totals} />`}
    ${isRunning && held.length === 0 && html`<button class="plain unfold" aria-expanded=${showsFiles} onClick=${() => showFiles(!showsFiles)}>
      <${Icon} name="next" />${t('uploads.showFiles')}
    </button>`}
    ${((isRunning && showsFiles) || held.length > 0) && html`<${Lazy} load=${() => import('./list.js')} />`}
    ${existing.length > 0 && html`<section>
      <p>${t('uploads.existing', { number: existing.length, name: pathOf(existing[0]) })}</p>
      <div class="row">
        <button onClick=${renameExisting}>${t('files.keepBoth')}</button>
        <button onClick=${replaceExisting}>${t('uploads.replace')}</button>
        <button onClick=${skipExisting}>${t('uploads.skip')}</button>
      </div>
    </section>`}
    ${failed.length > 0 && html`<${Failures} />`}
    ${interrupted.length > 0 && html`<${Interrupted} records=${interrupted} />`}
  </aside>`;
}

function Totals() {
  const { files, bytes, speed, remaining } = uploads.meter;
  const isMoving = uploads.status === 'running' && !isPaused() && speed > 0;
  return html`<${Progress} label=${t('uploads.title')} value=${bytes.done} max=${bytes.total} />
    <p>${t('uploads.files', { done: count(files.done), total: count(files.total) })} · ${t('uploads.bytes', { done: size(bytes.done), total: size(bytes.total) })}
      ${uploads.held.length > 0 && ` · ${t('uploads.held', { number: uploads.held.length })}`}
      ${isMoving && html`<br />${t('uploads.speed', { size: size(speed) })} · ${t('uploads.remaining', { time: duration(remaining) })}`}
    </p>`;
}

/** Visitors of a link cannot make room. @param {any} error */
const reason = error => (error.code === 'QuotaExceeded' && uploads.owner.startsWith('share-link/') ? t('uploads.noRoom') : explain(error));

function Failures() {
  const { failed } = uploads;
  const full = failed.find(({ bucket, key, error }) => error.reason === 'TrashFull' && topOf(bucket, key).hasTrash);
  return html`<section>
    <p role="alert">${t('uploads.failed', { number: failed.length })}</p>
    <ul class="failures" tabindex="0" aria-label=${t('files.failures')}>
      ${failed.slice(0, LISTED).map(task => html`<li><b>${pathOf(task)}</b> ${reason(task.error)}</li>`)}
      ${failed.length > LISTED && html`<li>${t('files.andMore', { number: failed.length - LISTED })}</li>`}
    </ul>
    <div class="row">
      ${full && html`<a class="button" href=${`#/deleted/${full.bucket}`}>${t('trash.open')}</a>`}
      <button onClick=${retry}>${t('uploads.retry')}</button><button class="plain" onClick=${dismiss}>${t('uploads.dismiss')}</button>
    </div>
  </section>`;
}

/** After a reload, the page has no access to the files, so the person chooses them again. @param {{ records: import('./records.js').UploadRecord[] }} properties */
function Interrupted({ records }) {
  const input = useRef(/** @type {HTMLInputElement | null} */ (null));
  const [isWrong, setWrong] = useState(false);
  /** @param {any} event */
  const choose = ({ target }) => {
    setWrong(resume(Array.from(target.files)).length > 0);
    target.value = '';
  };
  return html`<section>
    <p>${t('uploads.interrupted', { number: records.length })}</p>
    <ul class="failures" tabindex="0" aria-label=${t('uploads.interrupted', { number: records.length })}>
      ${records.map(record => html`<li key=${record.id}><b>${record.name}</b> ${size(record.size)} → ${pathText(record.bucket, record.key)}</li>`)}
    </ul>
    ${isWrong && html`<p class="problem" role="alert">${t('uploads.otherFile')}</p>`}
    <input ref=${input} type="file" multiple hidden aria-label=${t('uploads.chooseAgain')} onChange=${choose} />
    <div class="row">
      <button class="primary" onClick=${() => input.current?.click()}>${t('uploads.chooseAgain')}</button>
      <button class="plain" onClick=${() => records.forEach(discard)}>${t('uploads.discard')}</button>
    </div>
  </section>`;
}
