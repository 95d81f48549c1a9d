/** English for the pages of visitors and for refusals and previews. A text with values is a function. */
import { count as format } from '../format.js';

/** @param {number} number @param {string} one @param {string} several */
const many = (number, one, several) => `${format(number)} ${number === 1 ? one : several}`;

/** @type {Record<string, string>} */
const CHARACTERS = { uppercase: 'an uppercase letter', lowercase: 'a lowercase letter', number: 'a digit', symbol: 'a symbol, such as ! or #' };

/** @type {Record<string, Record<string, string | ((values: any) => string)>>} */
export default {
  signIn: {
    unencrypted: 'This connection is not encrypted. Others on the network can read what you type here.',
  },
  refusal: {
    wrongPassword: 'The name or the password is wrong.',
    wrongCode: 'The access code is wrong.',
    wrongKey: 'The access key or the secret key is wrong.',
    expiredPassword: 'Your password has expired. Ask an administrator for a new one.',
    different: 'The two passwords differ. Type them again.',
    takenName: 'This name is taken. Choose another one.',
    badName: 'A name can have up to 64 letters from a to z, digits, and these signs: _ + = , . @ -',
    needsInvitation: 'You need an invitation. Ask an administrator.',
    endedInvitation: 'The invitation was used or revoked, or its time is over. Ask for a new one.',
    missingInvitation: 'Open the link in your invitation again.',
    shortPassword: ({ detail }) => `The password is too short. Use at least ${detail} characters.`,
    longPassword: ({ detail }) => `The password is too long. Use at most ${detail} characters.`,
    passwordIsName: 'The password cannot be your name. Choose another one.',
    earlierPassword: 'You have used this password before. Choose a new one.',
    passwordLacks: ({ detail }) => `The password needs ${CHARACTERS[detail]}.`,
    weakPassword: 'The password is too simple. Use three of these: uppercase letters, lowercase letters, digits, symbols.',
    wait: ({ detail }) => `There were too many attempts. Try again in ${detail}.`,
    busy: 'There were too many attempts. Wait a moment, and try again.',
  },
  visit: {
    title: 'Shared with you',
    files: 'Files',
    from: ({ name }) => `Shared by ${name}`,
    askedBy: ({ name }) => `${name} asks you for files`,
    needsCode: 'This link has an access code. Ask the person who has sent you the link.',
    code: 'Access code',
    open: 'Open',
    ended: 'This link is no longer valid',
    endedHint: 'Its time or its downloads are used up, or the files are no longer shared. Ask the person who has sent it for a new one.',
    endsAt: 'The link expires:',
    qrCode: 'QR code',
    qrTitle: 'Open on another device',
    qrHint: 'Scan the code with the camera of a phone.',
    address: 'Link',
    download: 'Download',
    downloadOf: ({ name }) => `Download ${name}`,
    downloadAll: 'Download all',
    downloadFolder: 'Download this folder',
    downloadsLeft: ({ number }) => (number === 0 ? 'No download is left.' : number === 1 ? 'One download is left.' : `${format(number)} downloads are left.`),
    up: 'Folder above',
    items: ({ number }) => many(number, 'item', 'items'),
    loadingMore: ({ number }) => `Loading… ${format(number)} so far`,
    empty: 'This folder is empty.',
    uploadTitle: ({ name }) => `Upload to “${name}”`,
    uploadHint: 'Other visitors cannot see your files',
    dropHere: 'Drop files or folders here.',
    chooseFiles: 'Choose files',
    chooseFolder: 'Choose a folder',
    uploaded: ({ number }) => (number === 1 ? 'One file has arrived. Thank you!' : `${format(number)} files have arrived. Thank you!`),
    tapChoose: 'Choose the photos or files to send.',
  },
  preview: {
    previous: 'Previous file',
    next: 'Next file',
    empty: 'This file is empty.',
    none: 'There is no preview for this kind of file.',
    beginning: 'This is only the beginning of the file.',
    badArchive: 'This archive is damaged, encrypted, or too large or unusual to be read here. Download it to open it.',
    download: 'This file cannot be shown here. Download it to open it.',
    noFiles: 'There are no files here.',
    up: 'Up one level',
    extract: 'Extract this file',
    image: ({ name }) => (name ? `Image: ${name}` : 'Image'),
    broken: 'This file cannot be shown. It is damaged, or this browser does not know its format.',
    unplayable: 'This browser cannot play this film. Download it, and open it in a video player.',
    soundOnly: 'This browser plays only the sound of this film. Download it, and open it in a video player.',
  },
};
