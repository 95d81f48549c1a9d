/** Icons: lines on a square of 24 units. */
import { html } from './vendor/preact.js';

const LINES = {
  archive: 'M4 4h16v4H4z M5 8v12h14V8 M10 12h4',
  audio: 'M9 18V6l10-2v12 M9 18a2.5 2 0 1 1-5 0a2.5 2 0 1 1 5 0 M19 16a2.5 2 0 1 1-5 0a2.5 2 0 1 1 5 0',
  bell: 'M6 17v-6a6 6 0 0 1 12 0v6l1.5 1.500h-15z M10 21.500h4',
  bucket: 'M20 6c0 1.7-3.6 3-8 3S4 7.7 4 6s3.6-3 8-3 8 1.3 8 3z M4 6l2 13c.3 1.1 2.9 2 6 2s5.7-.9 6-2l2-13',
  chart: 'M4 4v16h16 M8.5 16v-4 M13 16V8 M17.5 16v-6',
  check: 'M5 12.500l4.5 4.500L19 7.5',
  close: 'M6 6l12 12 M18 6L6 18',
  code: 'M6 3h8l5 5v13H6z M14 3v5h5 M11 12l-2 2.500 2 2.500 M14 12l2 2.500-2 2.500',
  copy: 'M9 9h11v11H9z M5.5 15H4V4h11v1.5',
  disk: 'M4 5h16v6H4z M4 13h16v6H4z M7.5 8h.01 M7.5 16h.01',
  down: 'M12 5v14 M6 13l6 6 6-6',
  download: 'M12 4v12 M7 11l5 5 5-5 M4 17v3h16v-3',
  edit: 'M4 20l1-4L16 5l3 3L8 19z',
  exit: 'M14 8V4H4v16h10v-4 M9 12h12 M17 8l4 4-4 4',
  file: 'M6 3h8l5 5v13H6z M14 3v5h5',
  folder: 'M3 7a2 2 0 0 1 2-2h4l2 2.500h8a2 2 0 0 1 2 2V17a2 2 0 0 1-2 2H5a2 2 0 0 1-2-2z',
  globe: 'M21 12a9 9 0 1 1-18 0a9 9 0 1 1 18 0 M3 12h18 M12 3c5 5.5 5 12.5 0 18 M12 3c-5 5.5-5 12.5 0 18',
  history: 'M21 12a9 9 0 1 1-18 0a9 9 0 1 1 18 0 M12 7v5l3.5 2',
  image: 'M4 5h16v14H4z M4 16l5-5 4 4 3-3 4 4 M15.5 9h.01',
  info: 'M21 12a9 9 0 1 1-18 0a9 9 0 1 1 18 0 M12 11v6 M12 7.500h.01',
  key: 'M11 15a4 4 0 1 1-8 0a4 4 0 1 1 8 0 M10 12L20 4 M16 7l3 3',
  link: 'M10 14a4 4 0 0 0 6 .4l3-3a4 4 0 0 0-5.7-5.700L12 7 M14 10a4 4 0 0 0-6-.4l-3 3a4 4 0 0 0 5.7 5.700L12 17',
  lock: 'M5 11h14v10H5z M8 11V7a4 4 0 0 1 8 0v4',
  menu: 'M4 6h16 M4 12h16 M4 18h16',
  more: 'M12 5.500h.01 M12 12h.01 M12 18.500h.01',
  moon: 'M20 14.5A8.5 8.5 0 0 1 9.5 4a8.5 8.5 0 1 0 10.5 10.5z',
  move: 'M3 12h13 M11 7l5 5-5 5 M20 5v14',
  next: 'M9 5l7 7-7 7',
  pause: 'M9 5v14 M15 5v14',
  pdf: 'M6 3h8l5 5v13H6z M14 3v5h5 M10.500 18v-7h2.500a2 2 0 0 1 0 4h-2.500',
  people: 'M12 8a3.5 3.5 0 1 1-7 0a3.5 3.5 0 1 1 7 0 M2.5 20c0-3.5 2.6-6 6-6s6 2.5 6 6 M15 4.800a3.5 3.5 0 0 1 0 6.4 M17 14.300c2.7.6 4.5 2.8 4.5 5.7',
  play: 'M8 5v14l11-7z',
  plus: 'M12 5v14 M5 12h14',
  restore: 'M4 4.500V10h5.5 M4.5 10a8 8 0 1 1-.4 4',
  search: 'M17 10.500a6.5 6.5 0 1 1-13 0a6.5 6.5 0 1 1 13 0 M15.5 15.500L21 21',
  settings: 'M4 7h8 M16 7h4 M4 17h4 M12 17h8 M16 7a2 2 0 1 1-4 0a2 2 0 1 1 4 0 M12 17a2 2 0 1 1-4 0a2 2 0 1 1 4 0',
  sheet: 'M4 4h16v16H4z M4 9.500h16 M4 14.700h16 M10 4v16',
  slides: 'M3 4h18v12H3z M12 16v4 M8 20h8 M8 12.500v-2 M12 12.500v-5 M16 12.500v-3',
  sync: 'M4 12a8 8 0 0 1 14-5l2 2 M20 4v5h-5 M20 12a8 8 0 0 1-14 5l-2-2 M4 20v-5h5',
  sun: 'M16 12a4 4 0 1 1-8 0a4 4 0 1 1 8 0 M12 3v1.5 M12 19.5V21 M3 12h1.5 M19.5 12H21 M5.6 5.6l1 1 M17.4 17.4l1 1 M18.4 5.6l-1 1 M6.6 17.4l-1 1',
  text: 'M6 3h8l5 5v13H6z M14 3v5h5 M9 12.500h7 M9 16.500h7',
  trash: 'M4 7h16 M9 7V4h6v3 M6 7l1 13h10l1-13 M10 11v5 M14 11v5',
  up: 'M12 19V5 M6 11l6-6 6 6',
  upload: 'M12 16V4 M7 9l5-5 5 5 M4 17v3h16v-3',
  user: 'M16 8a4 4 0 1 1-8 0a4 4 0 1 1 8 0 M4 21c0-4 3.5-6.5 8-6.500s8 2.5 8 6.5',
  video: 'M4 6h16v12H4z M10 9.500v5l4.5-2.500z',
  word: 'M6 3h8l5 5v13H6z M14 3v5h5 M9 11.500l1.500 6 2-4.500 2 4.500 1.500-6',
};

/** @typedef {keyof typeof LINES} IconName */

/** An icon beside a text, or alone in a button that has an `aria-label`. @param {{ name: IconName, class?: string }} properties */
export const Icon = ({ name, class: className = '' }) =>
  html`<svg class=${`icon icon-${name} ${className}`} viewBox="0 0 24 24" aria-hidden="true"><path d=${LINES[name]} /></svg>`;
