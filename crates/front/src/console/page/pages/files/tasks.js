/** Moving, copying, deleting and restoring are tasks of the server. It finishes them without the page, which only shows how far they are. */
import { html, useLayoutEffect, useState } from '../../vendor/preact.js';
import { call } from '../../client.js';
import { count } from '../../format.js';
import { filesChanged, pathText, titleOf } from '../../places.js';
import { t } from '../../text.js';
import { explain, notify, Progress } from '../../ui.js';
import { fileCall } from './calls.js';

/**
 * @typedef {object} Task
 * @property {string} id
 * @property {'move' | 'copy' | 'delete' | 'restore'} kind
 * @property {string} bucket
 * @property {string[]} keys the first ones
 * @property {string} started
 * @property {number} total
 * @property {number} done
 * @property {boolean} ended
 * @property {number} failed
 * @property {string[]} failures the first ones
 */

/** In milliseconds: between two questions about running tasks, and until a call that has not answered is shown. */
const [INTERVAL, PATIENCE] = [1000, 400];

/** Tasks that are running or have failed. @type {Task[]} */
let tasks = [];
/** Calls that have not answered yet. @type {Set<Pick<Task, 'kind' | 'bucket' | 'keys'>>} */
const starting = new Set();
/** Calls whose answer was lost. The server may have started their tasks. @type {typeof starting} */
const unanswered = new Set();
/** Those who wait for the end of a task, and learn whether it has done everything. @type {Map<string, (isDone: boolean) => void>} */
const waiting = new Map();
let timer = 0;
/** Renders the panel. There is none while nobody is signed in. @type {(() => void) | undefined} */
let render;

/**
 * Starts a task. `finished` tells at its end whether everything was done.
 * @param {Task['kind']} kind @param {{ bucket: string, keys: string[] } & Record<string, any>} body
 * @returns {Promise<{ started?: string, finished: Promise<boolean> }>}
 */
export async function startTask(kind, body) {
  const early = { kind, bucket: body.bucket, keys: body.keys };
  const show = setTimeout(() => {
    starting.add(early);
    render?.();
  }, PATIENCE);
  try {
    /** @type {Task} */
    const task = await fileCall(kind, body);
    if (!task.ended || task.failed > 0) tasks = [...tasks.filter(({ id }) => id !== task.id), task];
    filesChanged();
    if (task.ended) return { ...task, finished: Promise.resolve(task.failed === 0) };
    watch();
    return { ...task, finished: new Promise(resolve => waiting.set(task.id, resolve)) };
  } catch (/** @type {any} */ error) {
    if (!/^(Network|50[234])$/.test(error.code)) throw error;
    unanswered.add(early);
    watch();
    return { finished: Promise.resolve(false) };
  } finally {
    clearTimeout(show);
    starting.delete(early);
    render?.();
  }
}

/** Whether all of these tasks have done everything, once they have ended. @param {{ finished: Promise<boolean> }[]} started */
export const allDone = async started => (await Promise.all(started.map(task => task.finished))).every(Boolean);

function watch() {
  clearTimeout(timer);
  if (render && (unanswered.size > 0 || tasks.some(task => !task.ended))) timer = setTimeout(refresh, INTERVAL);
}

async function refresh() {
  const before = tasks;
  const reply = await call('GET', 'files/tasks').catch(() => null);
  // The reply does not know a task that has started meanwhile.
  if (reply && render && tasks === before) {
    tasks = reply.tasks;
    const ended = before.filter(old => !old.ended && !tasks.some(task => task.id === old.id && !task.ended));
    for (const { id } of ended) {
      waiting.get(id)?.(!tasks.some(task => task.id === id));
      waiting.delete(id);
    }
    if (ended.length + unanswered.size > 0) filesChanged();
    if (unanswered.size > 0) notify(t('tasks.answersAgain'));
    unanswered.clear();
    render();
  }
  watch();
}

/** @param {Task} task */
async function dismiss({ id }) {
  await call('DELETE', 'files/tasks', { id }).catch(error => error.status === 404 || notify(explain(error)));
  await refresh();
}

/** @param {Pick<Task, 'kind' | 'bucket' | 'keys'>} task */
const titleOfTask = ({ kind, bucket, keys }) => t(`tasks.${kind}`, { name: titleOf(bucket, keys[0] ?? ''), hasMore: keys.length > 1 });

/** The tasks of the person who is signed in, also those from before a reload. */
export function Panel() {
  const [, setRound] = useState(0);
  useLayoutEffect(() => {
    const own = (render = () => setRound(round => round + 1));
    void refresh();
    return () => {
      if (render === own) render = undefined;
      tasks = [];
      waiting.clear();
      unanswered.clear();
    };
  }, []);
  if (tasks.length + starting.size + unanswered.size === 0) return null;
  return html`<aside class="uploads card" aria-label=${t('tasks.title')}>
    ${[...starting].map(task => html`<section><strong role="status">${titleOfTask(task)}</strong><progress aria-label=${t('files.progress')} /></section>`)}
    ${[...unanswered].map(task => html`<section><strong>${titleOfTask(task)}</strong><p role="alert">${t('tasks.unanswered')}</p></section>`)}
    ${tasks.map(task => html`<section key=${task.id}><${task.ended ? Failed : Running} task=${task} /></section>`)}
  </aside>`;
}

/** @param {{ task: Task }} properties */
const Running = ({ task }) => html`<strong role="status">${titleOfTask(task)}</strong>
  <${Progress} label=${t('files.progress')} value=${task.done} max=${task.total} />
  <p>${t('uploads.files', { done: count(task.done), total: count(task.total) })}<br /><small>${t('tasks.continues')}</small></p>`;

/** @param {{ task: Task }} properties */
const Failed = ({ task }) => html`<p role="alert">${t(`tasks.failed_${task.kind}`, { number: task.failed })}</p>
  <ul class="failures" tabindex="0" aria-label=${t('files.failures')}>
    ${task.failures.map(key => html`<li>${pathText(task.bucket, key)}</li>`)}
    ${task.failed > task.failures.length && html`<li>${t('files.andMore', { number: task.failed - task.failures.length })}</li>`}
  </ul>
  <div class="row"><button onClick=${() => dismiss(task)}>${t('uploads.dismiss')}</button></div>`;
