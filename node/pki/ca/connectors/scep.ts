/**
 * Simple Certificate Enrolment Protocol (RFC 8894), as Microsoft NDES and EJBCA offer it. Messages are signed and
 * encrypted, and the CA is pinned by `fingerprint`, so `url` may be plain HTTP. SCEP has no revocation.
 */

import type { ExternalIssuer } from '#domain/pki/certificates/external-issuers.ts';
import { formatUnusableReason } from '#domain/pki/certificates/external-request.ts';
import { encodeDer, oid, sequence } from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { toBuffer } from '#node/formats/crypto/cms/content.ts';
import { decryptEnvelopedData } from '#node/formats/crypto/cms/open-envelope.ts';
import type { DecryptionKey } from '#node/formats/crypto/cms/recipient-match.ts';
import { readCertificateFile } from '#node/formats/crypto/key-file.ts';
import type { Signer } from '#node/formats/crypto/key-operations/port.ts';
import {
  createSelfSignedCertificate,
  createTransaction,
  type PkiRequest,
  readCertRep,
  SCEP_SCHEME,
  writePkiMessage,
} from '#node/formats/crypto/scep/pki-message.ts';
import { extension, usageBits } from '#node/formats/crypto/x509/certificate-content.ts';
import {
  readRequestIdentity,
  writeCertificateRequest,
} from '#node/formats/crypto/x509/certificate-request.ts';
import { formatDn } from '#node/formats/crypto/x509/distinguished-name.ts';
import { mailboxName } from '#node/formats/crypto/x509/issue-certificate.ts';
import { isCa } from '#node/formats/crypto/x509/mail-usage.ts';
import {
  type Connector,
  type EnrolmentPorts,
  type EnrolmentRequest,
  type HttpResponse,
  type IssuerResponse,
  toShortLine,
} from './connector.ts';
import { fetchNdesPassword } from './ndes-password.ts';
import {
  fetchServerCertificates,
  isIssuerOf,
  type ScepServer,
  scepGet,
  verifyServer,
} from './scep-server.ts';
import { catchIssuerError, IssuerError, openSecret, parseHttpsUrl, send } from './session.ts';

const POLL_MS = 60_000; // Someone has to approve the request.

/** §3.2.1.4 */
const FAILURES: ReadonlyMap<string, string> = new Map([
  ['0', 'the CA does not accept AES-128 with SHA-256 (badAlg)'],
  ['1', 'the CA could not verify the request or its challenge password (badMessageCheck)'],
  ['2', 'the CA denied the request; check the challenge password and the certificate template (badRequest)'],
  ['3', 'the clocks of the gateway and the CA differ too much (badTime)'],
  ['4', 'the CA does not know the request (badCertId)'],
]);

interface EnrolmentContext {
  readonly ports: EnrolmentPorts;
  readonly issuer: ExternalIssuer;
  readonly server: ScepServer;
  readonly request: EnrolmentRequest;
}

const createSigner =
  ({ keys }: EnrolmentPorts, keyId: string): Signer =>
  (scheme, tbs) =>
    keys.sign({ keyId, scheme, tbs });

async function enrol(context: EnrolmentContext): Promise<IssuerResponse> {
  const { ports, issuer, server, request } = context;
  const { keyId, previous, resume } = request;
  const requested = readRequestIdentity(request.csr);
  const createNewKeyIdentity = async (): Promise<DecryptionKey> => ({
    keyId,
    certificate: await createSelfSignedCertificate(requested, ports.nowMs(), createSigner(ports, keyId)),
  });
  if (resume !== '') {
    const names = encodeDer(sequence(server.issuerName, requested.subject));
    // A poll is signed with the same key as its request.
    const key = resume === 'RenewalReq' && previous ? previous : await createNewKeyIdentity();
    return exchange(context, 'CertPoll', names, key);
  }
  const staticPassword = issuer.secret && (await openSecret(ports, issuer.secret));
  if (previous && canRenew(context, previous)) {
    // Fall back to a first enrolment: the server may reject the renewal, or the old key may have been lost with its HSM.
    const csr = await buildCsr(context, staticPassword);
    const renewed = await catchIssuerError(() => exchange(context, 'RenewalReq', csr, previous)).catch(
      () => null,
    );
    if (renewed?.kind === 'issued' || renewed?.kind === 'pending') return renewed;
  }
  const { challengeUrl } = issuer;
  const password = challengeUrl ? await fetchNdesPassword(ports, issuer, challengeUrl) : staticPassword;
  return exchange(context, 'PKCSReq', await buildCsr(context, password), await createNewKeyIdentity());
}

const canRenew = ({ ports, server }: EnrolmentContext, { certificate }: DecryptionKey): boolean =>
  server.capabilities.has('renewal') &&
  certificate.notAfterMs > ports.nowMs() &&
  certificate.publicKey?.asymmetricKeyType === 'rsa';

/** The stored CSR is signed again, because the log must not contain the password. NDES selects its template by key usage. */
function buildCsr(
  { ports, request: enrolment }: EnrolmentContext,
  challengePassword: string | undefined,
): Promise<Uint8Array> {
  const extensions = [
    extension(OID.subjectAltName, sequence(mailboxName(enrolment.address))),
    extension(OID.keyUsage, usageBits('digitalSignature', 'keyEncipherment'), 'critical'),
    extension(OID.extendedKeyUsage, sequence(oid(OID.emailProtection))),
  ];
  const request = { ...readRequestIdentity(enrolment.csr), extensions, challengePassword };
  return writeCertificateRequest(request, SCEP_SCHEME, createSigner(ports, enrolment.keyId));
}

/** `key` signs the request and decrypts the response. */
async function exchange(
  context: EnrolmentContext,
  type: PkiRequest['type'],
  content: Uint8Array,
  key: DecryptionKey,
): Promise<IssuerResponse> {
  const { ports, server, request } = context;
  const transaction = createTransaction(readRequestIdentity(request.csr).publicKey);
  const signer = { certificate: key.certificate, sign: createSigner(ports, key.keyId), atMs: ports.nowMs() };
  const message = await writePkiMessage({
    type,
    content,
    transaction,
    recipient: server.recipient,
    ...signer,
  });
  const { status, bytes } = await sendPkiOperation(context, message);
  if (status !== 200) {
    // EJBCA rejects some requests with an HTTP status instead of a SCEP message.
    const isRejected = status === 400 || status === 401 || status === 403;
    const reason = `the SCEP server returned HTTP status ${status}; its log has the reason`;
    return { kind: isRejected ? 'refused' : 'failed', reason };
  }
  const response = readCertRep(bytes, transaction, server.trusted);
  switch (response.status) {
    case 'invalid':
      return { kind: 'failed', reason: `the server's response ${response.reason}` };
    case 'pending':
      return { kind: 'pending', askAtMs: ports.nowMs() + POLL_MS, resume: request.resume || type };
    case 'failure': {
      const cause = FAILURES.get(response.failInfo) ?? 'the CA denied the request';
      return { kind: 'refused', reason: response.text ? `${cause}: ${toShortLine(response.text)}` : cause };
    }
    case 'success':
      return readIssuedCertificates(context, response.envelope, key);
  }
}

/** §4.3 */
function sendPkiOperation({ ports, issuer, server }: EnrolmentContext, body: Buffer): Promise<HttpResponse> {
  if (!server.capabilities.has('postpkioperation') && !server.capabilities.has('scepstandard'))
    return scepGet(ports, issuer, 'PKIOperation', body.toString('base64'));
  const headers = { 'content-type': 'application/x-pki-message' };
  return send(ports, issuer, { method: 'POST', url: `${issuer.url}?operation=PKIOperation`, headers, body });
}

async function readIssuedCertificates(
  { ports, server }: EnrolmentContext,
  envelope: Uint8Array,
  key: DecryptionKey,
): Promise<IssuerResponse> {
  const { content } = await decryptEnvelopedData({
    cms: () => [envelope],
    keys: [key],
    port: ports.keys,
    weakCiphers: ['3des', 'des'], // Servers still use them, and the content is public.
  });
  if (content === null) return { kind: 'failed', reason: "the server's response could not be decrypted" };
  const leaves = readCertificateFile(toBuffer(content)).filter(
    (item) => !isCa(item) && server.chain.some((ca) => isIssuerOf(ca, item)),
  );
  if (leaves.length === 0)
    return { kind: 'refused', reason: formatUnusableReason('it is not from the pinned CA') };
  return { kind: 'issued', certificates: [...leaves, ...server.chain].map(({ der }) => der) };
}

export const scep: Connector = {
  settings: {
    fingerprint: 'required',
    secret: 'optional',
    challengeUrl: 'optional',
    user: 'optional',
    caName: 'optional',
  },
  requiresRsa: true, // §3.1: the response is encrypted to the key.

  validateSettings({ fingerprint, challengeUrl, user }) {
    if (fingerprint !== undefined && !/^[0-9a-f]{64}$/.test(fingerprint))
      return 'The fingerprint must be SHA-256: 64 hexadecimal digits.';
    if ((challengeUrl === undefined) !== (user === null))
      return 'One-time passwords require both the NDES password URL and a user name.';
    if (challengeUrl === undefined || parseHttpsUrl(challengeUrl)) return null;
    return 'The NDES password URL must begin with https:// and must not contain a password.';
  },

  normalizeUrl(input) {
    const url = URL.parse(input.trim());
    if (!url || !/^https?:$/.test(url.protocol) || url.username || url.password) return null;
    return `${url.origin}${url.pathname}`;
  },

  enrol: (ports, issuer, enrolmentRequest) =>
    catchIssuerError(async () => {
      const server = await verifyServer(ports, issuer, await fetchServerCertificates(ports, issuer));
      return enrol({ ports, issuer, server, request: enrolmentRequest });
    }),

  test: (ports, issuer) =>
    catchIssuerError(async () => {
      const offered = await fetchServerCertificates(ports, issuer);
      if (!offered.some(isCa)) throw new IssuerError('failed', 'the server offers no CA certificate');
      const isPinned = offered.some(({ sha256 }) => sha256 === issuer.fingerprint);
      if (isPinned) await verifyServer(ports, issuer, offered);
      const fingerprint = offered
        .filter(isCa)
        .map(({ sha256, subject }) => ({ id: sha256, name: formatDn(subject) }));
      return { kind: 'connected', choices: { fingerprint } };
    }),
};
