/** The trash: buckets that have one, deleted buckets, and the files in the trash of one bucket. */
import { html, useEffect, useState } from '../../vendor/preact.js';
import { count, dateTime, duration, size } from '../../format.js';
import { isOrdinary, teamsNamed, useTeamNames } from '../../places.js';
import { confirm, Dialog, Empty, Field, Form, notify, openDialog, Page, Table, Time, useLoad } from '../../ui.js';
import { admin, each, Refusal, useChange, useRefresh, words } from './api.js';

/**
 * Loads one page of a list, and has the buttons for the others.
 * @param {string} path @param {Record<string, string>} query
 */
function usePages(path, query) {
  const [pages, setPages] = useState(/** @type {string[]} */ ([]));
  const after = pages.at(-1);
  const page = useLoad(signal => admin('GET', path, undefined, { signal, query: after ? { ...query, after } : query }), [path, after]);
  const buttons = html`<p class="row">
    ${after && html`<button onClick=${() => setPages(pages.slice(0, -1))}>${words('previous')}</button>`}
    ${page.data?.next && html`<button onClick=${() => setPages([...pages, page.data.next])}>${words('next')}</button>`}
  </p>`;
  return { ...page, buttons };
}

/**
 * Asks for a time, and starts the restore of a deleted bucket. Its files were deleted before it, so the time must be earlier.
 * @param {any} trash @param {() => void} reload
 */
function restoreBucket(trash, reload) {
  const name = trash.bucket;
  return openDialog(close => html`<${Dialog} title=${words('restoreOf', { name })} onClose=${close}>
    <${Form} submit=${words('restore')} onCancel=${close} onSubmit=${async (/** @type {any} */ { time }) => {
      await admin('POST', `buckets/${name}/restores`, { to: new Date(time).toISOString() });
      close();
      reload();
    }}>
      <${Field} label=${words('restoreTime')} name="time" type="datetime-local" step="1" required hint=${words('restoreTimeHint', { time: dateTime(trash.deleted) })} />
    <//>
  <//>`);
}

/** @param {any} restore */
const describeRestore = restore => html`<li class="entry" key=${restore.id}>
  <div class="grow">
    <b>${restore.bucket}</b> <span class=${`badge ${restore.state === 'failed' || restore.damaged > 0 ? 'warning' : ''}`}>${words(`restore_${restore.state}`)}</span><br />
    <small><${Time} date=${restore.started} /> · ${words('restoredSoFar', { number: count(restore.counts.restored) })}</small>
    ${each([restore.error, restore.damaged > 0 && words('restoredDamaged', { number: count(restore.damaged) }), ...restore.failures.slice(0, 3)], text => text && html`<p class="problem">${text}</p>`)}
  </div>
</li>`;

function Buckets() {
  const labelOf = useTeamNames();
  const [prefix, setPrefix] = useState('');
  return html`<${Page} title=${words('trash')} />
    <${Field} label=${words('filter')} hint=${words('byBeginning')} type="search" onInput=${(/** @type {any} */ event) => setPrefix(event.target.value.trim().toLowerCase())} />
    <${BucketList} key=${prefix} prefix=${prefix} labelOf=${labelOf} />`;
}

/** Team folders that a search finds by name. Each takes a request. */
const TEAMS_MAX = 20;

/** Loads the trash of the team folders whose names begin with a text. The server searches only the names of buckets. @param {string} prefix */
function useTeamTrash(prefix) {
  const buckets = teamsNamed(prefix).filter(bucket => !bucket.startsWith(prefix)).slice(0, TEAMS_MAX);
  return useLoad(async signal => {
    const replies = await Promise.all(buckets.map(prefix => admin('GET', 'trash', undefined, { signal, query: { prefix } })));
    return replies.flatMap(reply => reply.buckets);
  }, [buckets.join()]);
}

/** @param {{ prefix: string, labelOf: (bucket: string) => string }} properties */
function BucketList({ prefix, labelOf }) {
  const { data, error, reload, buttons } = usePages('trash', prefix ? { prefix } : {});
  const teams = useTeamTrash(prefix);
  const rows = [...(teams.data ?? []), ...(data?.buckets ?? [])];
  // Who guesses this address means the own trash.
  useEffect(() => void (error?.code === 'AccessDenied' && isOrdinary() && location.replace('#/deleted')), [error]);
  const restores = useLoad(signal => admin('GET', 'restores', undefined, { signal }), []);
  useRefresh(restores.reload);
  /** @type {{ title: string, cell: (trash: any) => any, isNumber?: boolean }[]} */
  const columns = [
    { title: words('name'), cell: trash => html`<a href=${`#/trash/${trash.bucket}${trash.deleted ? '/deleted' : ''}`}>${labelOf(trash.bucket)}</a>` },
    { title: words('keptFor'), cell: trash => (trash.deleted ? html`${words('deletedAt')} <${Time} date=${trash.deleted} />` : duration(trash.keep_seconds ?? 0)) },
    { title: words('size'), cell: trash => size(trash.bytes), isNumber: true },
    { title: words('restore'), cell: trash => trash.deleted && html`<button aria-label=${words('restoreOf', { name: trash.bucket })}
      onClick=${() => restoreBucket(trash, () => [reload(), restores.reload()])}>${words('restore')}</button>` },
  ];
  const hasDeleted = rows.some(trash => trash.deleted);
  const recent = restores.data?.restores.slice(-5).reverse() ?? [];
  return html`<${Refusal} error=${error ?? teams.error ?? restores.error} />
    ${data && teams.data && rows.length === 0 && !data.next && html`<${Empty} icon="trash" title=${words(prefix ? 'noBuckets' : 'noTrash')}>${!prefix && html`<code>holdall bucket trash BUCKET --retention 7d</code>`}<//>`}
    ${rows.length > 0 && html`<${Table} label=${words('trash')} columns=${hasDeleted ? columns : columns.slice(0, -1)} rows=${rows} />`}
    ${buttons}
    ${recent.length > 0 && html`<h2>${words('restores')}</h2><ul class="list">${each(recent, describeRestore)}</ul>`}`;
}

/** Returns the name of the text that reports a restored entry. @param {any} entry */
const outcomeOf = entry => (entry.damaged ? 'entryDamaged' : entry.expiring ? 'entryExpiring' : 'restore_done');

/** @param {{ bucket: string, prefix: string, isDeleted: boolean }} properties */
function Entries({ bucket, prefix, isDeleted }) {
  const path = `buckets/${encodeURIComponent(bucket)}/trash`;
  const { data, error, reload, buttons } = usePages(`${path}/entries`, { prefix, deleted: String(isDeleted) });
  const change = useChange(reload);
  /** @param {any} entry */
  const restore = async ({ key, id, metadata_only }) => {
    if (!(await confirm({ title: words('restoreOf', { name: key }), text: words(metadata_only ? 'metadataOnly' : 'restoreEntryText'), submit: words('restore') }))) return;
    change.run(() => admin('POST', `${path}/restore`, { key, id }).then(entry => notify(words(outcomeOf(entry)))));
  };
  /** @type {{ title: string, cell: (entry: any) => any, isNumber?: boolean }[]} */
  const columns = [
    { title: words('name'), cell: entry => entry.key },
    { title: words('deletedAt'), cell: entry => html`<${Time} date=${entry.deleted} />` },
    { title: words('size'), cell: entry => (entry.metadata_only ? words('metadataOnly') : entry.delete_marker ? words('deleteMarker') : size(entry.bytes)), isNumber: true },
    { title: words('restore'), cell: entry => html`<button aria-label=${words('restoreOf', { name: entry.key })} onClick=${() => restore(entry)}>${words('restore')}</button>` },
  ];
  return html`<${Refusal} error=${error ?? change.error} />
    ${data?.entries.length === 0 && !data.next && html`<${Empty} icon="trash" title=${words('noEntries')} />`}
    ${data?.entries.length > 0 && html`<${Table} label=${words('trash')} columns=${isDeleted ? columns.slice(0, -1) : columns} rows=${data.entries} />`}
    ${buttons}`;
}

/** @param {{ bucket: string, isDeleted: boolean }} properties */
function BucketTrash({ bucket, isDeleted }) {
  const [prefix, setPrefix] = useState('');
  const labelOf = useTeamNames(bucket);
  return html`<${Page} title=${labelOf(bucket)} path=${[[words('trash'), '#/trash']]} />
    <${Field} label=${words('trashPrefix')} type="search" onInput=${(/** @type {any} */ event) => setPrefix(event.target.value)} />
    <${Entries} key=${prefix} bucket=${bucket} prefix=${prefix} isDeleted=${isDeleted} />`;
}

/** @param {{ path: string[] }} properties */
export default function Route({ path: [bucket, state] }) {
  return bucket ? html`<${BucketTrash} key=${`${bucket}/${state}`} bucket=${bucket} isDeleted=${state === 'deleted'} />` : html`<${Buckets} />`;
}
