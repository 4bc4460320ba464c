/**
 * Who signed a revocation list, where that is not the CA of the certificate in question (RFC 5280 §6.3.3 f): somebody with a
 * path to the same anchor, of which nothing is revoked.
 */
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import type { Crl } from '#node/formats/crypto/x509/crl.ts';
import { listVerdict, type SignedList, signedList } from '#node/formats/crypto/x509/list-verdict.ts';
import { type CertificatePath, findPath } from '#node/formats/crypto/x509/path-builder.ts';
import type { StatusPorts, StatusQuestion } from './status-question.ts';

/** A large list costs 40 ms for each key that it is tried with, and strangers send certificates of any name. */
const SIGNERS_MAX = 4;

type Ports = Pick<StatusPorts, 'authorities' | 'lists' | 'local' | 'nowMs'>;

/** Null for a list that nobody signed who may. */
export function signedFor(ports: Ports, question: StatusQuestion, url: string, crl: Crl): SignedList | null {
  const byIssuer = signedList(crl, question.issuer);
  if (byIssuer) return byIssuer;
  const path = pathOfSigner(ports, question, crl);
  if (path === null || !isGood(ports, path, url)) return null;
  return signedList(crl, question.issuer, { signer: path[0] as X509Certificate, url });
}

/** Where lists about the signer are; none when the CA itself signed. */
export function listsAboutSigner(ports: Ports, question: StatusQuestion, crl: Crl): readonly string[] {
  if (signedList(crl, question.issuer)) return [];
  const path = pathOfSigner(ports, question, crl) ?? [];
  return path.slice(0, -1).flatMap(({ extensions }) => extensions.crlUrls);
}

function pathOfSigner(
  { authorities, nowMs }: Ports,
  { anchor, others }: StatusQuestion,
  crl: Crl,
): CertificatePath | null {
  const named = [
    ...authorities.pool.named(crl.issuer.key),
    ...others.filter((one) => one.subject.key === crl.issuer.key),
  ];
  const signer = named.slice(0, SIGNERS_MAX).find((one) => crl.isSignedBy(one));
  if (!signer) return null;
  const intermediates = new CertificatePool([...others, ...authorities.pool.all()]);
  const request = { usage: null, atMs: nowMs(), anchors: new CertificatePool([anchor]), intermediates };
  const found = findPath(signer, request);
  return found.ok ? found.path : null;
}

/** By the lists that their own CAs signed. `url`: of the list in question, which cannot speak for its own signer. */
function isGood({ authorities, lists, local, nowMs }: Ports, path: CertificatePath, url: string): boolean {
  return path.slice(0, -1).every((certificate, index) => {
    const issuer = path[index + 1] as X509Certificate;
    const own = authorities.statusOf(certificate, issuer, nowMs());
    if (own) return own.kind === 'good';
    const urls = certificate.extensions.crlUrls.filter((one) => one !== url);
    const found = [...lists.at(urls).map(({ crl }) => crl), ...local.of(issuer.subject.key)];
    const about = found.flatMap((crl) => signedList(crl, issuer) ?? []);
    const { kind } = listVerdict(about, certificate, nowMs());
    // Where nobody says anything about him, he may sign.
    return kind === 'good' || (kind === 'unknown' && urls.length === 0);
  });
}
