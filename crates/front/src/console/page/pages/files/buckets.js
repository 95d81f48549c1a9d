/** The buckets that the person may see. */
import { html, useMemo, useState } from '../../vendor/preact.js';
import { useTeamNames } from '../../places.js';
import { t } from '../../text.js';
import { Check, Dialog, Empty, Field, Form, Icon, openDialog, Page, Problem, ShortTime, useLoad } from '../../ui.js';
import { createBucket } from './changes.js';
import { addressOf, listBuckets } from './listing.js';
import { Rows } from './rows.js';

/** From this number on, there is a field to find a bucket. */
const MANY = 12;

/** @param {{ close: () => void }} properties */
function NewBucket({ close }) {
  /** @param {Record<string, any>} values */
  const create = async ({ name, versions }) => {
    await createBucket(name, versions === 'on');
    close();
    location.hash = addressOf(name);
  };
  return html`<${Dialog} title=${t('files.newBucket')} onClose=${close}>
    <${Form} submit=${t('files.create')} onSubmit=${create} onCancel=${close}>
      <${Field} label=${t('files.name')} name="name" required minlength="3" maxlength="63" pattern="[a-z0-9][a-z0-9.\\-]+[a-z0-9]"
        hint=${t('files.bucketRules')} autocomplete="off" autocapitalize="off" spellcheck=${false} />
      <${Check} name="versions" label=${t('files.keepVersions')} hint=${t('files.keepVersionsHint')} />
    <//>
  <//>`;
}

export default function Buckets() {
  const first = useLoad(signal => listBuckets(signal), []);
  const labelOf = useTeamNames();
  const [text, setText] = useState('');
  // If the list is not whole, the server searches. It can only do that by the beginning of a name.
  const prefix = first.data?.hasMore ? text.toLowerCase() : '';
  const found = useLoad(async signal => (prefix ? listBuckets(signal, prefix) : undefined), [prefix]);
  const [data, error, listed] = [first.data?.buckets, first.error ?? found.error, prefix ? found.data : first.data];
  const shown = useMemo(() => listed?.buckets.filter(bucket => labelOf(bucket.name).toLowerCase().includes(text.toLowerCase())), [listed, text, labelOf]);
  const create = () => openDialog(close => html`<${NewBucket} close=${close} />`);
  return html`<${Page} title=${t('places.files')}>
      <button class="primary" onClick=${create}><${Icon} name="plus" />${t('files.newBucket')}</button>
    <//>
    <${Problem} error=${error} />
    ${data && data.length >= MANY && html`<div class="tools"><input type="search" aria-label=${t('files.findBucket')} placeholder=${t('files.findBucket')}
      value=${text} onInput=${(/** @type {any} */ event) => setText(event.target.value)} /></div>`}
    ${first.data?.hasMore && html`<p class="muted">${t('files.moreBuckets')}</p>`}
    ${data?.length === 0 && html`<${Empty} icon="bucket" title=${t('files.noBuckets')} />`}
    ${shown && shown.length > 0 && html`<${Rows} label=${t('files.buckets')} items=${shown} id=${(/** @type {any} */ bucket) => bucket.name}
      head=${html`<th class="wide">${t('files.name')}</th><th class="date">${t('files.created')}</th>`}
      row=${(/** @type {any} */ bucket) => html`<td class="wide"><a class="name" href=${addressOf(bucket.name)}><${Icon} name="bucket" /><span>${labelOf(bucket.name)}</span></a></td>
        <td class="date"><${ShortTime} date=${bucket.created} /></td>`} />`}`;
}
