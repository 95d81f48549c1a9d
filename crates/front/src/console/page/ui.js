/**
 * Parts that all pages use:
 *
 *     Page        title of a page, with its buttons at the end of the line
 *     Problem     an error in words that say what to do; `describe(error)` returns only the text
 *     Trouble     the same about files, never in the words of the server; `explain(error)` returns only the text
 *     Empty       replaces a list that has no entries
 *     Table       rows and columns, which become cards on a phone
 *     Icon        see `icons.js`
 *     Menu        a button that opens a list of actions. `openMenu` opens one at the pointer
 *     Dialog      a dialog. `openDialog` and `confirm` open one from any code
 *     Form        with Field, Area, Choice and Check
 *     Copyable    a text that people copy, such as a key or a link
 *     Progress    a bar with its label
 *     Time        a date, with UTC on hover. ShortTime is for rows
 *     notify      shows a short message for some seconds
 *     useLoad     loads data for a component
 *     Lazy        a component whose code is loaded when it is first shown
 *
 * Classes of `style.css` for the rest: `card`, `list`, `badge`, `row` (things side by side), `muted`, `button` (a link like a button).
 */
import { html, useCallback, useEffect, useId, useLayoutEffect, useRef, useState } from './vendor/preact.js';
import { dateTime, shortDate } from './format.js';
import { Icon } from './icons.js';
import { isOrdinary } from './places.js';
import { settings } from './settings.js';
import { hasText, t } from './text.js';

export { Icon };

/**
 * Loads data for a component, again when `inputs` change.
 * @template T
 * @param {(signal: AbortSignal) => Promise<T>} load
 * @param {any[]} inputs
 * @returns {{ data: T | undefined, error: any, isLoading: boolean, reload: () => void }}
 */
export function useLoad(load, inputs) {
  const [state, setState] = useState({ data: /** @type {T | undefined} */ (undefined), error: undefined, isLoading: true });
  const [round, setRound] = useState(0);
  useEffect(() => {
    const abort = new AbortController();
    setState(old => ({ ...old, error: undefined, isLoading: true }));
    load(abort.signal).then(
      data => abort.signal.aborted || setState({ data, error: undefined, isLoading: false }),
      error => abort.signal.aborted || setState({ data: undefined, error, isLoading: false }),
    );
    return () => abort.abort();
  }, [...inputs, round]);
  return { ...state, reload: useCallback(() => setRound(round => round + 1), []) };
}

/** Whether the reader has a finger and no mouse, and so cannot drop files. */
export const isTouch = () => matchMedia('(pointer: coarse)').matches;

/** The page's own words for an error that means the same everywhere. @param {any} error */
function wordsFor(error) {
  // Other refusals say why, such as a wrong password.
  if (error?.code === 'AccessDenied' && /^Access Denied\.?$/.test(error.message)) return t('fileErrors.AccessDenied');
  if (error?.code === 'AccessDenied' && isOrdinary() && /\barn:/.test(error.message)) return t('fileErrors.AccessDenied');
  if ([error?.reason, error?.code].includes('TrashFull')) return t('trash.full');
  // The answer had no document: it is that of a HEAD request or of a proxy.
  if (/^\d+$/.test(error?.code)) return t(hasText(`errors.status${error.code}`) ? `errors.status${error.code}` : 'errors.other');
  return [`common.error${error?.code}`, `errors.${error?.code}`].filter(hasText).map(name => t(name))[0];
}

/** Returns what an error means for the reader: the server's message, unless the page has words for it. @param {any} error @returns {string} */
export const describe = error => wordsFor(error) ?? (error?.message || String(error));

/** Returns what an error about files means, in the reader's language. @param {any} error @returns {string} */
export function explain(error) {
  if (typeof error?.code !== 'string') return describe(error);
  return hasText(`fileErrors.${error.code}`) ? t(`fileErrors.${error.code}`) : (wordsFor(error) ?? t('errors.other'));
}

/**
 * Lets a form about files show its errors in the reader's language.
 * @param {(values: Record<string, any>) => Promise<any>} submit
 * @param {Record<string, string>} [texts] names of the texts for codes that mean something special in this form
 * @returns {typeof submit}
 */
export const explained = (submit, texts = {}) => values =>
  submit(values).catch(error => {
    throw new Error(error.code in texts ? t(texts[error.code]) : explain(error));
  });

/** An error, in words that say what to do. @param {{ error: any }} properties */
export const Problem = ({ error }) => error && html`<p class="problem" role="alert">${describe(error)}</p>`;

/** Shows the default export of a module, with the other properties. @param {Record<string, any> & { load: () => Promise<{ default: any }> }} properties */
export function Lazy({ load, ...properties }) {
  const { data, error } = useLoad(load, []);
  return data ? html`<${data.default} ...${properties} />` : html`<${Problem} error=${error && { code: 'Network' }} />`;
}

/** An error about files. @param {{ error: any }} properties */
export const Trouble = ({ error }) => error && html`<p class="problem" role="alert">${explain(error)}</p>`;

/**
 * Title of a page. The children are buttons. `path` has texts and addresses of the pages above.
 * @param {{ title: string, path?: [string, string][], children?: any }} properties
 */
export function Page({ title, path, children }) {
  useEffect(() => {
    document.title = `${title} · ${settings.name}`;
  }, [title]);
  return html`<header class="page">
    <div class="path">
      ${path && html`<nav aria-label=${t('common.path')}>${path.map(([text, address]) => html`<a href=${address}>${text}</a><${Icon} name="next" />`)}</nav>`}
      <h1>${title}</h1>
    </div>
    <div class="row">${children}</div>
  </header>`;
}

/** @param {{ icon?: import('./icons.js').IconName, title: string, children?: any }} properties */
export const Empty = ({ icon = 'folder', title, children }) =>
  html`<div class="empty"><${Icon} name=${icon} /><p>${title}</p>${children}</div>`;

/**
 * A table. Cells are texts or elements.
 * @param {{ label: string, columns: { title: string, cell: (row: any) => any, isNumber?: boolean }[], rows: any[], id?: (row: any) => string }} properties
 */
export function Table({ label, columns, rows, id }) {
  // The roles repeat what the elements are: browsers forget it when a table is laid out as cards.
  return html`<table class="table" role="table" aria-label=${label}>
    <thead role="rowgroup"><tr role="row">
      ${columns.map(column => html`<th role="columnheader" scope="col" class=${column.isNumber && 'number'}>${column.title}</th>`)}
    </tr></thead>
    <tbody role="rowgroup">
      ${rows.map((row, index) => html`<tr role="row" key=${id ? id(row) : index}>
        ${columns.map(column => html`<td role="cell" data-title=${column.title} class=${column.isNumber && 'number'}>${column.cell(row)}</td>`)}
      </tr>`)}
    </tbody>
  </table>`;
}

/**
 * @typedef {object} MenuItem
 * @property {string} title
 * @property {import('./icons.js').IconName} [icon]
 * @property {() => any} [run] what a click does, unless the item is a link
 * @property {string} [href]
 * @property {boolean} [isDangerous]
 */

/**
 * A button that opens a list of actions. `items` is a function, because most menus are never opened.
 * @param {{ label: string, items: () => MenuItem[], icon?: import('./icons.js').IconName, class?: string, children?: any }} properties
 */
export function Menu({ label, items, icon = 'more', class: className = 'plain', children }) {
  const [isOpen, setOpen] = useState(false);
  const id = useId();
  const button = useRef(/** @type {HTMLElement | null} */ (null));
  const list = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => {
    if (!isOpen || !list.current || !button.current) return;
    placeBeside(list.current, button.current);
    /** @type {HTMLElement | null} */ (list.current.firstElementChild)?.focus();
  }, [isOpen]);
  return html`<button type="button" ref=${button} class=${className} ...${children ? {} : { 'aria-label': label, title: label }}
      aria-haspopup="menu" aria-expanded=${isOpen} popovertarget=${id}>${children ?? html`<${Icon} name=${icon} />`}</button>
    <div popover id=${id} ref=${list} class="menu" ...${isOpen ? { role: 'menu', 'aria-label': label } : {}} onKeyDown=${moveInMenu}
      onToggle=${(/** @type {any} */ event) => setOpen(event.newState === 'open')}>
      ${isOpen && menuEntries(items(), () => list.current?.hidePopover())}
    </div>`;
}

/** @param {MenuItem[]} items @param {() => void} close */
function menuEntries(items, close) {
  /** @param {MenuItem} item */
  const choose = item => {
    close();
    item.run?.();
  };
  return items.map(item => html`<${item.href ? 'a' : 'button'} role="menuitem" href=${item.href} class=${item.isDangerous && 'dangerous'}
    onClick=${() => choose(item)}>${item.icon && html`<${Icon} name=${item.icon} />`}${item.title}<//>`);
}

/** @param {KeyboardEvent} event */
function moveInMenu(event) {
  const entries = /** @type {HTMLElement[]} */ (Array.from(/** @type {HTMLElement} */ (event.currentTarget).children));
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (!step) return;
  event.preventDefault();
  event.stopPropagation(); // A list around the menu has its own use for these keys.
  const index = entries.indexOf(/** @type {HTMLElement} */ (document.activeElement));
  entries.at((index + step) % entries.length)?.focus();
}

/** Opens a list of actions where somebody has asked for the context menu. @param {MouseEvent} event @param {string} label @param {MenuItem[]} items */
export function openMenu(event, label, items) {
  event.preventDefault();
  void openDialog(close => html`<${PointerMenu} x=${event.clientX} y=${event.clientY} ...${{ label, items, close }} />`);
}

/**
 * It closes itself: the browser would close it as soon as the button of the mouse is released.
 * @param {{ x: number, y: number, label: string, items: MenuItem[], close: () => void }} properties
 */
function PointerMenu({ x, y, label, items, close }) {
  const list = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => {
    const [menu, opener] = /** @type {HTMLElement[]} */ ([list.current, document.activeElement]);
    menu.showPopover();
    menu.style.left = `${Math.max(Math.min(x, innerWidth - menu.offsetWidth - 8), 8)}px`;
    menu.style.top = `${Math.max(Math.min(y, innerHeight - menu.offsetHeight - 8), 8)}px`;
    /** @type {HTMLElement | null} */ (menu.firstElementChild)?.focus();
    /** @param {any} event */
    const leave = event => (event.type === 'keydown' ? ['Escape', 'Tab'].includes(event.key) : !event.composedPath().includes(menu)) && close();
    const events = ['pointerdown', 'wheel', 'keydown', 'hashchange'];
    events.forEach(name => addEventListener(name, leave));
    return () => {
      events.forEach(name => removeEventListener(name, leave));
      opener?.focus({ preventScroll: true });
    };
  }, []);
  return html`<div popover="manual" ref=${list} class="menu" role="menu" aria-label=${label} onKeyDown=${moveInMenu}>${menuEntries(items, close)}</div>`;
}

/** Puts a list below its button, or above if there is no room. @param {HTMLElement} list @param {HTMLElement} button */
function placeBeside(list, button) {
  const [place, size] = [button.getBoundingClientRect(), list.getBoundingClientRect()];
  const below = place.bottom + 4;
  const isRightToLeft = getComputedStyle(list).direction === 'rtl';
  const left = isRightToLeft ? place.left : place.right - size.width;
  list.style.top = `${below + size.height > innerHeight ? Math.max(place.top - size.height - 4, 8) : below}px`;
  list.style.left = `${Math.min(Math.max(left, 8), innerWidth - size.width - 8)}px`;
}

/**
 * A dialog. The browser keeps the focus inside, and gives it back afterwards.
 * @param {{ title: string, onClose: () => void, class?: string, children?: any }} properties
 */
export function Dialog({ title, onClose, class: className, children }) {
  const element = useRef(/** @type {HTMLDialogElement | null} */ (null));
  // Before the page is painted, so that no key that is pressed at once goes to the page below.
  useLayoutEffect(() => {
    const opener = /** @type {HTMLElement | null} */ (document.activeElement);
    element.current?.showModal();
    return () => opener?.focus();
  }, []);
  return html`<dialog ref=${element} class=${className} onClose=${onClose} aria-label=${title}>
    <header><h2>${title}</h2><button type="button" class="plain" aria-label=${t('common.close')} onClick=${onClose}><${Icon} name="close" /></button></header>
    ${children}
  </dialog>`;
}

/** Dialogs and messages that are open, outside of any page. @type {{ id: number, isDialog: boolean, content: any }[]} */
let floating = [];
let lastId = 0;
let renderFloating = () => {};

/** @param {boolean} isDialog @param {any} content */
function float(isDialog, content) {
  const id = ++lastId;
  floating = [...floating, { id, isDialog, content }];
  renderFloating();
  return () => {
    floating = floating.filter(entry => entry.id !== id);
    renderFloating();
  };
}

/** Closes all dialogs and messages. They are about the files of one person. */
export function clearFloating() {
  floating = [];
  renderFloating();
}

/** Place of open dialogs and messages. The frame of the page has it once. */
export function Floating() {
  const [, setRound] = useState(0);
  renderFloating = () => setRound(round => round + 1);
  return html`${floating.filter(entry => entry.isDialog).map(({ id, content }) => html`<${Keyed} key=${id} content=${content} />`)}
    <div class="messages" role="status">
      ${floating.filter(entry => !entry.isDialog).map(({ id, content }) => html`<p key=${id}>${content}</p>`)}
    </div>`;
}

/** @param {{ content: any }} properties */
const Keyed = ({ content }) => content;

/**
 * Opens a dialog from any code. `render` gets a function that closes it, and returns a `Dialog`. The result is the value that the dialog
 * was closed with.
 * @template T
 * @param {(close: (value?: T) => void) => any} render
 * @returns {Promise<T | undefined>}
 */
export function openDialog(render) {
  return new Promise(resolve => {
    const remove = float(true, render(value => {
      remove();
      // An event is no value: `onClose=${close}` is common.
      resolve(value instanceof Event ? undefined : value);
    }));
  });
}

/**
 * Asks for a confirmation.
 * @param {{ title: string, text?: any, submit: string, isDangerous?: boolean }} question
 * @returns {Promise<boolean>}
 */
export const confirm = async ({ title, text, submit, isDangerous }) =>
  (await openDialog(close => html`<${Dialog} title=${title} onClose=${close}>
    <${Form} submit=${submit} isDangerous=${isDangerous} onCancel=${close} onSubmit=${async () => close(true)}><div>${text}</div><//>
  <//>`)) === true;

/** Shows a short message for some seconds; longer if it offers an action. @param {string} text @param {{ title: string, run: () => any }} [action] */
export function notify(text, action) {
  const choose = () => {
    remove();
    action?.run();
  };
  const remove = float(false, action ? html`${text}<button onClick=${choose}>${action.title}</button>` : text);
  setTimeout(remove, action ? 15_000 : 5000);
}

/**
 * A form that shows its own error and cannot be sent twice. `onSubmit` gets the values of its fields.
 * @param {{ submit: string, onSubmit: (values: Record<string, any>) => Promise<any>, onCancel?: () => void, isDangerous?: boolean,
 *   isDisabled?: boolean, children?: any }} properties
 */
export function Form({ submit, onSubmit, onCancel, isDangerous, isDisabled, children }) {
  const [state, setState] = useState({ isBusy: false, error: null });
  /** @param {SubmitEvent} event */
  const send = async event => {
    event.preventDefault();
    setState({ isBusy: true, error: null });
    const values = Object.fromEntries(new FormData(/** @type {HTMLFormElement} */ (event.target)));
    const error = await onSubmit(values).then(() => null, error => error);
    setState({ isBusy: false, error });
  };
  return html`<form onSubmit=${send}>
    ${children}
    <${Problem} error=${state.error} />
    <footer>
      ${onCancel && html`<button type="button" onClick=${() => onCancel()}>${t('common.cancel')}</button>`}
      <button class=${isDangerous ? 'danger' : 'primary'} disabled=${state.isBusy || isDisabled}>${submit}</button>
    </footer>
  </form>`;
}

/** @typedef {Record<string, any> & { label: string, hint?: string }} FieldProperties */

/**
 * An input with its label and a hint. Other properties are those of the input. Without `onInput`, `value` is only the first value: the
 * form may be shown again while somebody types, and must keep the text.
 * @param {string} element @param {FieldProperties} properties
 */
function useField(element, { label, hint, children, value, ...input }) {
  const id = useId();
  if (value !== undefined) input[input.onInput || input.onChange ? 'value' : 'defaultValue'] = value;
  return {
    label: html`<label for=${id}>${label}</label>`,
    input: html`<${element} id=${id} aria-describedby=${hint ? `${id}-hint` : null} ...${input}>${children}<//>`,
    hint: hint && html`<small id=${`${id}-hint`}>${hint}</small>`,
  };
}

/** @param {FieldProperties} properties */
export function Field(properties) {
  const { label, input, hint } = useField('input', properties);
  return html`<div class="field">${label}${input}${hint}</div>`;
}

/** A text of several lines. @param {FieldProperties} properties */
export function Area(properties) {
  const { label, input, hint } = useField('textarea', properties);
  return html`<div class="field">${label}${input}${hint}</div>`;
}

/** One of several options, given as pairs of value and text. @param {FieldProperties & { options: [string, string][] }} properties */
export function Choice({ options, value, ...properties }) {
  const children = options.map(([option, text]) => html`<option value=${option} selected=${option === value}>${text}</option>`);
  const { label, input, hint } = useField('select', { ...properties, children });
  return html`<div class="field">${label}${input}${hint}</div>`;
}

/** A box to tick. @param {FieldProperties} properties */
export function Check(properties) {
  const { label, input, hint } = useField('input', { type: 'checkbox', ...properties });
  return html`<div class="check">${input}<div>${label}${hint}</div></div>`;
}

/**
 * A text that people copy. It can always be selected. The button copies `whole`, if there is more to send than the text.
 * @param {{ label: string, text: string, whole?: string }} properties
 */
export function Copyable({ label, text, whole = text }) {
  const input = useRef(/** @type {HTMLInputElement | null} */ (null));
  /** @param {ClipboardEvent} event */
  const fill = event => {
    event.clipboardData?.setData('text/plain', whole);
    event.preventDefault();
  };
  const copy = async () => {
    input.current?.select();
    // Browsers have no clipboard API on plain HTTP.
    if (navigator.clipboard) await navigator.clipboard.writeText(whole);
    else {
      document.addEventListener('copy', fill);
      document.execCommand('copy');
      document.removeEventListener('copy', fill);
    }
    notify(t('common.copied'));
  };
  return html`<div class="copyable">
    <input ref=${input} aria-label=${label} value=${text} readonly onFocus=${() => input.current?.select()} />
    <button type="button" onClick=${copy}><${Icon} name="copy" />${t('common.copy')}</button>
  </div>`;
}

/** @param {{ label: string, value: number, max: number }} properties */
export const Progress = ({ label, value, max }) => html`<progress aria-label=${label} value=${value} max=${max || 1} />`;

/** A date in the reader's time, with UTC on hover. @param {{ date: string | Date }} properties */
export const Time = ({ date }) => {
  const iso = new Date(date).toISOString();
  return html`<time datetime=${iso} title=${iso.replace('T', ' ').replace(/\.\d+Z/, ' UTC')}>${dateTime(date)}</time>`;
};

/** A date in a row, with day and time on hover. @param {{ date: string | Date }} properties */
export const ShortTime = ({ date }) => html`<time datetime=${new Date(date).toISOString()} title=${dateTime(date)}>${shortDate(date)}</time>`;
