/** Creates a root or intermediate CA: its key, its certificate and the events that record both. The caller appends them. */

import type { NewEvent } from '#consensus/event-log.ts';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import {
  type CaDetails,
  type CaPurpose,
  caDecider,
  caStream,
  ROOT_CA_ID,
} from '#domain/pki/certificates/certificate-authority.ts';
import {
  ISSUING_STREAM,
  type IssuingCas,
  issuingDecider,
  nextCaNumber,
} from '#domain/pki/certificates/issuing.ts';
import { anchorStream, trustAnchorDecider } from '#domain/pki/certificates/trust-anchor.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { Signer } from '#node/formats/crypto/key-operations/port.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { attributeValues, formatDn } from '#node/formats/crypto/x509/distinguished-name.ts';
import { type CaName, issueRoot, issueSubordinate } from '#node/formats/crypto/x509/issue-ca-certificate.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';
import { type CommandMeta, toNewEvent } from '#node/storage/ledger/execute.ts';
import type { CaPorts, CaSettings } from './ca-ports.ts';
import { generateKey } from './generate-key.ts';
import { buildCrlUrl, caCertificateUrl } from './own-ca.ts';

const COMMON_NAME_CHARACTERS_MAX = 64; // ub-common-name, RFC 5280 appendix A.1
const ROOT_VALIDITY_DAYS = 7305; // Twenty years, because partners install it by hand.
const SUBORDINATE_VALIDITY_DAYS = 3652; // Ten years: five generations of user certificates.

/** `people` is the stored name of the purpose of the CA that issues user certificates. */
const NAME_SUFFIXES: Readonly<Record<CaPurpose, string>> = { people: 'Issuing', servers: 'Servers' };

interface NewCa {
  readonly facts: CaDetails;
  readonly certificate: X509Certificate;
  readonly sign: Signer;
  /** The events, numbered from `firstIndex` within the request's batch. */
  buildEvents(firstIndex: number): NewEvent[];
}

export async function createRootCa(ports: CaPorts, settings: CaSettings, meta: CommandMeta): Promise<NewCa> {
  const authorityId = ROOT_CA_ID;
  const key = await generateCaKey(ports, authorityId, settings.rootKey, meta);
  const { publicKey, sign } = key;
  const request = { ...settings, publicKey, validityDays: ROOT_VALIDITY_DAYS, atMs: meta.atMs };
  const certificate = await issueRoot(request, sign);
  const anchor = toAnchorDetails(certificate);
  const facts = { authorityId, keyId: key.keyId, crlUrl: settings.crlUrl, ...anchor };
  const added = { type: 'TrustAnchorAdded', ...anchor, at: meta.atMs } as const;
  return {
    facts,
    certificate,
    sign,
    buildEvents: (firstIndex) => [
      buildCaCreatedEvent(facts, meta, firstIndex),
      key.buildEvent(firstIndex + 1),
      toNewEvent(trustAnchorDecider, anchorStream(certificate.sha256), added, meta, firstIndex + 2),
    ],
  };
}

interface SubordinateCaRequest {
  /** An RSA key takes seconds, so it can be generated while the issuer is still being created. */
  readonly issuer: Omit<NewCa, 'buildEvents'> | Promise<NewCa>;
  readonly purpose: CaPurpose;
  readonly issuing: IssuingCas;
}

/** The new CA starts issuing as soon as its events are recorded. */
export async function createSubordinateCa(
  ports: CaPorts,
  settings: CaSettings,
  { issuer, purpose, issuing }: SubordinateCaRequest,
  meta: CommandMeta,
): Promise<NewCa> {
  const number = nextCaNumber(issuing, purpose);
  const authorityId = `${purpose}-${number}`;
  const algorithm = purpose === 'people' ? settings.issuingKey : settings.serversKey;
  const { keyId, publicKey, sign, buildEvent } = await generateCaKey(ports, authorityId, algorithm, meta);
  const parent = await issuer;
  const name = buildSubordinateName(parent.certificate, `${NAME_SUFFIXES[purpose]} ${number}`);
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
      issuerUrl: caCertificateUrl(crlUrl),
    },
    parent.sign,
  );
  const identity = { authorityId, purpose, keyId, crlUrl: buildCrlUrl(crlUrl, authorityId) };
  const facts = { ...identity, ...toAnchorDetails(certificate) };
  const issued = {
    type: 'CertificateIssued',
    authorityId: parent.facts.authorityId,
    ...toCertificateDetails(certificate, keyId),
    at: meta.atMs,
  } as const;
  const chosen = { type: 'IssuingAuthorityChosen', purpose, authorityId, at: meta.atMs } as const;
  return {
    facts,
    certificate,
    sign,
    buildEvents: (firstIndex) => [
      buildCaCreatedEvent(facts, meta, firstIndex),
      buildEvent(firstIndex + 1),
      toNewEvent(certificateDecider, certificateStream(certificate.sha256), issued, meta, firstIndex + 2),
      toNewEvent(issuingDecider, ISSUING_STREAM, chosen, meta, firstIndex + 3),
    ],
  };
}

/** The root's name plus a suffix, since CA names must be unique (S/MIME BR §7.1.4.3.1 a). */
export function buildSubordinateName({ subject }: X509Certificate, suffix: string): CaName {
  const readAttribute = (type: string): string => attributeValues(subject, type)[0] ?? '';
  const maxLength = COMMON_NAME_CHARACTERS_MAX - suffix.length - 1;
  return {
    commonName: `${[...readAttribute(OID.commonName)].slice(0, maxLength).join('').trim()} ${suffix}`,
    organization: readAttribute(OID.organizationName),
    country: readAttribute(OID.countryName),
  };
}

async function generateCaKey(ports: CaPorts, id: string, algorithm: KeyAlgorithm, meta: CommandMeta) {
  const key = await generateKey(ports, algorithm, { kind: 'authority', id }, 'authority', meta);
  const sign: Signer = (scheme, tbs) => ports.keys.sign({ keyId: key.keyId, scheme, tbs });
  return { ...key, sign };
}

const toAnchorDetails = (certificate: X509Certificate) => ({
  sha256: certificate.sha256,
  der: toBase64Url(certificate.der),
  subject: formatDn(certificate.subject),
  notAfter: certificate.notAfterMs,
});

function buildCaCreatedEvent(facts: CaDetails, meta: CommandMeta, index: number): NewEvent {
  const event = { type: 'AuthorityCreated', ...facts, at: meta.atMs } as const;
  return toNewEvent(caDecider, caStream(facts.authorityId), event, meta, index);
}
