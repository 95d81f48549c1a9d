/** Browser and system of a session, from its User-Agent. Browsers name the ones they descend from, so the first that fits is right. */

/** @type {[RegExp, string][]} */
const BROWSERS = [
  [/MicroMessenger/, 'WeChat'],
  [/QQBrowser/, 'QQ Browser'],
  [/Edg(A|iOS)?\//, 'Edge'],
  [/OPR\//, 'Opera'],
  [/SamsungBrowser/, 'Samsung Internet'],
  [/Firefox\/|FxiOS/, 'Firefox'],
  [/Chrom(e|ium)\/|CriOS/, 'Chrome'],
  [/Safari\//, 'Safari'],
];

/** @type {[RegExp, string][]} */
const SYSTEMS = [
  [/Harmony/, 'HarmonyOS'],
  [/Android/, 'Android'],
  [/iPhone/, 'iPhone'],
  [/iPad/, 'iPad'],
  [/Windows/, 'Windows'],
  [/CrOS/, 'ChromeOS'],
  [/Macintosh/, 'macOS'],
  [/Linux/, 'Linux'],
];

/** @param {string} agent */
export function deviceOf(agent) {
  const [browser, system] = [BROWSERS, SYSTEMS].map(names => names.find(([pattern]) => pattern.test(agent))?.[1]);
  return { browser, system };
}
