/**
 * Makes authorities: their keys, their certificates, and the events that record both.
 */
import type { Draft } from '#consensus/event-log.ts';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import {
  type AuthorityFacts,
  type AuthorityPurpose,
  authorityDecider,
  authorityStream,
  ROOT_AUTHORITY_ID,
} from '#domain/pki/certificates/authority.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { ISSUING_STREAM, issuingDecider } from '#domain/pki/certificates/issuing.ts';
import { anchorStream, trustAnchorDecider } from '#domain/pki/certificates/trust-anchor.ts';
import type { Signer } from '#node/formats/crypto/key-operations/port.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { factsOfCertificate } from '#node/formats/crypto/x509/certificate-facts.ts';
import { nameText } from '#node/formats/crypto/x509/distinguished-name.ts';
import {
  type AuthorityName,
  issueRoot,
  issueSubordinate,
} from '#node/formats/crypto/x509/issue-authority.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';
import { type CommandMeta, draftOf } from '#node/storage/ledger/execute.ts';
import type { CaPorts, CaSettings } from './ca-ports.ts';
import { generateKey } from './generate-key.ts';
import { certificateAddress, listAddress } from './published-addresses.ts';

const ROOT_VALIDITY_DAYS = 7305; // Twenty years: partners are given it by hand.
const SUBORDINATE_VALIDITY_DAYS = 3652; // Ten: five generations of people's certificates.

export interface MadeAuthority {
  readonly facts: AuthorityFacts;
  readonly certificate: X509Certificate;
  readonly sign: Signer;
  /** As numbers `from` on of the request's batch. */
  drafts(from: number): Draft[];
}

export async function makeRoot(
  ports: CaPorts,
  settings: CaSettings,
  meta: CommandMeta,
): Promise<MadeAuthority> {
  const authorityId = ROOT_AUTHORITY_ID;
  const key = await makeKey(ports, authorityId, settings.rootKey, meta);
  const { publicKey, sign } = key;
  const request = { ...settings, publicKey, validityDays: ROOT_VALIDITY_DAYS, atMs: meta.atMs };
  const certificate = await issueRoot(request, sign);
  const anchor = anchorFacts(certificate);
  const facts = { authorityId, keyId: key.keyId, crlUrl: settings.crlUrl, ...anchor };
  const added = { type: 'TrustAnchorAdded', ...anchor, at: meta.atMs } as const;
  return {
    facts,
    certificate,
    sign,
    drafts: (from) => [
      created(facts, meta, from),
      key.draft(from + 1),
      draftOf(trustAnchorDecider, anchorStream(certificate.sha256), added, meta, from + 2),
    ],
  };
}

export interface Parent extends Pick<MadeAuthority, 'facts' | 'certificate' | 'sign'> {}

/** It issues from the moment on that its events are recorded. */
export async function makeSubordinate(
  ports: CaPorts,
  parent: Parent,
  { authorityId, purpose, algorithm, name }: SubordinateOrder,
  meta: CommandMeta,
): Promise<MadeAuthority> {
  const { keyId, publicKey, sign, draft } = await makeKey(ports, authorityId, algorithm, meta);
  const { crlUrl } = parent.facts;
  const certificate = await issueSubordinate(
    {
      ...name,
      issuer: parent.certificate,
      purpose,
      publicKey,
      validityDays: SUBORDINATE_VALIDITY_DAYS,
      atMs: meta.atMs,
      crlUrl,
      issuerUrl: certificateAddress(crlUrl),
    },
    parent.sign,
  );
  const own = { authorityId, purpose, keyId, crlUrl: listAddress(crlUrl, authorityId) };
  const facts = { ...own, ...anchorFacts(certificate) };
  const issued = {
    type: 'CertificateIssued',
    authorityId: parent.facts.authorityId,
    ...factsOfCertificate(certificate, keyId),
    at: meta.atMs,
  } as const;
  const chosen = { type: 'IssuingAuthorityChosen', purpose, authorityId, at: meta.atMs } as const;
  return {
    facts,
    certificate,
    sign,
    drafts: (from) => [
      created(facts, meta, from),
      draft(from + 1),
      draftOf(certificateDecider, certificateStream(certificate.sha256), issued, meta, from + 2),
      draftOf(issuingDecider, ISSUING_STREAM, chosen, meta, from + 3),
    ],
  };
}

export interface SubordinateOrder {
  readonly authorityId: string;
  readonly purpose: AuthorityPurpose;
  readonly algorithm: KeyAlgorithm;
  readonly name: AuthorityName;
}

async function makeKey(ports: CaPorts, id: string, algorithm: KeyAlgorithm, meta: CommandMeta) {
  const key = await generateKey(ports, algorithm, { kind: 'authority', id }, 'authority', meta);
  const sign: Signer = (scheme, tbs) => ports.keys.sign({ keyId: key.keyId, scheme, tbs });
  return { ...key, sign };
}

const anchorFacts = (certificate: X509Certificate) => ({
  sha256: certificate.sha256,
  der: toBase64Url(certificate.der),
  subject: nameText(certificate.subject),
  notAfter: certificate.notAfterMs,
});

function created(facts: AuthorityFacts, meta: CommandMeta, index: number): Draft {
  const event = { type: 'AuthorityCreated', ...facts, at: meta.atMs } as const;
  return draftOf(authorityDecider, authorityStream(facts.authorityId), event, meta, index);
}
