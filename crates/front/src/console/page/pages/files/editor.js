/** The editor for text and Markdown. It never replaces a change that somebody else has made in the meantime. */
import { html, useLayoutEffect, useMemo, useRef, useState } from '../../vendor/preact.js';
import { session } from '../../session.js';
import { loadTexts, t } from '../../text.js';
import { confirm, Dialog, notify, Trouble, useLoad } from '../../ui.js';
import { nameOf } from './listing.js';
import { contentOf, isConflict, readText, writeCopy, writeText } from './text-file.js';
import { useAddress } from './thumbnail.js';

await loadTexts('objects');

/** @typedef {import('./text-file.js').TextFile} TextFile */

/** Unsaved texts by person and file. They outlast the dialog, which closes when a session ends. @type {Map<string, { file: TextFile, text: string }>} */
const drafts = new Map();

addEventListener('beforeunload', event => void (drafts.size > 0 && event.preventDefault()));

/** @param {{ name: string, content: string }} properties */
function DownloadText({ name, content }) {
  const address = useAddress(useMemo(() => new Blob([content], { type: 'application/octet-stream' }), [content]));
  return html`<a class="button" href=${address} download=${name}>${t('editor.download')}</a>`;
}

/** @param {{ id: string, file: TextFile, entry: import('./listing.js').Entry, place: import('./actions.js').Place, close: () => void }} properties */
function TextForm({ id, file, entry: { key, name }, place, close }) {
  const [text, setText] = useState(drafts.get(id)?.text ?? file.text);
  const [{ isBusy, error }, setState] = useState({ isBusy: false, error: /** @type {any} */ (null) });
  const area = useRef(/** @type {HTMLTextAreaElement | null} */ (null));
  useLayoutEffect(() => {
    area.current?.setSelectionRange(0, 0);
    area.current?.focus();
  }, []);
  /** @param {{ target: HTMLTextAreaElement }} event */
  const type = ({ target: { value } }) => {
    if (value === file.text) drafts.delete(id);
    else drafts.set(id, { file, text: value });
    setText(value);
  };
  /** @param {typeof writeText | typeof writeCopy} write */
  const save = async write => {
    setState({ isBusy: true, error });
    try {
      const copy = await write(place.bucket, key, file, text);
      drafts.delete(id);
      close();
      place.reload();
      notify(t('editor.saved', { name: nameOf(copy || key) }));
    } catch (error) {
      setState({ isBusy: false, error });
    }
  };
  return html`${file.isMixed && html`<p class="caution">${t('editor.mixed')}</p>`}
    <textarea ref=${area} aria-label=${t('editor.text')} dir="auto" spellcheck=${false} readonly=${isBusy} value=${text} onInput=${type} />
    ${isConflict(error) ? html`<p class="problem" role="alert">${t('editor.conflict')}</p>` : html`<${Trouble} error=${error} />`}
    <div class="row">
      ${error && html`<${DownloadText} name=${name} content=${contentOf(file, text)} />`}
      ${isConflict(error)
        ? place.mayChange && html`<button class="primary" disabled=${isBusy} onClick=${() => save(writeCopy)}>${t('editor.saveCopy')}</button>`
        : html`<button class="primary" disabled=${isBusy || text === file.text} onClick=${() => save(writeText)}>${t('sharing.save')}</button>`}
    </div>`;
}

/** @param {import('./dialogs.js').Properties} properties */
export function Editor({ entries: [entry], place, close }) {
  const [id] = useState(() => JSON.stringify([session()?.arn, place.bucket, entry.key]));
  const { data: file, error } = useLoad(async signal => drafts.get(id)?.file ?? readText(place.bucket, entry.key, signal), []);
  /** @param {Event} event */
  const leave = async ({ target }) => {
    if (!drafts.has(id)) return close();
    // Escape has closed it already, which a page cannot always prevent.
    if (target instanceof HTMLDialogElement) target.showModal();
    if (!(await confirm({ title: t('editor.discardTitle'), submit: t('editor.discard'), isDangerous: true }))) return;
    drafts.delete(id);
    close();
  };
  return html`<${Dialog} title=${entry.name} class=${error ? '' : 'preview viewer writing'} onClose=${leave}>
    <${Trouble} error=${error} />
    ${file ? html`<${TextForm} ...${{ id, file, entry, place, close }} />` : !error && html`<p class="loading">${t('common.loading')}</p>`}
  <//>`;
}
