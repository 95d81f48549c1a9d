/** 中文：普通存储桶中的对象。 */
/** @param {number} number */
const format = number => number.toLocaleString('zh');

/** @type {Record<string, Record<string, string | ((values: any) => string)>>} */
export default {
  objects: {
    saved: '已保存',
    tags: '标签',
    key: '键',
    value: '值',
    tagKey: ({ number }) => `标签 ${number} 的键`,
    tagValue: ({ number }) => `标签 ${number} 的值`,
    addTag: '添加标签',
    removeTag: ({ number }) => `移除标签 ${number}`,
    saveTags: '保存标签',
    hold: '依法保留',
    holdOn: '已开启。解除之前，任何人都不能删除此版本。',
    holdOff: '未开启。',
    setHold: '开启依法保留',
    removeHold: '解除依法保留',
    retention: '保留期限',
    retained: ({ time }) => `此版本保留至 ${time}。`,
    notRetained: '此版本没有保留期限。',
    mode: '模式',
    mode_: '无',
    mode_GOVERNANCE: '监管：有特殊权限者可以解除',
    mode_COMPLIANCE: '合规：任何人都不能解除',
    until: '保留至',
    bypass: '绕过当前的保留期限',
    bypassHint: '缩短、移除期限或更改模式时需要勾选。',
    saveRetention: '保存保留期限',
    lockTitle: '锁定此版本？',
    lockText: ({ time }) => `在 ${time} 之前，包括根用户在内的任何人都不能删除它。此操作无法撤销。`,
    lock: '锁定',
    time: '时间',
    timeHint: '列表显示存储桶中仍保留的当时的版本，也可能显示之后才有的文件夹。',
    trashHint: '此存储桶不保留版本。只有当时已开启回收站，才能恢复。',
    nothingThen: '当时这里没有文件。',
    download: ({ name }) => `下载 ${name}`,
    restore: '将此文件夹恢复到该时间',
    restoreTitle: ({ path, time }) => `将“${path}”恢复到 ${time}？`,
    restoreText: ({ restored, removed, failed, isCut }) =>
      `将恢复 ${format(restored)} 个文件，移除 ${format(removed)} 个较新的文件。${failed ? `${format(failed)} 个文件无法恢复。` : ''}` +
      `${isCut ? '仅统计了前一部分文件。' : ''}如需撤销，请再恢复到现在的时间。`,
    restoring: '已开始恢复。关闭页面后仍会继续。',
    notRestored: '部分文件未能恢复。原因见“管理”中的“回收站”。',
  },
};
