/**
 * Whether one certificate is revoked, from all who may say it: our own authorities by the log, lists in a local folder, the
 * responder and the lists that the certificate names.
 *
 * A responder is asked first, since its answer is small and of today; lists are fetched when it is slow or says nothing.
 * Who says "revoked" is believed whatever the others say. Nobody's silence is taken for "good".
 */

import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import type { Crl } from '#node/formats/crypto/x509/crl.ts';
import {
  type ListVerdict,
  listVerdict,
  type SignedList,
  signedList,
} from '#node/formats/crypto/x509/crl-verdict.ts';
import { type CertificatePath, findPath } from '#node/formats/crypto/x509/path-builder.ts';
import { tryParse, X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import { within } from '#node/platform/fetch/within.ts';
import type { FetchedLists } from './crl-cache.ts';
import type { FetchIssuers } from './issuer-cache.ts';
import type { KnownAuthorities } from './known-authorities.ts';
import type { LocalLists } from './local-crls.ts';
import type { Responders } from './ocsp-client.ts';
import type { CertificateStatus, ValidatePort } from './port.ts';

// The question whether a certificate is revoked, and who may know it.

export interface StatusPorts {
  readonly authorities: Pick<KnownAuthorities, 'statusOf' | 'pool'>;
  readonly local: LocalLists;
  readonly lists: FetchedLists;
  readonly responders: Responders;
  readonly nowMs: () => number;
}

export interface StatusQuestion {
  readonly certificate: X509Certificate;
  readonly issuer: X509Certificate;
  /** Of the path: who signs a list must stand below it, too. */
  readonly anchor: X509Certificate;
  readonly others: readonly X509Certificate[];
}

/** A large list costs 40 ms for each key that it is tried with, and strangers send certificates of any name. */
const SIGNERS_MAX = 4;

type Ports = Pick<StatusPorts, 'authorities' | 'lists' | 'local' | 'nowMs'>;

/** Null for a list that nobody signed who may. */
function signedFor(ports: Ports, question: StatusQuestion, url: string, crl: Crl): SignedList | null {
  const byIssuer = signedList(crl, question.issuer);
  if (byIssuer) return byIssuer;
  const path = pathOfSigner(ports, question, crl);
  if (path === null || !isGood(ports, path, url)) return null;
  return signedList(crl, question.issuer, { signer: path[0] as X509Certificate, url });
}

/** Where lists about the signer are; none when the CA itself signed. */
function listsAboutSigner(ports: Ports, question: StatusQuestion, crl: Crl): readonly string[] {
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

const HEAD_START_MS = 2_000; // A responder that is well answers within some hundred.
const REFRESH_PATIENCE_MS = 3_000;

type Definite = Exclude<CertificateStatus, { kind: 'unknown' }>;

/** Never rejects for a server's sake. What is still under way after `patienceMs` is known to the next question. */
export async function certificateStatus(
  ports: StatusPorts,
  question: StatusQuestion,
  patienceMs: number,
): Promise<CertificateStatus> {
  const { certificate, issuer } = question;
  const own = ports.authorities.statusOf(certificate, issuer, ports.nowMs());
  if (own) return own;
  const local = localListsSay(ports, question);
  if (local.kind !== 'unknown') return local;
  const urls = listUrls(certificate);
  const { ocspUrls } = certificate.extensions;
  if (urls.length + ocspUrls.length === 0) {
    const why = 'the certificate names no list and no responder';
    const hasList = ports.local.of(issuer.subject.key).length > 0;
    return { kind: 'unknown', why, nobodySays: true, ...(!hasList && { forAllOfIssuer: true }) };
  }
  let here = listsSay(ports, question, urls);
  if (here.kind === 'revoked' && here.reason === 'certificateHold') {
    // A later CRL may have lifted the hold (RFC 5280 §5.3.1).
    await within(Math.min(patienceMs, REFRESH_PATIENCE_MS), fetchedListsSay(ports, question, urls));
    here = listsSay(ports, question, urls);
  }
  if (here.kind === 'revoked') return here;
  const whys: string[] = [];
  const asked = askServers(ports, question, whys, Math.min(HEAD_START_MS, patienceMs / 2));
  // While an earlier list is current, nobody waits long for a newer one.
  const waitMs = here.kind === 'good' ? Math.min(patienceMs, REFRESH_PATIENCE_MS) : patienceMs;
  const definite = await within(waitMs, asked);
  if (definite) return definite;
  const afterwards = listsSay(ports, question, urls);
  if (afterwards.kind !== 'unknown') return afterwards;
  const untilMs = ports.responders.goodUntil(certificate, issuer);
  if (untilMs > ports.nowMs()) return { kind: 'good', untilMs };
  const problems = [...whys, ...ports.lists.problems(urls)];
  const why = problems.join('; ') || 'no current list speaks about the certificate';
  return { kind: 'unknown', why, nobodySays: false };
}

const listUrls = ({ extensions }: X509Certificate): string[] => [
  ...new Set([...extensions.crlUrls, ...extensions.deltaUrls]),
];

async function askServers(
  ports: StatusPorts,
  question: StatusQuestion,
  whys: string[],
  headStartMs: number,
): Promise<Definite | null> {
  const { certificate } = question;
  const hasResponder = certificate.extensions.ocspUrls.length > 0;
  const answered = hasResponder ? responderSays(ports, question, whys) : Promise.resolve(null);
  const inTime = await within(headStartMs, answered);
  if (inTime) return inTime;
  return firstDefinite([answered, fetchedListsSay(ports, question, listUrls(certificate))]);
}

/** The first that is not null; null when all are. */
function firstDefinite(asked: readonly Promise<Definite | null>[]): Promise<Definite | null> {
  const definite = asked.map(async (one) => (await one) ?? Promise.reject(new Error('nothing definite')));
  return Promise.any(definite).catch(() => null);
}

async function responderSays(
  ports: StatusPorts,
  { certificate, issuer, anchor, others }: StatusQuestion,
  whys: string[],
): Promise<Definite | null> {
  const said = await ports.responders.ask(certificate, issuer);
  if (said.kind === 'none') {
    whys.push(said.why);
    return null;
  }
  if (said.delegate) {
    const { crlUrls } = said.delegate.extensions;
    const asked = { certificate: said.delegate, issuer, anchor, others };
    const delegate = crlUrls.length === 0 ? null : await fetchedListsSay(ports, asked, crlUrls);
    // One that names no list is vouched for by its short life (RFC 6960 §4.2.2.2.1).
    if (crlUrls.length > 0 && delegate?.kind !== 'good') {
      whys.push('it is not known whether the certificate of the responder is revoked');
      return null;
    }
  }
  if (said.kind === 'good') return { kind: 'good', untilMs: said.untilMs };
  const { kind, atMs, reason, invalidFromMs } = said;
  return { kind, atMs, reason, ...(invalidFromMs !== undefined && { invalidFromMs }) };
}

async function fetchedListsSay(
  ports: StatusPorts,
  question: StatusQuestion,
  urls: readonly string[],
): Promise<Definite | null> {
  await ports.lists.refresh(urls);
  // Lists say where changes to them are, and another signer than the CA may be revoked itself.
  const found = ports.lists.at(urls);
  const more = found.flatMap(({ crl }) => [...crl.deltaUrls, ...listsAboutSigner(ports, question, crl)]);
  await ports.lists.refresh(more);
  const said = listsSay(ports, question, urls);
  return said.kind === 'unknown' ? null : said;
}

/** What an administrator has put here stands for what is at the addresses of the certificate. */
function localListsSay(ports: StatusPorts, question: StatusQuestion): ListVerdict {
  const { issuer, extensions } = question.certificate;
  const [url = ''] = extensions.crlUrls;
  const signed = ports.local.of(issuer.key).flatMap((crl) => signedFor(ports, question, url, crl) ?? []);
  return listVerdict(signed, question.certificate, ports.nowMs());
}

/** By what was fetched before. */
function listsSay(ports: StatusPorts, question: StatusQuestion, urls: readonly string[]): ListVerdict {
  const found = ports.lists.at(urls);
  const changes = ports.lists.at(found.flatMap(({ crl }) => crl.deltaUrls));
  const signed = [...found, ...changes].flatMap(({ url, crl }) => signedFor(ports, question, url, crl) ?? []);
  return listVerdict(signed, question.certificate, ports.nowMs());
}

/** ValidatePort from what is known here and what servers say. */
export function validation(ports: StatusPorts, fetchIssuers: FetchIssuers): ValidatePort {
  return {
    issuersOf: ({ certificate }) => fetchIssuers(certificate),
    async statusOf({ path, others, patienceMs }) {
      const certificates = path.map((der) => readCertificate(der));
      const anchor = certificates.at(-1);
      if (!anchor) return [];
      const along = others.flatMap(readable);
      return Promise.all(
        certificates.slice(0, -1).map((certificate, index) => {
          const issuer = certificates[index + 1] ?? anchor;
          return certificateStatus(ports, { certificate, issuer, anchor, others: along }, patienceMs);
        }),
      );
    },
  };
}

/** Material of strangers: what cannot be read does not help. */
function readable(der: Uint8Array): X509Certificate[] {
  const certificate = tryParse(() => readCertificate(der));
  return certificate instanceof X509Error ? [] : [certificate];
}
