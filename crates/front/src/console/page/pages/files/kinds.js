/** Kinds of files, by the endings of their names. */
import { html } from '../../vendor/preact.js';
import { Icon } from '../../icons.js';

/** Each kind has an icon of its name, and a colour. */
export const KINDS = {
  image: 'avif bmp cr2 dng gif heic heif ico jpeg jpg nef png psd svg tif tiff webp',
  video: '3gp avi flv m4v mkv mov mp4 mpeg mpg ogv rmvb webm wmv',
  audio: 'aac ape flac m4a mp3 oga ogg opus wav wma',
  pdf: 'pdf',
  word: 'doc docx odt pages rtf wps',
  sheet: 'csv et numbers ods tsv xls xlsx',
  slides: 'dps key odp ppt pptx',
  text: 'epub log md txt',
  archive: '7z bz2 gz iso rar tar tgz xz zip zst',
  code: 'c cpp css go h htm html java js json py rs sh sql toml ts xml yaml yml',
};

const BY_ENDING = new Map(Object.entries(KINDS).flatMap(([kind, endings]) => endings.split(' ').map(ending => [ending, kind])));

/** @param {string} name */
const kindOf = name => BY_ENDING.get(name.match(/\.([^.]+)$/)?.[1].toLowerCase() ?? '') ?? 'file';

/** Whether a file is meant to be plain text. @param {string} name */
export const isText = name => /\.(csv|log|markdown|md|tsv|txt)$/i.test(name) || kindOf(name) === 'code';

/** @param {{ name: string, isFolder?: boolean }} properties */
export function FileIcon({ name, isFolder }) {
  const kind = isFolder ? 'folder' : kindOf(name);
  return html`<${Icon} name=${kind} class="kind" />`;
}
