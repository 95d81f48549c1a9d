/** Files and folders that people choose or drop. */

/** @typedef {{ path: string, file: File | null }} Picked a file with its path, or an empty folder, whose path ends with a slash */

/** Files of an input. @param {FileList} files @returns {Picked[]} */
export const filesOf = files => Array.from(files, file => ({ path: file.webkitRelativePath || file.name, file }));

/** All files of a drop, also those in folders. @param {DataTransfer} transfer @returns {Promise<Picked[]>} */
export async function collectFiles(transfer) {
  // The browser empties the list when this function waits for the first time.
  const items = Array.from(transfer.items, item => item.webkitGetAsEntry() ?? item.getAsFile());
  /** @type {Picked[]} */
  const files = [];
  for (const item of items) {
    // Files from another program can be without a place in the file system.
    if (item instanceof File) files.push({ path: item.name, file: item });
    else if (item) await addEntry(item, '', files);
  }
  return files;
}

/** @param {FileSystemEntry} entry @param {string} folder @param {Picked[]} files */
async function addEntry(entry, folder, files) {
  const path = folder + entry.name;
  if (entry.isFile) {
    const file = await new Promise((resolve, reject) => /** @type {FileSystemFileEntry} */ (entry).file(resolve, reject));
    files.push({ path, file });
    return;
  }
  const reader = /** @type {FileSystemDirectoryEntry} */ (entry).createReader();
  let isEmpty = true;
  for (;;) {
    // Browsers return a folder in pieces of about 100 entries.
    /** @type {FileSystemEntry[]} */
    const piece = await new Promise((resolve, reject) => reader.readEntries(resolve, reject));
    if (piece.length === 0) break;
    isEmpty = false;
    for (const child of piece) await addEntry(child, `${path}/`, files);
  }
  if (isEmpty) files.push({ path: `${path}/`, file: null });
}
