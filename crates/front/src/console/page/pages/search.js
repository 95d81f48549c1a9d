/** Search in all places of the person. The address has text, kind and dates, so Back returns to the results. */
import { html, useLayoutEffect } from '../vendor/preact.js';
import { t } from '../text.js';
import { Choice, Empty, Field, Page, Trouble } from '../ui.js';
import { search } from './files/calls.js';
import { useListing } from './files/entries.js';
import { KINDS } from './files/kinds.js';
import { useLayout } from './files/layout.js';
import { folderItem, foundText, List, whereIs } from './files/list.js';
import { SearchField } from './files/search-field.js';

/** Beginning or end of a day in the reader's time. @param {string} day @param {string} time */
function moment(day, time) {
  const date = new Date(`${day}T${time}`);
  return Number.isNaN(date.getTime()) || date.getFullYear() < 1970 ? undefined : date.toISOString();
}

/** @param {{ path: string[] }} properties */
export default function Search({ path: [text = '', kind = '', since = '', until = ''] }) {
  const extensions = Object.entries(KINDS).find(([name]) => name === kind)?.[1].split(' ');
  const query = { text, extensions, since: moment(since, '00:00:00'), until: moment(until, '23:59:59.999') };
  const isAsked = Boolean(text.trim() || extensions || query.since || query.until);
  const listing = useListing(async (_, signal) => (isAsked ? search(query, signal) : { entries: [] }), String(isAsked), [JSON.stringify(query)]);
  const { entries, facts, isLoaded, error } = listing;
  const layout = useLayout(entries, entries);
  const field = () => /** @type {HTMLInputElement} */ (document.querySelector('.search input'));
  useLayoutEffect(() => field().focus(), []);
  /** @param {Record<string, string>} change */
  const go = change => location.replace(`#/search/${Object.values({ text: field().value, kind, since, until, ...change }).map(encodeURIComponent).join('/')}`);
  /** @param {string} text */
  const onSearch = text => {
    go({ text });
    return text;
  };
  const set = (/** @type {string} */ name) => (/** @type {any} */ event) => go({ [name]: event.target.value });
  const kinds = [['', t('search.anyKind')], ...Object.keys(KINDS).map(name => [name, t(`search.kind_${name}`)])];
  // The dates are not written back into their fields, which would end the typing of a year.
  return html`<${Page} title=${t('places.search')} />
    <div class="tools"><${SearchField} label=${t('search.field')} text=${text} onSearch=${onSearch} />${layout.button}</div>
    <div class="filters">
      <${Choice} label=${t('search.kind')} value=${kind} options=${kinds} onChange=${set('kind')} />
      <${Field} label=${t('search.since')} type="date" max="9999-12-31" defaultValue=${since} onChange=${set('since')} />
      <${Field} label=${t('search.until')} type="date" max="9999-12-31" defaultValue=${until} onChange=${set('until')} />
    </div>
    <${Trouble} error=${error} />
    ${isAsked && !isLoaded && html`<p class="loading">${t('common.loading')}</p>`}
    ${isAsked && isLoaded && !error && html`<p class="status" role="status">${foundText(entries.length, facts)}</p>`}
    ${entries.length > 0 && html`<${List} entries=${entries} note=${whereIs} more=${folderItem} isGrid=${layout.isGrid} />`}
    ${(!isAsked || (isLoaded && !error && entries.length === 0)) && html`<${Empty} icon="search" title=${t(isAsked ? 'files.nothingFound' : 'search.hint')} />`}`;
}
