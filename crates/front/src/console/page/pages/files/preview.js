/** The preview of one's own files, with the actions that the list has. */
import { html } from '../../vendor/preact.js';
import { t } from '../../text.js';
import { Icon, Menu } from '../../ui.js';
import { Viewer } from '../preview/viewer.js';
import { ACTIONS } from './actions.js';
import { download } from './download.js';

export { Content } from '../preview/content.js';

/** @typedef {import('./listing.js').Entry} Entry */
/** @typedef {import('./actions.js').Place} Place */

/** @param {{ files: Entry[], first: Entry, place: Place, close: () => void }} properties */
export function Preview({ files, first, place, close }) {
  /** @param {Entry} file @param {(next: () => void) => void} leave */
  const tools = (file, leave) => {
    const items = () =>
      ACTIONS.filter(action => action.id !== 'download' && action.isFor([file], place)).map(action => ({
        ...action,
        title: t(action.title),
        run: () => leave(() => action.run([file], place)),
      }));
    const edit = items().find(({ id }) => id === 'edit');
    return html`${edit && html`<button aria-label=${edit.title} title=${edit.title} onClick=${edit.run}><${Icon} name="edit" /></button>`}
      <button onClick=${() => download(place.bucket, file)}><${Icon} name="download" />${t('visit.download')}</button>
      <${Menu} label=${t('files.actions')} items=${items} />`;
  };
  return html`<${Viewer} bucket=${place.bucket} files=${files} first=${first} tools=${tools} close=${close} />`;
}
