/**
 * Texts of the page in the language of the reader. Each language has one file in `texts/`.
 */
import en from './texts/en.js';

/** Languages with a file in `texts/`, by their own names. */
export const LANGUAGES = { en: 'English', zh: '中文' };

const KEY = 'holdall-language';

/** @type {Record<string, Record<string, string | ((values: any) => string)>>} */
let texts = en;

/** Code of the language. */
export let language = 'en';

/** Chooses the language that the reader has set here, or else in the browser. */
export async function loadLanguage() {
  const wanted = [localStorage.getItem(KEY), ...navigator.languages].map(tag => tag?.split('-')[0] ?? '');
  language = wanted.find(tag => tag in LANGUAGES) ?? 'en';
  texts = language === 'en' ? en : (await import(`./texts/${language}.js`)).default;
  document.documentElement.lang = language;
  document.documentElement.dir = ['ar', 'fa', 'he', 'ur'].includes(language) ? 'rtl' : 'ltr';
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
  const text = texts[section]?.[key] ?? /** @type {any} */ (en)[section]?.[key] ?? name;
  return typeof text === 'function' ? text(values) : text;
}
