/** Keys and certificates for a person by the profile of the mail domain, with the events that record them. */

import type { Draft } from '#consensus/event-log.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { domainOfKeys, domainSignerAddress } from '#domain/users/domain-keys.ts';
import type { CertifiedKey, SmimeEquipment } from '#domain/users/person.ts';
import { factsOfCertificate } from '#node/formats/crypto/x509/certificate-facts.ts';
import { issueMailCertificate } from '#node/formats/crypto/x509/issue-certificate.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';
import { type CommandMeta, draftOf, loadState } from '#node/storage/ledger/execute.ts';
import type { CaPorts } from './ca-ports.ts';
import { generateKey } from './generate-key.ts';
import { addressesOfIssuer, authoritySigner, type OwnAuthority } from './own-authority.ts';
import type { ProfileInUse } from './profile-in-use.ts';

export interface CertifiedPerson {
  readonly smime: SmimeEquipment;
  /** Numbered from the index given. */
  drafts(from: number): Draft[];
}

export interface PersonToCertify {
  readonly authority: OwnAuthority;
  readonly profile: ProfileInUse;
  readonly ocspUrl: string | undefined;
  /** Canonical. */
  readonly address: string;
  /** Whose keys are certified again; null: new ones are made. */
  readonly keys: SmimeEquipment | null;
  /** What is good and stays: only what withstands quantum computers is made beside it. */
  readonly present: SmimeEquipment | null;
}

interface ToCertify {
  readonly usage: 'sign' | 'encrypt' | 'both';
  /** Of the key that is there; else a new one is made. */
  readonly keyId?: string | undefined;
  readonly algorithm: KeyAlgorithm;
}

export async function certifyPerson(
  ports: CaPorts,
  person: PersonToCertify,
  meta: CommandMeta,
): Promise<CertifiedPerson> {
  const { present, profile } = person;
  const make = (wanted: readonly ToCertify[]) =>
    Promise.all(wanted.map((one) => certify(ports, person, one, meta)));
  const classical = await make(present ? [] : classicalOf(person));
  const others = await make(
    profile.postQuantum.map((algorithm) => ({
      usage: algorithm.type.startsWith('ml-kem') ? 'encrypt' : 'sign',
      algorithm,
    })),
  );
  const all = [...classical, ...others];
  const { postQuantum: _, ...smime } = present ?? equipmentOf(classical);
  return {
    smime: {
      ...smime,
      ...(others.length > 0 && { postQuantum: others.map(({ certified }) => certified) }),
    },
    drafts(from) {
      const drafts: Draft[] = [];
      for (const one of all) drafts.push(...one.drafts(from + drafts.length));
      return drafts;
    },
  };
}

function classicalOf({ keys, profile, address }: PersonToCertify): ToCertify[] {
  const { algorithm, certificates } = profile;
  // A partner's operator has to take those of a domain by hand: one for all is one to take.
  const wantsTwo = certificates === 'two' && domainOfKeys(address) === null;
  const hasTwo = keys ? keys.signature.keyId !== keys.encryption.keyId : wantsTwo;
  const signature = { algorithm, keyId: keys?.signature.keyId };
  if (!hasTwo) return [{ usage: 'both', ...signature }];
  return [
    { usage: 'sign', ...signature },
    { usage: 'encrypt', algorithm, keyId: keys?.encryption.keyId },
  ];
}

function equipmentOf(made: readonly Certified[]): SmimeEquipment {
  const signature = made[0]!;
  const encryption = made.at(-1)!;
  return {
    signature: signature.certified,
    encryption: encryption.certified,
    notAfter: Math.min(signature.notAfterMs, encryption.notAfterMs),
  };
}

interface Certified {
  readonly certified: CertifiedKey;
  readonly notAfterMs: number;
  drafts(from: number): Draft[];
}

async function certify(
  ports: CaPorts,
  { authority, profile, ocspUrl, address }: PersonToCertify,
  { usage, keyId, algorithm }: ToCertify,
  meta: CommandMeta,
): Promise<Certified> {
  const key = keyId
    ? await recordedKey(ports, keyId)
    : await generateKey(ports, algorithm, { kind: 'person', address }, usage, meta);
  const domain = domainOfKeys(address);
  const certificate = await issueMailCertificate(
    {
      issuer: authority.certificate,
      address,
      alsoNamed: domain === null ? [] : [domainSignerAddress(domain)],
      publicKey: key.publicKey,
      usage,
      organization: profile.organization ?? undefined,
      validityDays: profile.validityDays,
      atMs: meta.atMs,
      ...addressesOfIssuer(authority),
      ocspUrl,
    },
    authoritySigner(ports, authority),
  );
  const { authorityId } = authority.facts;
  const facts = factsOfCertificate(certificate, key.keyId);
  const issued = { type: 'CertificateIssued', authorityId, ...facts, at: meta.atMs } as const;
  const stream = certificateStream(certificate.sha256);
  return {
    certified: { keyId: key.keyId, certificate: certificate.sha256 },
    notAfterMs: certificate.notAfterMs,
    drafts(from) {
      const made = 'draft' in key ? [key.draft(from)] : [];
      return [...made, draftOf(certificateDecider, stream, issued, meta, from + made.length)];
    },
  };
}

async function recordedKey(
  { ledger }: CaPorts,
  keyId: string,
): Promise<{ keyId: string; publicKey: Uint8Array }> {
  const key = await loadState(ledger, keyRecordDecider, keyStream(keyId));
  if (key.status === 'absent') throw new Error(`no key ${keyId} in the log`);
  return { keyId, publicKey: fromBase64Url(key.facts.publicKey) };
}
