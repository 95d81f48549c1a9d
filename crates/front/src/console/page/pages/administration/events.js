/** Targets of event notifications. */
import { html } from '../../vendor/preact.js';
import { count, dateTime } from '../../format.js';
import { confirm, Copyable, Dialog, Empty, Field, Form, Menu, notify, openDialog, Page, useLoad } from '../../ui.js';
import { admin, each, Facts, insist, Refusal, useChange, useRefresh, words } from './api.js';

/** Adds a target, or changes the URL of one. @param {() => void} reload @param {string} [id] */
const edit = (reload, id) =>
  openDialog(close => html`<${Dialog} title=${id ?? words('addTarget')} onClose=${close}>
    <${Form} submit=${words('save')} onCancel=${close} onSubmit=${async (/** @type {any} */ values) => {
      await insist(query => admin('PUT', `event-targets/${encodeURIComponent(id ?? values.id)}`, { url: values.url }, { query }));
      close();
      reload();
    }}>
      ${!id && html`<${Field} label=${words('name')} name="id" required pattern="[A-Za-z0-9_\\-]+" hint=${words('targetNameHint')} />`}
      <${Field} label=${words('address')} name="url" required placeholder="https://example.com/hook" hint=${words('targetHint')} />
    <//>
  <//>`);

/** @param {{ target: any, reload: () => void, run: (change: () => Promise<any>) => void }} properties */
function Target({ target, reload, run }) {
  const path = `event-targets/${encodeURIComponent(target.id)}`;
  const test = () => run(async () => {
    await admin('POST', `${path}/test`);
    notify(words('testSent'));
  });
  const remove = async () => {
    const question = { title: words('removeTarget', { name: target.id }), text: words('removeEventTargetText'), submit: words('remove'), isDangerous: true };
    if (await confirm(question)) run(() => insist(query => admin('DELETE', path, undefined, { query })));
  };
  /** Sends a request for each page of the refused events. @param {string} method @param {string} end */
  const forRefused = (method, end) => run(async () => {
    let after = null;
    do after = (await admin(method, `${path}/${end}`, undefined, { query: after ? { after } : {} })).next;
    while (after);
  });
  const drop = async () => {
    const question = { title: words('dropRefused'), text: words('dropRefusedText'), submit: words('dropRefused'), isDangerous: true };
    if (await confirm(question)) forRefused('DELETE', 'refused');
  };
  return html`<li class="entry">
    <div class="grow">
      <b>${target.id}</b> <span class="muted">${target.hosts.join(', ')}</span>
      ${target.last_error && html`<p class="problem">${target.last_error}</p>`}
      <${Facts} lines=${[
        [words('waiting'), target.waiting >= 10000 ? words('orMore', { number: target.waiting }) : count(target.waiting)],
        [words('refusedEvents'), target.refused > 0 ? count(target.refused) : null],
        [words('oldest'), target.oldest && dateTime(target.oldest)],
        [words('delivered'), count(target.delivered)],
        [words('setBy'), target.setting],
      ]} />
      <${Copyable} label=${words('arnOf', { name: target.id })} text=${target.arn} />
    </div>
    ${target.refused > 0 && html`<button onClick=${() => forRefused('POST', 'refused/retry')}>${words('retryRefused')}</button>
      <button onClick=${drop}>${words('dropRefused')}</button>`}
    <button aria-label=${words('testOf', { name: target.id })} onClick=${test}>${words('test')}</button>
    ${!target.setting && html`<${Menu} label=${words('moreFor', { name: target.id })} items=${() => [
      { title: words('changeAddress'), run: () => edit(reload, target.id) },
      { title: words('remove'), isDangerous: true, run: remove },
    ]} />`}
  </li>`;
}

export default function Events() {
  const { data, error, reload } = useLoad(signal => admin('GET', 'event-targets', undefined, { signal }), []);
  const change = useChange(reload);
  useRefresh(reload);
  return html`<${Page} title=${words('events')}><button class="primary" onClick=${() => edit(reload)}>${words('addTarget')}</button><//>
    <p class="muted">${words('eventsHint')}</p>
    <${Refusal} error=${error ?? change.error} />
    ${data?.targets.length === 0 && html`<${Empty} icon="bell" title=${words('noEventTargets')} />`}
    ${data?.targets.length > 0 && html`<ul class="list">${each(data.targets, target => html`<${Target} key=${target.arn} target=${target} reload=${reload} run=${change.run} />`)}</ul>`}`;
}
