/** Lets visitors upload files into a shared folder. They do not see what is there. */
import { html, useLayoutEffect, useState } from '../../vendor/preact.js';
import { t } from '../../text.js';
import { Icon } from '../../ui.js';
import { collectFiles, filesOf } from '../../uploads/collect.js';
import { enqueue, isActive, onChange, renameExisting, uploads } from '../../uploads/queue.js';
import { nameOf } from './links.js';

/** @param {{ visit: import('../visit.js').Visit }} properties */
export function Upload({ visit }) {
  const [, setRound] = useState(0);
  const [isOver, setOver] = useState(false);
  useLayoutEffect(
    () =>
      onChange(() => {
        // Nothing is replaced, and visitors cannot choose because they do not see the old file.
        if (uploads.existing.length > 0) renameExisting();
        setRound(round => round + 1);
      }),
    [],
  );
  const add = (/** @type {import('../../uploads/collect.js').Picked[]} */ files) => enqueue(visit.bucket, visit.key, files);
  /** @param {DragEvent} event */
  const drop = async event => {
    event.preventDefault();
    setOver(false);
    if (event.dataTransfer) add(await collectFiles(event.dataTransfer));
  };
  const choose = (/** @type {boolean} */ isFolder) => html`<label class="button">
    <${Icon} name=${isFolder ? 'folder' : 'upload'} />${t(isFolder ? 'sharing.chooseFolder' : 'sharing.chooseFiles')}
    <input type="file" class="hidden" multiple webkitdirectory=${isFolder}
      onChange=${(/** @type {any} */ event) => {
        add(filesOf(event.target.files));
        event.target.value = '';
      }} />
  </label>`;
  const { done } = uploads.meter.files;
  return html`<header class="page"><h1>${t('sharing.uploadTitle', { name: nameOf(visit.key, visit.bucket) })}</h1></header>
    <div class=${`card dropzone ${isOver ? 'over' : ''}`} onDragOver=${(/** @type {DragEvent} */ event) => {
        event.preventDefault();
        setOver(true);
      }} onDragLeave=${() => setOver(false)} onDrop=${drop}>
      <${Icon} name="upload" /><p>${t('sharing.dropHere')}</p>
      <div class="row">${choose(false)}${choose(true)}</div>
    </div>
    ${done > 0 && !isActive() && html`<p role="status"><${Icon} name="check" /> ${t('sharing.uploaded', { number: done })}</p>`}`;
}
