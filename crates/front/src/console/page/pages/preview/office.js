/** A document of Word, Excel, PowerPoint or OpenDocument, as the PDF that the server makes of it. */
import { html } from '../../vendor/preact.js';
import { t } from '../../text.js';
import { Empty, Trouble, useLoad } from '../../ui.js';
import { fetchPicture } from '../files/thumbnail.js';
import { Content } from './content.js';

/** @param {{ bucket: string, file: import('./content.js').Entry }} properties */
export default function OfficeDocument({ bucket, file }) {
  const { data: blob, error } = useLoad(signal => fetchPicture(bucket, file, 'document', signal), []);
  if (error?.code === 'InvalidRequest') return html`<${Empty} icon="file" title=${t('preview.download')} />`;
  if (error) return html`<${Trouble} error=${error} />`;
  return blob ? html`<${Content} bucket=${bucket} file=${{ ...file, size: blob.size, blob }} kind="pdf" />` : html`<p class="loading">${t('common.loading')}</p>`;
}
