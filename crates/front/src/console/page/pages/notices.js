/** New shares, and the files that visitors have sent. */
import { html } from '../vendor/preact.js';
import { call } from '../client.js';
import { useNotices } from '../navigation.js';
import { filesChanged, isFolderKey, titleOf } from '../places.js';
import { t } from '../text.js';
import { Empty, explain, Icon, notify, Page, Time, Trouble } from '../ui.js';
import { Avatar, fullName } from './files/author.js';
import { addressOf } from './files/listing.js';

/** @param {import('../navigation.js').Notice} notice */
function row({ kind, at, count, sender, bucket, key }) {
  const opensFolder = kind !== 'offer' && isFolderKey(key) && !(sender && count > 1);
  return html`<li>
    <${Avatar} person=${sender} icon=${kind === 'upload' ? 'upload' : 'people'} />
    <span class="grow">
      <a href=${opensFolder ? addressOf(bucket, key) : '#/shared'}>
        ${t(`notices.${kind}`, { sender: sender ? fullName(sender) : t('authors.former'), name: titleOf(bucket, key), others: count - 1 })}
      </a><br /><small><${Time} date=${at} /></small>
    </span>
  </li>`;
}

export default function Notices() {
  const { data, error } = useNotices('');
  const markRead = () => call('DELETE', 'files/notices', { until: Math.max(...(data ?? []).map(({ at }) => at)) }).then(filesChanged, error => notify(explain(error)));
  return html`<${Page} title=${t('notices.title')}>
      ${data && data.length > 0 && html`<button onClick=${markRead}><${Icon} name="check" />${t('notices.markRead')}</button>`}
    <//>
    <${Trouble} error=${error} />
    ${!data && !error && html`<p class="loading">${t('common.loading')}</p>`}
    ${data && (data.length > 0 ? html`<ul class="feed">${data.map(row)}</ul>` : html`<${Empty} icon="bell" title=${t('notices.none')} />`)}`;
}
