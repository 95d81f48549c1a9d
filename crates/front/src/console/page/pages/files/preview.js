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

/**
 * @param {object} properties
 * @param {Entry[]} properties.files
 * @param {Entry} properties.first
 * @param {Place} properties.place
 * @param {(file: Entry) => Place} [properties.placeOf] for files of several places
 * @param {(file: Entry) => import('../../ui.js').MenuItem[]} [properties.more] links for the menu
 * @param {() => void} properties.close
 */
export function Preview({ files, first, place, placeOf = () => place, more, close }) {
  /** @param {Entry & { motion?: Entry }} file @param {(next: () => void) => void} leave */
  const tools = (file, leave) => {
    const place = placeOf(file);
    // An action that takes several files gets both halves of a Live Photo.
    const halves = file.motion ? [file, file.motion] : [file];
    const links = (more?.(file) ?? []).map(({ href = '', ...item }) => ({ ...item, run: () => leave(() => location.assign(href)) }));
    const items = () =>
      ACTIONS.filter(action => action.id !== 'download' && action.isFor([file], place)).map(action => ({
        ...action,
        title: t(action.title),
        run: () => leave(() => action.run(action.isFor(halves, place) ? halves : [file], place)),
      }));
    const edit = items().find(({ id }) => id === 'edit');
    return html`${edit && html`<button aria-label=${edit.title} title=${edit.title} onClick=${edit.run}><${Icon} name="edit" /></button>`}
      <button onClick=${() => download(place.bucket, file)}><${Icon} name="download" />${t('visit.download')}</button>
      <${Menu} label=${t('files.actions')} items=${() => [...links, ...items()]} />`;
  };
  return html`<${Viewer} bucket=${place.bucket} files=${files} first=${first} tools=${tools} close=${close} />`;
}
