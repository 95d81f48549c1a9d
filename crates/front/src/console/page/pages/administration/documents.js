/** Settings of a bucket that are documents, with an example of each, and the requests that read and write them. */
import { s3, value } from '../../client.js';

const allow = '{\n  "Version": "2012-10-17",\n  "Statement": {\n    "Effect": "Allow",\n    "Principal": { "AWS": "arn:aws:iam::000000000000:user/ann" },\n    "Action": "s3:GetObject",\n    "Resource": "arn:aws:s3:::BUCKET/*"\n  }\n}\n';

/**
 * Examples by the parameter of the request. They are a start for buckets without such a document.
 * @type {Record<string, string>}
 */
export const DOCUMENTS = {
  policy: allow,
  lifecycle: '<LifecycleConfiguration><Rule><ID>logs</ID><Filter><Prefix>logs/</Prefix></Filter><Status>Enabled</Status><Expiration><Days>30</Days></Expiration></Rule></LifecycleConfiguration>',
  encryption: '<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>',
  cors: '<CORSConfiguration><CORSRule><AllowedOrigin>https://example.com</AllowedOrigin><AllowedMethod>GET</AllowedMethod><AllowedHeader>*</AllowedHeader></CORSRule></CORSConfiguration>',
  website: '<WebsiteConfiguration><IndexDocument><Suffix>index.html</Suffix></IndexDocument><ErrorDocument><Key>error.html</Key></ErrorDocument></WebsiteConfiguration>',
  notification: '<NotificationConfiguration><QueueConfiguration><Id>uploads</Id><Queue>ARN</Queue><Event>s3:ObjectCreated:*</Event></QueueConfiguration></NotificationConfiguration>',
  replication: '<ReplicationConfiguration><Role></Role><Rule><ID>all</ID><Priority>1</Priority><Status>Enabled</Status><Filter/><DeleteMarkerReplication><Status>Enabled</Status></DeleteMarkerReplication><Destination><Bucket>ARN</Bucket></Destination></Rule></ReplicationConfiguration>',
  logging: '<BucketLoggingStatus><LoggingEnabled><TargetBucket>logs</TargetBucket><TargetPrefix>BUCKET/</TargetPrefix></LoggingEnabled></BucketLoggingStatus>',
  publicAccessBlock: '<PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls><IgnorePublicAcls>true</IgnorePublicAcls><BlockPublicPolicy>true</BlockPublicPolicy><RestrictPublicBuckets>true</RestrictPublicBuckets></PublicAccessBlockConfiguration>',
  'object-lock': '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Days>30</Days></DefaultRetention></Rule></ObjectLockConfiguration>',
  tagging: '<Tagging><TagSet><Tag><Key>team</Key><Value>blue</Value></Tag></TagSet></Tagging>',
  ownershipControls: '<OwnershipControls><Rule><ObjectOwnership>BucketOwnerEnforced</ObjectOwnership></Rule></OwnershipControls>',
};

/** These have no request that deletes them: an empty document does it. @type {Record<string, string>} */
const EMPTY = { notification: '<NotificationConfiguration/>', logging: '<BucketLoggingStatus/>' };

/** Documents that stay. */
export const isPermanent = (/** @type {string} */ name) => name === 'object-lock';

/**
 * Reads a document. Returns an empty text if the bucket has none.
 * @param {string} bucket @param {string} name @param {AbortSignal} [signal]
 */
export async function readDocument(bucket, name, signal) {
  const response = await s3('GET', bucket, '', { query: { [name]: '' }, signal }).catch(error => {
    if (error.status === 404 && error.code !== 'NoSuchBucket') return null;
    throw error;
  });
  const text = (await response?.text()) ?? '';
  return parse(text)?.documentElement.childElementCount === 0 ? '' : text;
}

/** @param {string} text */
export const parse = text => (text.startsWith('<') ? new DOMParser().parseFromString(text, 'application/xml') : null);

/** Returns the text of an element, or an empty text. @param {string} text @param {string} element */
export const valueIn = (text, element) => value(/** @type {Document} */ (parse(text) ?? new Document()), element);

/** @param {string} bucket @param {string} name @param {string} text */
export const writeDocument = (bucket, name, text) => s3('PUT', bucket, '', { query: { [name]: '' }, body: text });

/** @param {string} bucket @param {string} name */
export const deleteDocument = (bucket, name) =>
  name in EMPTY ? writeDocument(bucket, name, EMPTY[name]) : s3('DELETE', bucket, '', { query: { [name]: '' } });

/** Escapes a text for XML. @param {string | number} text */
export const escape = text => String(text).replace(/[&<>"\x00-\x1f]/g, character => `&#${character.charCodeAt(0)};`);

/** Puts each element of a document on a line of its own. JSON is laid out as well. @param {string} text */
export function layOut(text) {
  if (text.startsWith('{')) return `${JSON.stringify(JSON.parse(text), null, 2)}\n`;
  let depth = 0;
  const lines = text.replace(/<\?xml.*?\?>\s*/, '').replace(/>\s*</g, '>\n<').split('\n');
  return lines.map(line => {
    if (line.startsWith('</')) depth--;
    const indented = '  '.repeat(Math.max(depth, 0)) + line;
    if (/^<[^/!?]/.test(line) && !/\/>$|<\//.test(line)) depth++;
    return `${indented}\n`;
  }).join('');
}
