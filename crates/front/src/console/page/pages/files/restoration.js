/** Restores deleted files of a versioned bucket. */
import { html } from '../../vendor/preact.js';
import { t } from '../../text.js';
import { Dialog, explained, Form, notify } from '../../ui.js';
import { restore } from './changes.js';
import { useWork } from './work.js';

/** @param {import('./dialogs.js').Properties} properties */
export function Restoration({ entries, place, close }) {
  const work = useWork();
  const run = async () => {
    await work.start(progress => restore(place.bucket, entries, progress)).finally(place.reload);
    close();
    notify(t('files.restored'));
  };
  const title = t('files.restoreTitle', { name: entries.length === 1 && entries[0].name, number: entries.length });
  return html`<${Dialog} title=${title} onClose=${close}>
    <${Form} submit=${t('files.restore')} onSubmit=${explained(run)} onCancel=${close}>
      <p>${t(entries.some(entry => entry.isFolder) ? 'files.restoreFolder' : 'files.restoreFile')}</p>
      ${work.view}
    <//>
  <//>`;
}
