/**
 * Creates a CSR file for a user's certificate from an external CA. The key is generated here and never leaves; the
 * certificate is later imported like any other. Until then the user signs as before.
 */

import { addressKey, getDomain } from '#domain/formats/address/address.ts';
import { keyStream } from '#domain/pki/keys/key-record.ts';
import { mailDomainDecider, mailDomainStream } from '#domain/users/mail-domain.ts';
import { type UserRefusal, userDecider, userStream } from '#domain/users/user.ts';
import { type Der, sequence } from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { extension, schemeForSpki } from '#node/formats/crypto/x509/certificate-content.ts';
import { writeCertificateRequest } from '#node/formats/crypto/x509/certificate-request.ts';
import { writeName } from '#node/formats/crypto/x509/distinguished-name.ts';
import { commonNameAttributes, mailboxName } from '#node/formats/crypto/x509/issue-certificate.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';
import {
  appendWithRetry,
  type CommandMeta,
  execute,
  loadState,
  metaForStep,
} from '#node/storage/ledger/execute.ts';
import type { CaPorts, CaSettings } from './ca-ports.ts';
import { resolveProfile } from './effective-profile.ts';
import { generateKey, type KeyToRecord } from './generate-key.ts';

export type UserCsrResult =
  /** PKCS#10, DER. */
  | { readonly kind: 'done'; readonly request: Uint8Array }
  | { readonly kind: 'refused'; readonly refusal: UserRefusal | 'not-our-domain' };

export async function requestUserCertificate(
  ports: CaPorts,
  settings: CaSettings,
  user: { readonly address: string; readonly name: string },
  meta: CommandMeta,
): Promise<UserCsrResult> {
  const created = await createUserCsr(ports, settings, user, meta);
  if (created.kind === 'refused') return created;
  const { key, request } = created;
  await appendWithRetry(ports.ledger, [key.buildEvent(0)], { stream: keyStream(key.keyId), version: 0 });
  return { kind: 'done', request };
}

/**
 * Enrols the user if necessary, but does not record the key. `subject` is that of the certificate being renewed.
 * `algorithm` overrides the profile's.
 */
export async function createUserCsr(
  ports: CaPorts,
  settings: CaSettings,
  user: {
    readonly address: string;
    readonly name: string;
    readonly subject?: Der | undefined;
    readonly algorithm?: KeyAlgorithm | undefined;
    readonly requiresRsa?: boolean | undefined;
  },
  meta: CommandMeta,
): Promise<
  { kind: 'done'; key: KeyToRecord; request: Uint8Array } | Extract<UserCsrResult, { kind: 'refused' }>
> {
  const address = addressKey(user.address);
  const domainName = getDomain(address);
  const domain = await loadState(ports.ledger, mailDomainDecider, mailDomainStream(domainName));
  if (domain.status !== 'active') return { kind: 'refused', refusal: 'not-our-domain' };
  const { language } = domain.settings;
  const enrol = { type: 'EnrolPerson', address, name: user.name, language, at: meta.atMs } as const;
  const enrolled = await execute(ports.ledger, userDecider, userStream(address), enrol, meta);
  if (enrolled.kind === 'refused') return enrolled;
  const preferred =
    user.algorithm ?? (await resolveProfile(ports, settings, domainName, domain.settings)).algorithm;
  const algorithm: KeyAlgorithm =
    user.requiresRsa && preferred.type !== 'rsa' ? { type: 'rsa', bits: 3072 } : preferred;
  const keyMeta = metaForStep(meta, 'key');
  const key = await generateKey(ports, algorithm, { kind: 'person', address }, 'both', keyMeta);
  const request = await writeCertificateRequest(
    {
      subject: user.subject ?? writeName(commonNameAttributes(address)),
      publicKey: key.publicKey,
      extensions: [extension(OID.subjectAltName, sequence(mailboxName(address)))],
    },
    schemeForSpki(key.publicKey),
    (scheme, tbs) => ports.keys.sign({ keyId: key.keyId, scheme, tbs }),
  );
  return { kind: 'done', key, request };
}
