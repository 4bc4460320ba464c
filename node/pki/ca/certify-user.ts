/** Creates a user's keys and certificates according to the mail domain's profile, with the events that record them. */

import type { NewEvent } from '#consensus/event-log.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { domainSignerAddress, parseDomainKeysAddress } from '#domain/users/domain-keys.ts';
import type { CertifiedKey, SmimeKeys } from '#domain/users/user.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { issueMailCertificate } from '#node/formats/crypto/x509/issue-certificate.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';
import { type CommandMeta, loadState, toNewEvent } from '#node/storage/ledger/execute.ts';
import type { CaPorts } from './ca-ports.ts';
import type { EffectiveProfile } from './effective-profile.ts';
import { collectEvents, generateKey } from './generate-key.ts';
import { createCaSigner, issuerUrls, type OwnCa } from './own-ca.ts';

export interface CertifiedUser {
  readonly smime: SmimeKeys;
  /** The events, numbered from the given index. */
  buildEvents(firstIndex: number): NewEvent[];
}

interface UserCertificationRequest {
  readonly ca: OwnCa;
  readonly profile: EffectiveProfile;
  readonly ocspUrl: string | undefined;
  /** Canonical. */
  readonly address: string;
  /** The keys to certify again, or null to generate new ones. */
  readonly keysToRecertify: SmimeKeys | null;
  /** The IDs of those `keysToRecertify` that must be replaced instead. */
  readonly replacedKeyIds: readonly string[];
  /** Valid keys to keep. Only the post-quantum keys are added. */
  readonly validKeys: SmimeKeys | null;
}

interface KeyRequest {
  readonly usage: 'sign' | 'encrypt' | 'both';
  /** An existing key. If absent, a new one is generated. */
  readonly keyId?: string | undefined;
  readonly algorithm: KeyAlgorithm;
}

export async function certifyUser(
  ports: CaPorts,
  user: UserCertificationRequest,
  meta: CommandMeta,
): Promise<CertifiedUser> {
  const { validKeys, profile } = user;
  const certifyAll = (requests: readonly KeyRequest[]) =>
    Promise.all(requests.map((request) => certifyKey(ports, user, request, meta)));
  const classical = await certifyAll(validKeys ? [] : classicalKeyRequests(user));
  const postQuantumKeys = await certifyAll(
    profile.postQuantum.map((algorithm) => ({
      usage: algorithm.type.startsWith('ml-kem') ? 'encrypt' : 'sign',
      algorithm,
    })),
  );
  const { postQuantum: _, ...smime } = validKeys ?? toSmimeKeys(classical);
  return {
    smime: {
      ...smime,
      ...(postQuantumKeys.length > 0 && { postQuantum: postQuantumKeys.map(({ certified }) => certified) }),
    },
    buildEvents: (firstIndex) => collectEvents([...classical, ...postQuantumKeys], firstIndex),
  };
}

function classicalKeyRequests({
  keysToRecertify,
  replacedKeyIds,
  profile,
  address,
}: UserCertificationRequest): KeyRequest[] {
  const unlessReplaced = (keyId: string | undefined): string | undefined =>
    keyId && replacedKeyIds.includes(keyId) ? undefined : keyId;
  const signingKeyId = unlessReplaced(keysToRecertify?.signature.keyId);
  const decryptionKeyId = unlessReplaced(keysToRecertify?.encryption.keyId);
  const { algorithm, certificates } = profile;
  // Partners must install domain certificates by hand, so a domain gets only one.
  const prefersSeparateKeys = certificates === 'two' && parseDomainKeysAddress(address) === null;
  const keepsKey = Boolean(signingKeyId ?? decryptionKeyId);
  const hasSeparateKeys = keepsKey ? signingKeyId !== decryptionKeyId : prefersSeparateKeys;
  const signature = { algorithm, keyId: signingKeyId };
  if (!hasSeparateKeys) return [{ usage: 'both', ...signature }];
  return [
    { usage: 'sign', ...signature },
    { usage: 'encrypt', algorithm, keyId: decryptionKeyId },
  ];
}

function toSmimeKeys(created: readonly IssuedKey[]): SmimeKeys {
  const signature = created[0]!;
  const encryption = created.at(-1)!;
  return {
    signature: signature.certified,
    encryption: encryption.certified,
    notAfter: Math.min(signature.notAfterMs, encryption.notAfterMs),
  };
}

interface IssuedKey {
  readonly certified: CertifiedKey;
  readonly notAfterMs: number;
  buildEvents(firstIndex: number): NewEvent[];
}

async function certifyKey(
  ports: CaPorts,
  { ca, profile, ocspUrl, address }: UserCertificationRequest,
  { usage, keyId, algorithm }: KeyRequest,
  meta: CommandMeta,
): Promise<IssuedKey> {
  const key = keyId
    ? await loadRecordedKey(ports, keyId)
    : await generateKey(ports, algorithm, { kind: 'person', address }, usage, meta);
  const domain = parseDomainKeysAddress(address);
  const certificate = await issueMailCertificate(
    {
      issuer: ca.certificate,
      address,
      aliases: domain === null ? [] : [domainSignerAddress(domain)],
      publicKey: key.publicKey,
      usage,
      organization: profile.organization ?? undefined,
      validityDays: profile.validityDays,
      atMs: meta.atMs,
      ...issuerUrls(ca),
      ocspUrl,
    },
    createCaSigner(ports, ca),
  );
  const { authorityId } = ca.facts;
  const facts = toCertificateDetails(certificate, key.keyId);
  const issued = { type: 'CertificateIssued', authorityId, ...facts, at: meta.atMs } as const;
  const stream = certificateStream(certificate.sha256);
  return {
    certified: { keyId: key.keyId, certificate: certificate.sha256 },
    notAfterMs: certificate.notAfterMs,
    buildEvents(firstIndex) {
      const created = 'buildEvent' in key ? [key.buildEvent(firstIndex)] : [];
      return [...created, toNewEvent(certificateDecider, stream, issued, meta, firstIndex + created.length)];
    },
  };
}

async function loadRecordedKey(
  { ledger }: CaPorts,
  keyId: string,
): Promise<{ keyId: string; publicKey: Uint8Array }> {
  const key = await loadState(ledger, keyRecordDecider, keyStream(keyId));
  if (key.status === 'absent') throw new Error(`no key ${keyId} in the log`);
  return { keyId, publicKey: fromBase64Url(key.facts.publicKey) };
}
