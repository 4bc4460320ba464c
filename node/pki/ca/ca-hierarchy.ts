/**
 * The intermediate CAs under our root, created with it at first start, or later for a root that has been issuing
 * directly.
 *
 * One issues user certificates and one the gateway's server certificates, because the Baseline Requirements forbid one
 * CA for both (S/MIME BR §7.1.2.2 g). With both in place, daily operation does not need the root's private key.
 */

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
import {
  appendWithRetry,
  type CommandMeta,
  errorCode,
  metaForStep,
  toNewEvent,
} from '#node/storage/ledger/execute.ts';
import { maxReadableFormat } from '#node/storage/ledger/log/format-gate.ts';
import type { CaPorts, CaSettings } from './ca-ports.ts';
import { collectEvents, generateKey } from './generate-key.ts';
import {
  buildCrlUrl,
  caCertificateUrl,
  createCaSigner,
  type OwnCa,
  readCa,
  readIssuingCas,
} from './own-ca.ts';

const COMMON_NAME_CHARACTERS_MAX = 64; // ub-common-name, RFC 5280 appendix A.1
const HIERARCHY_FORMAT = 3; // The log format (domain/kernel/log-format.ts) that introduced intermediate CAs.

/** `people` is the stored name of the purpose of the CA that issues user certificates. */
const NAME_SUFFIXES: Readonly<Record<CaPurpose, string>> = { people: 'Issuing', servers: 'Servers' };

/** Creates the root and its intermediate CAs unless a root exists. If two gateways race, the first wins. */
export async function ensureRootCa(ports: CaPorts, settings: CaSettings, meta: CommandMeta): Promise<OwnCa> {
  const existing = await readCa(ports);
  if (existing) return existing;
  const { state } = await readIssuingCas(ports);
  const purposes = maxReadableFormat() < HIERARCHY_FORMAT ? [] : (['people', 'servers'] as const);
  const root = createRootCa(ports, settings, meta);
  const subordinates = purposes.map((purpose) =>
    createSubordinateCa(ports, settings, root, purpose, state, meta),
  );
  const newCas = await Promise.all([root, ...subordinates]);
  try {
    await appendWithRetry(ports.ledger, collectEvents(newCas), {
      stream: caStream(ROOT_CA_ID),
      version: 0,
    });
  } catch (error) {
    if (errorCode(error) !== 'version-conflict') throw error; // Another gateway was first.
  }
  const created = await readCa(ports);
  if (!created) throw new Error('the CA that was just recorded is missing from its stream');
  return created;
}

export interface IssuingCaOptions {
  /** The current CA, which is under an external root, goes on issuing. The new one only signs proofs of delivery. */
  readonly keepsIssuer?: boolean;
}

/**
 * Creates a new issuing CA under the root. Its predecessor keeps issuing CRLs. Rejects with LogError
 * `version-conflict`, recording nothing, if another gateway creates one concurrently.
 */
export async function createIssuingCa(
  ports: CaPorts,
  settings: CaSettings,
  purpose: CaPurpose,
  meta: CommandMeta,
  { keepsIssuer = false }: IssuingCaOptions = {},
): Promise<readonly string[]> {
  const root = await ensureRootCa(ports, settings, metaForStep(meta, 'root'));
  const { state, version } = await readIssuingCas(ports);
  const parent = { ...root, sign: createCaSigner(ports, root) };
  // Also create the other intermediate CA if it is missing, so that the root no longer has to issue.
  const missing = (['people', 'servers'] as const).filter(
    (candidate) => candidate === purpose || state[candidate] === ROOT_CA_ID,
  );
  const created = await Promise.all(
    missing.map((missingPurpose) =>
      createSubordinateCa(ports, settings, parent, missingPurpose, state, meta),
    ),
  );
  const newEvents = collectEvents(created);
  if (keepsIssuer) {
    const kept = {
      type: 'IssuingAuthorityChosen',
      purpose,
      authorityId: state[purpose],
      at: meta.atMs,
    } as const;
    newEvents.push(toNewEvent(issuingDecider, ISSUING_STREAM, kept, meta, newEvents.length));
  }
  await appendWithRetry(ports.ledger, newEvents, { stream: ISSUING_STREAM, version });
  return created.map(({ facts }) => facts.authorityId);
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

// Creating CAs: their keys, their certificates and the events that record both.

const ROOT_VALIDITY_DAYS = 7305; // Twenty years, because partners install it by hand.
const SUBORDINATE_VALIDITY_DAYS = 3652; // Ten years: five generations of user certificates.

export interface NewCa {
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

/**
 * The new CA starts issuing as soon as its events are recorded. An RSA key takes seconds, so it can be generated while
 * the issuer is still being created.
 */
export async function createSubordinateCa(
  ports: CaPorts,
  settings: CaSettings,
  issuer: Omit<NewCa, 'buildEvents'> | Promise<NewCa>,
  purpose: CaPurpose,
  issuing: IssuingCas,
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
