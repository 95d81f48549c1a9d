/** English, about objects in ordinary buckets. A text with values is a function. */
/** @param {number} number */
const format = number => number.toLocaleString('en');

/** @type {Record<string, Record<string, string | ((values: any) => string)>>} */
export default {
  objects: {
    saved: 'Saved',
    tags: 'Tags',
    key: 'Key',
    value: 'Value',
    tagKey: ({ number }) => `Key of tag ${number}`,
    tagValue: ({ number }) => `Value of tag ${number}`,
    addTag: 'Add a tag',
    removeTag: ({ number }) => `Remove tag ${number}`,
    saveTags: 'Save the tags',
    hold: 'Legal hold',
    holdOn: 'On. Nobody can delete this version until the hold is removed.',
    holdOff: 'Off.',
    setHold: 'Set the hold',
    removeHold: 'Remove the hold',
    retention: 'Retention',
    retained: ({ time }) => `This version is kept until ${time}.`,
    notRetained: 'This version has no retention.',
    mode: 'Mode',
    mode_: 'None',
    mode_GOVERNANCE: 'Governance: a special permission can end it',
    mode_COMPLIANCE: 'Compliance: nobody can end it',
    until: 'Keep until',
    bypass: 'Bypass the present retention',
    bypassHint: 'This is needed to shorten it, to remove it, or to change its mode.',
    saveRetention: 'Save the retention',
    lockTitle: 'Lock this version?',
    lockText: ({ time }) => `Nobody can delete it before ${time}, not even the root user. This cannot be undone.`,
    lock: 'Lock',
    time: 'Time',
    timeHint: 'The list shows the versions of that time that the bucket still has. It can show folders that came later.',
    trashHint: 'This bucket keeps no versions. A restore needs a trash that was on at that time.',
    nothingThen: 'There were no files here at that time.',
    download: ({ name }) => `Download ${name}`,
    restore: 'Restore this folder to that time',
    restoreTitle: ({ path, time }) => `Restore “${path}” to ${time}?`,
    restoreText: ({ restored, removed, failed, isCut }) =>
      `Files that come back: ${format(restored)}. Newer files that go: ${format(removed)}.${failed ? ` Files that cannot be restored: ${format(failed)}.` : ''}` +
      `${isCut ? ' Only the first files were counted.' : ''} To undo this, restore to the present time.`,
    restoring: 'The restore has begun. It continues if you close the page.',
    notRestored: 'Not everything was restored. Administration, Trash says why.',
  },
};
