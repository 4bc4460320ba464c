/**
 * Assembles a server certificate from uploaded files: PEM, DER, P7B or PKCS#12, in any order.
 *
 * Errors: an AdminRefusal that says what is missing or does not match.
 */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { readKeyFile } from '#node/formats/crypto/key-file.ts';
import { Pkcs12Error } from '#node/formats/crypto/pkcs12/pkcs12-error.ts';
import { readPkcs12 } from '#node/formats/crypto/pkcs12/read-pkcs12.ts';
import { parseReadableCertificates } from '#node/formats/crypto/x509/certificate-bundle.ts';

const RSA_BITS_MIN = 2048; // Browsers reject shorter keys.

/** The gateway's side of the connections on which it presents a certificate. */
export type TlsRole = 'server' | 'client';

/** Public CAs are dropping clientAuth, so a client may have only serverAuth. */
const KEY_USAGES: Readonly<Record<TlsRole, readonly string[]>> = {
  server: [OID.serverAuth],
  client: [OID.clientAuth, OID.serverAuth],
};

export interface ServerIdentity {
  readonly certificate: X509Certificate;
  /** The server's certificate, its issuers without the root, and the key. */
  readonly pem: string;
}

export const sha256Fingerprint = ({ fingerprint256 }: X509Certificate): string =>
  fingerprint256.replaceAll(':', '').toLowerCase();

interface Contents {
  readonly certificates: X509Certificate[];
  readonly keys: KeyObject[];
}

const wrongPasswordError = (): AdminRefusal =>
  new AdminRefusal('wrong-password', 'serverCertificates.wrongPassword');

function parsePrivateKey(bytes: Uint8Array, passphrase: string): KeyObject {
  const key = Buffer.from(bytes);
  const derTypes = ['pkcs8', 'pkcs1', 'sec1'] as const;
  const derInputs = derTypes.map((type) => ({ key, passphrase, type, format: 'der' as const }));
  for (const keyInput of [{ key, passphrase }, ...derInputs]) {
    try {
      return createPrivateKey(keyInput);
    } catch {
      // Try the next format.
    }
  }
  throw key.includes('ENCRYPTED')
    ? wrongPasswordError()
    : new AdminRefusal('malformed', 'serverCertificates.unreadableKey');
}

function readContents(files: readonly Uint8Array[], password: string): Contents {
  const contents: Contents = { certificates: [], keys: [] };
  const addCertificate = (der: Uint8Array): number => contents.certificates.push(new X509Certificate(der));
  for (const part of files.flatMap(readKeyFile)) {
    if (part.kind === 'unreadable')
      throw new AdminRefusal('malformed', 'general.named', { name: part.name, problem: `${part.reason}.` });
    if (part.kind === 'private-key') contents.keys.push(parsePrivateKey(part.octets, password));
    if (part.kind === 'certificates')
      for (const { der } of parseReadableCertificates([part.octets])) addCertificate(der);
    if (part.kind !== 'pkcs12') continue;
    const { keys, certificates } = readPkcs12(part.octets, password);
    contents.keys.push(...keys.map(({ pkcs8 }) => parsePrivateKey(pkcs8, '')));
    for (const der of certificates) addCertificate(der);
  }
  return contents;
}

function parseFiles(files: readonly Uint8Array[], password: string): Contents {
  try {
    return readContents(files, password);
  } catch (error) {
    if (error instanceof AdminRefusal) throw error;
    if (error instanceof Pkcs12Error && error.code === 'wrong-password') throw wrongPasswordError();
    throw new AdminRefusal('malformed', 'serverCertificates.unreadableFile', {
      detail: (error as Error).message,
    });
  }
}

const isIssuerOf = (issuer: X509Certificate, certificate: X509Certificate): boolean =>
  certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);

/** RFC 8446 §4.4.2: each certificate certifies the previous one. The root is omitted, since clients that trust it have it. */
function buildChain(
  leaf: X509Certificate,
  candidates: readonly X509Certificate[],
  nowMs: number,
): X509Certificate[] {
  const chain = [leaf];
  for (let last = leaf; !isIssuerOf(last, last);) {
    const subject = last;
    const next = candidates.find(
      (candidate) =>
        !chain.includes(candidate) &&
        isIssuerOf(candidate, subject) &&
        candidate.validToDate.getTime() > nowMs,
    );
    if (!next || isIssuerOf(next, next)) break;
    chain.push(next);
    last = next;
  }
  return chain;
}

function checkUsable(
  { validFromDate, validToDate, keyUsage, publicKey }: X509Certificate,
  nowMs: number,
  role: TlsRole,
): void {
  const formatTime = (date: Date): string => date.toISOString().slice(0, 16).replace('T', ' ');
  if (validToDate.getTime() <= nowMs)
    throw new AdminRefusal('malformed', 'serverCertificates.expired', { day: formatTime(validToDate) });
  if (validFromDate.getTime() > nowMs)
    throw new AdminRefusal('malformed', 'serverCertificates.notYetValid', { day: formatTime(validFromDate) });
  // Node exposes the extended key usage under this name.
  if (keyUsage && !KEY_USAGES[role].some((usage) => keyUsage.includes(usage)))
    throw new AdminRefusal('malformed', 'serverCertificates.notForServers');
  if ((publicKey.asymmetricKeyDetails?.modulusLength ?? RSA_BITS_MIN) < RSA_BITS_MIN)
    throw new AdminRefusal('malformed', 'serverCertificates.shortKey', { min: RSA_BITS_MIN });
}

/** The certificate that expires last among those whose private key is available, with that key. */
function findLongestValidPair(certificates: readonly X509Certificate[], keys: readonly KeyObject[]) {
  const pairs = certificates.flatMap((certificate) =>
    keys.filter((key) => certificate.checkPrivateKey(key)).map((key) => ({ certificate, key })),
  );
  return pairs.sort((a, b) => b.certificate.validToDate.getTime() - a.certificate.validToDate.getTime())[0];
}

/**
 * A renewal often contains only the new certificate. `keysInUse` are tried if the files contain no key, and
 * `chainsInUse` if they contain no other certificate.
 */
export function readServerIdentity(
  files: readonly Uint8Array[],
  password: string,
  keysInUse: readonly KeyObject[],
  nowMs: number,
  { chainsInUse = [], role = 'server' }: { chainsInUse?: readonly X509Certificate[]; role?: TlsRole } = {},
): ServerIdentity {
  const { certificates, keys } = parseFiles(files, password);
  if (certificates.length === 0) throw new AdminRefusal('malformed', 'serverCertificates.noCertificate');
  const pair = findLongestValidPair(certificates, keys.length === 0 ? keysInUse : keys);
  if (!pair)
    throw new AdminRefusal(
      'malformed',
      keys.length === 0 ? 'serverCertificates.keyMissing' : 'serverCertificates.keyMismatch',
    );
  const { certificate, key } = pair;
  checkUsable(certificate, nowMs, role);
  const chain = buildChain(certificate, certificates.length > 1 ? certificates : chainsInUse, nowMs);
  const pem = [...chain, key.export({ type: 'pkcs8', format: 'pem' })].join('');
  try {
    createSecureContext({ cert: pem, key: pem });
  } catch (error) {
    throw new AdminRefusal('malformed', 'serverCertificates.unusable', { detail: (error as Error).message });
  }
  return { certificate, pem };
}
