/**
 * The text form of a domain key statement, with which a mail domain names the keys that encrypt for all its addresses
 * (docs/reference/domain-key-discovery.md). Signatures are made and verified elsewhere.
 */

export interface Statement {
  readonly domain: string;
  /** Seconds since the Unix epoch. Orders the statements of a domain. */
  readonly issued: number;
  /** The domain's current signing key, in hex. It is signed too, or anyone could add a signature and pass for the successor. */
  readonly signer: string;
  /** SHA-256 of the certificate, in hex. Both digests are null in a withdrawal. */
  readonly smime: string | null;
  /** SHA-256 of the binary OpenPGP public key, in hex. */
  readonly openPgp: string | null;
}

export interface StatementSignature {
  /** The raw Ed25519 public key, in hex. */
  readonly signer: string;
  /** Base64. */
  readonly value: string;
}

export interface SignedStatement extends Statement {
  /** The text that the signatures cover. */
  readonly body: string;
  /** By the domain's current signing key, then by its earlier ones. */
  readonly signatures: readonly [StatementSignature, ...StatementSignature[]];
}

const VERSION = 'v=MDK1';
/** The TXT record that says that the statement is served over HTTPS. */
export const HTTPS_POINTER = `${VERSION}; via=https`;
export const SIGNATURES_MAX = 8;
const CHARS_MAX = 4096;
const SIGNATURE_TAG = '; sig=';
/** `name=value`. The value is printable ASCII without spaces and semicolons. */
const TAG = /^([a-z][a-z0-9]*)=([\x21-\x3a\x3c-\x7e]+)$/;
/** The signer's public key in hex, and a 64-byte Ed25519 signature in base64. */
const SIGNATURE = /^([0-9a-f]{64}):([A-Za-z0-9+/]{86}==)$/;
const DIGEST = /^[0-9a-f]{64}$/;

/** Whether a TXT record belongs to this protocol. A wildcard may put others under the same name. */
export const isDiscoveryRecord = (text: string): boolean => text.startsWith(`${VERSION};`);

export const isWithdrawal = ({ smime, openPgp }: Pick<Statement, 'smime' | 'openPgp'>): boolean =>
  smime === null && openPgp === null;

export function formatStatementBody(statement: Statement): string {
  const { domain, issued, signer, smime, openPgp } = statement;
  return [
    VERSION,
    `d=${domain}`,
    `t=${issued}`,
    `k=${signer}`,
    `status=${isWithdrawal(statement) ? 'withdrawn' : 'active'}`,
    ...(smime === null ? [] : [`smime=${smime}`]),
    ...(openPgp === null ? [] : [`openpgp=${openPgp}`]),
  ].join('; ');
}

export const withSignatures = (body: string, signatures: readonly StatementSignature[]): string =>
  `${body}${SIGNATURE_TAG}${signatures.map(({ signer, value }) => `${signer}:${value}`).join(',')}`;

/** Returns null if the text is malformed. Unknown tags are ignored. */
export function parseStatement(text: string): SignedStatement | null {
  const end = text.indexOf(SIGNATURE_TAG);
  if (text.length > CHARS_MAX || !isDiscoveryRecord(text) || end === -1) return null;
  const body = text.slice(0, end);
  const tags = parseTags(body);
  const [first, ...others] = parseSignatures(text.slice(end + SIGNATURE_TAG.length));
  if (!tags || !first || tags.get('k') !== first.signer) return null;
  const domain = tags.get('d');
  const time = tags.get('t') ?? '';
  const keys = { smime: tags.get('smime') ?? null, openPgp: tags.get('openpgp') ?? null };
  const isValid =
    /^[1-9]\d{0,11}$/.test(time) &&
    tags.get('status') === (isWithdrawal(keys) ? 'withdrawn' : 'active') &&
    Object.values(keys).every((digest) => digest === null || DIGEST.test(digest));
  return isValid && domain
    ? { domain, issued: Number(time), signer: first.signer, ...keys, body, signatures: [first, ...others] }
    : null;
}

function parseTags(body: string): Map<string, string> | null {
  const tags = new Map<string, string>();
  for (const item of body.split('; ')) {
    const [, name, value] = TAG.exec(item) ?? [];
    if (name === undefined || value === undefined || tags.has(name)) return null;
    tags.set(name, value);
  }
  return tags;
}

/** Empty if any of them is malformed. */
function parseSignatures(text: string): StatementSignature[] {
  const items = text.split(',');
  const signatures = items.flatMap((item) => {
    const [, signer, value] = SIGNATURE.exec(item) ?? [];
    return signer && value ? [{ signer, value }] : [];
  });
  return signatures.length === items.length && items.length <= SIGNATURES_MAX ? signatures : [];
}
