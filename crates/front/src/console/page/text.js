/**
 * Texts of the page in the language of the reader. Each language has two files in `texts/`: one for the pages that the public sees, and one
 * for all others. Further files come with the pages that need them. Only the reader's language is loaded, so each has all texts.
 */

/** @typedef {Record<string, Record<string, string | ((values: any) => string)>>} Texts */

/** Joins texts section by section. @param {Texts} first @param {Texts} second wins @returns {Texts} */
const merge = (first, second) => Object.fromEntries(Object.keys({ ...first, ...second }).map(name => [name, { ...first[name], ...second[name] }]));

/** Languages with a file in `texts/`, by their own names. */
export const LANGUAGES = { en: 'English', zh: '中文' };

const KEY = 'holdall-language';

/** @type {Texts} */
let texts = {};

/** Code of the language. */
export let language = 'en';

/** The language with the region that the browser has for it, such as `en-GB`. It decides about dates, numbers and the order of names. */
export let locale = 'en';

/** Chooses the language that the reader has set here, or else in the browser. */
export async function loadLanguage() {
  const wanted = [localStorage.getItem(KEY), ...navigator.languages].map(tag => tag?.split('-')[0] ?? '');
  language = wanted.find(tag => tag in LANGUAGES) ?? 'en';
  // Browsers also report tags that `Intl` refuses, such as `en-US@posix`.
  locale = navigator.languages.find(tag => new RegExp(`^${language}(-[a-z]{4})?(-[a-z]{2}|-\\d{3})?$`, 'i').test(tag)) ?? language;
  const [own, ofPublic] = await Promise.all([import(`./texts/${language}.js`), import(`./texts/public-${language}.js`)]);
  texts = merge(own.default, ofPublic.default);
  document.documentElement.lang = language;
  document.documentElement.dir = ['ar', 'fa', 'he', 'ur'].includes(language) ? 'rtl' : 'ltr';
}

/** Adds the texts of `texts/NAME-LANGUAGE.js`. @param {string} name */
export async function loadTexts(name) {
  const added = await import(`./texts/${name}-${language}.js`);
  texts = merge(texts, added.default);
}

/** @param {string} code */
export function setLanguage(code) {
  localStorage.setItem(KEY, code);
  location.reload();
}

/**
 * Returns a text, such as `t('files.upload')`. `values` are for texts that are functions.
 * @param {string} name section and name
 * @param {Record<string, any>} [values]
 * @returns {string}
 */
export function t(name, values = {}) {
  const [section, key] = name.split('.');
  const text = texts[section]?.[key] ?? name;
  return typeof text === 'function' ? text(values) : text;
}

/** Whether there is a text with this name. @param {string} name */
export const hasText = name => t(name) !== name;
