/** Light or dark: as the system has it, unless the reader has chosen. */

const KEY = 'holdall-theme';

/** Choices with their icons. @type {Record<string, import('./icons.js').IconName>} */
export const THEME_ICONS = { system: 'settings', light: 'sun', dark: 'moon' };

/** @returns {string} */
export const theme = () => localStorage.getItem(KEY) ?? 'system';

/** @param {string} name */
export function setTheme(name) {
  localStorage.setItem(KEY, name);
  apply();
}

/** All colours are `light-dark(…)`, which follows this property. */
function apply() {
  document.documentElement.style.colorScheme = theme() === 'system' ? '' : theme();
}

apply();
