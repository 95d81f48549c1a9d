/** The files that are not uploaded yet, each with its progress. One of them can be paused or cancelled. */
import { html } from '../vendor/preact.js';
import { size } from '../format.js';
import { FileIcon } from '../pages/files/kinds.js';
import { nameOf } from '../pages/files/listing.js';
import { t } from '../text.js';
import { Icon, Progress } from '../ui.js';
import { cancel, hold, release, uploads } from './queue.js';

/** Files that are listed beside the paused ones. Others are only counted. */
const LISTED = 50;

/** @param {import('./queue.js').Task} task */
function row(task) {
  const name = nameOf(task.key);
  const [isHeld, isMoving] = [uploads.held.includes(task), uploads.moving.has(task)];
  const [done, total] = [uploads.meter.sentOf(task), task.file.size];
  const state = isMoving ? t('uploads.bytes', { done: size(done), total: size(total) }) : `${t(isHeld ? 'uploads.paused' : 'uploads.waiting')} · ${size(total)}`;
  return html`<li key=${task.id}>
    <${FileIcon} name=${name} isFolder=${task.key.endsWith('/')} />
    <div class="grow"><b title=${name}>${name}</b>${isMoving && html`<${Progress} label=${name} value=${done} max=${total} />`}<small>${state}</small></div>
    <button class="plain" aria-label=${t(isHeld ? 'uploads.resumeOne' : 'uploads.pauseOne', { name })} onClick=${() => (isHeld ? release : hold)(task)}>
      <${Icon} name=${isHeld ? 'play' : 'pause'} />
    </button>
    <button class="plain" aria-label=${t('uploads.cancelOne', { name })} onClick=${() => cancel(task)}><${Icon} name="close" /></button>
  </li>`;
}

export default function Singles() {
  const { held, moving, waiting, position } = uploads;
  // A file keeps its place when it is paused, so the same button continues it.
  const tasks = [...held, ...moving.keys(), ...waiting.slice(position, position + LISTED)].sort((a, b) => (a.id ?? 0) - (b.id ?? 0));
  const more = waiting.length - position - LISTED;
  return html`<ul class="singles" aria-label=${t('files.title')}>
    ${tasks.map(row)}${more > 0 && html`<li key="more"><small>${t('files.andMore', { number: more })}</small></li>`}
  </ul>`;
}
