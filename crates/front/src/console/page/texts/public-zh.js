/** Chinese for the pages of visitors and for refusals and previews. A text with values is a function. */
/** @param {number} number */
const format = number => number.toLocaleString('zh');

/** @type {Record<string, string>} */
const CHARACTERS = { uppercase: '大写字母', lowercase: '小写字母', number: '数字', symbol: '符号（如 ! 或 #）' };

/** @type {Record<string, Record<string, string | ((values: any) => string)>>} */
export default {
  signIn: {
    unencrypted: '此连接未加密，同一网络中的其他人可能看到您输入的内容。',
  },
  refusal: {
    wrongPassword: '用户名或密码错误。',
    wrongCode: '提取码错误。',
    wrongKey: '访问密钥或私有密钥错误。',
    expiredPassword: '密码已过期，请联系管理员重置。',
    different: '两次输入的密码不一致，请重新输入。',
    takenName: '该用户名已被使用，请换一个。',
    badName: '用户名最多 64 个字符，只能包含英文字母、数字和以下符号：_ + = , . @ -',
    needsInvitation: '本站需要邀请才能注册，请联系管理员。',
    endedInvitation: '邀请已被使用、已撤销或已过期，请索取新的邀请。',
    missingInvitation: '请重新打开邀请中的链接。',
    shortPassword: ({ detail }) => `密码太短，至少需要 ${detail} 个字符。`,
    longPassword: ({ detail }) => `密码太长，最多 ${detail} 个字符。`,
    passwordIsName: '密码不能与用户名相同，请换一个。',
    earlierPassword: '您以前用过这个密码，请换一个。',
    passwordLacks: ({ detail }) => `密码需要包含${CHARACTERS[detail]}。`,
    weakPassword: '密码太简单。请包含大写字母、小写字母、数字、符号中的三类。',
    wait: ({ detail }) => `尝试次数过多，请在 ${detail}后重试。`,
    busy: '尝试次数过多，请稍后重试。',
  },
  visit: {
    title: '分享给您的文件',
    files: '文件',
    from: ({ name }) => `来自 ${name} 的分享`,
    askedBy: ({ name }) => `${name} 邀请您上传文件`,
    needsCode: '此链接需要提取码，请向分享者索取。',
    code: '提取码',
    open: '提取文件',
    ended: '此链接已失效',
    endedHint: '链接已过期、下载次数已用完，或文件已不再分享。请向分享者索取新的链接。',
    endsAt: '链接有效期至',
    qrCode: '二维码',
    qrTitle: '在其他设备上打开',
    qrHint: '用手机扫一扫即可打开。',
    address: '链接',
    download: '下载',
    downloadOf: ({ name }) => `下载 ${name}`,
    downloadAll: '全部下载',
    downloadFolder: '下载此文件夹',
    downloadsLeft: ({ number }) => (number === 0 ? '下载次数已用完。' : `还可以下载 ${format(number)} 次。`),
    up: '上级文件夹',
    items: ({ number }) => `共 ${format(number)} 项`,
    loadingMore: ({ number }) => `正在加载… 已有 ${format(number)} 项`,
    empty: '此文件夹为空。',
    uploadTitle: ({ name }) => `上传到“${name}”`,
    uploadHint: '其他访客看不到您的文件',
    dropHere: '将文件或文件夹拖到这里。',
    chooseFiles: '选择文件',
    chooseFolder: '选择文件夹',
    uploaded: ({ number }) => `已收到 ${format(number)} 个文件，谢谢！`,
  },
  preview: {
    previous: '上一个文件',
    next: '下一个文件',
    empty: '此文件为空。',
    none: '此类文件无法预览。',
    beginning: '这里只显示文件的开头部分。',
    image: ({ name }) => (name ? `图片：${name}` : '图片'),
    broken: '无法显示此文件。文件已损坏，或此浏览器不支持其格式。',
  },
};
