/** The files that have arrived last, in all places of the person. */
import { html } from '../vendor/preact.js';
import { t } from '../text.js';
import { Empty, Page, Trouble } from '../ui.js';
import { search } from './files/calls.js';
import { useListing } from './files/entries.js';
import { useLayout } from './files/layout.js';
import { folderItem, List, whereIs } from './files/list.js';

export default function Recent() {
  const { entries, facts, isLoaded, error } = useListing((_, signal) => search({ text: '', recent: true }, signal), '', []);
  const layout = useLayout(entries, '');
  return html`<${Page} title=${t('places.recent')}>${layout.button}<//>
    <${Trouble} error=${error} />
    ${!isLoaded && html`<p class="loading">${t('common.loading')}</p>`}
    ${facts.isPartial && html`<p class="status">${t('search.partial')}</p>`}
    ${entries.length > 0 && html`<${List} entries=${entries} note=${whereIs} more=${folderItem} isGrid=${layout.isGrid} dateTitle=${t('files.uploaded')} />`}
    ${isLoaded && !error && entries.length === 0 && html`<${Empty} icon="history" title=${t('places.noRecent')} />`}`;
}
