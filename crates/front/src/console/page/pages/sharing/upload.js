/** Lets visitors upload files into a shared folder. They do not see what is there. */
import { html, useLayoutEffect, useState } from '../../vendor/preact.js';
import { call } from '../../client.js';
import { personName } from '../../format.js';
import { t } from '../../text.js';
import { Icon, isTouch } from '../../ui.js';
import { collectFiles, filesOf } from '../../uploads/collect.js';
import { enqueue, isActive, onChange, uploads } from '../../uploads/queue.js';
import { roomOfLink } from '../../uploads/room.js';
import { Offer, titleOf } from './shared.js';

/** @param {{ visit: import('../visit.js').Visit, token: string, password: string }} properties */
export function Upload({ visit, token, password }) {
  const [, setRound] = useState(0);
  const [isOver, setOver] = useState(false);
  // The queue counts anew after each pause, and the visitor wants to know about the whole visit.
  const [meters] = useState(() => /** @type {Set<typeof uploads.meter>} */ (new Set()));
  useLayoutEffect(() => onChange(() => setRound(round => round + 1)), []);
  const askForRoom = async () => (await call('POST', 'share-links-open', { token, password }, { credentials: null })).room;
  useLayoutEffect(() => roomOfLink(visit.bucket, visit.room, askForRoom), [visit]);
  /** @param {import('../../uploads/collect.js').Picked[]} files */
  const add = files => {
    // Nothing is replaced, and visitors cannot choose because they do not see the old file.
    enqueue(visit.bucket, visit.key, files, { keepsBoth: true });
    meters.add(uploads.meter);
  };
  /** @param {DragEvent} event */
  const drop = async event => {
    event.preventDefault();
    setOver(false);
    if (event.dataTransfer) add(await collectFiles(event.dataTransfer));
  };
  const choose = (/** @type {boolean} */ isFolder) => html`<label class=${isFolder ? 'button' : 'button primary'}>
    <${Icon} name=${isFolder ? 'folder' : 'upload'} />${t(isFolder ? 'visit.chooseFolder' : 'visit.chooseFiles')}
    <input type="file" class="hidden" multiple webkitdirectory=${isFolder}
      onChange=${(/** @type {any} */ event) => {
        add(filesOf(event.target.files));
        event.target.value = '';
      }} />
  </label>`;
  const done = [...meters].reduce((sum, meter) => sum + meter.files.done, 0);
  return html`<${Offer} icon=${html`<${Icon} name="upload" />`} title=${t('visit.uploadTitle', { name: titleOf(visit) })}
      notes=${[visit.sender && t('visit.askedBy', { name: personName(visit.sender, visit.sender_name) }), t('visit.uploadHint')]} />
    <div class=${`card dropzone ${isOver ? 'over' : ''}`} onDragOver=${(/** @type {DragEvent} */ event) => {
        event.preventDefault();
        setOver(true);
      }} onDragLeave=${() => setOver(false)} onDrop=${drop}>
      <${Icon} name="upload" /><p>${t(isTouch() ? 'visit.tapChoose' : 'visit.dropHere')}</p>
      <div class="row">${choose(false)}${choose(true)}</div>
    </div>
    ${done > 0 && !isActive() && html`<p class="arrived" role="status"><${Icon} name="check" />${t('visit.uploaded', { number: done })}</p>`}`;
}
