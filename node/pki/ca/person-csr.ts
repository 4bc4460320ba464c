/**
 * Creates a CSR file for a user's certificate from an external CA. The key is generated here and never leaves; the
 * certificate is later imported like any other. Until then the user signs as before.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { keyStream } from '#domain/pki/keys/key-record.ts';
import { mailDomainDecider, mailDomainStream } from '#domain/users/mail-domain.ts';
import { type PersonRefusal, personDecider, personStream } from '#domain/users/person.ts';
import { type Der, sequence } from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { extension, schemeForSpki } from '#node/formats/crypto/x509/certificate-content.ts';
import { writeCertificateRequest } from '#node/formats/crypto/x509/certificate-request.ts';
import { writeName } from '#node/formats/crypto/x509/distinguished-name.ts';
import { commonNameOf, mailboxName } from '#node/formats/crypto/x509/issue-certificate.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';
import {
  appendWithRetry,
  type CommandMeta,
  execute,
  loadState,
  metaForStep,
} from '#node/storage/ledger/execute.ts';
import type { CaPorts, CaSettings } from './ca-ports.ts';
import { profileFor } from './effective-profile.ts';
import { generateKey, type KeyToRecord } from './generate-key.ts';

export type PersonRequestResult =
  /** PKCS#10, DER. */
  | { readonly kind: 'done'; readonly request: Uint8Array }
  | { readonly kind: 'refused'; readonly refusal: PersonRefusal | 'not-our-domain' };

export async function requestForPerson(
  ports: CaPorts,
  settings: CaSettings,
  person: { readonly address: string; readonly name: string },
  meta: CommandMeta,
): Promise<PersonRequestResult> {
  const created = await makePersonRequest(ports, settings, person, meta);
  if (created.kind === 'refused') return created;
  const { key, request } = created;
  await appendWithRetry(ports.ledger, [key.draft(0)], { stream: keyStream(key.keyId), version: 0 });
  return { kind: 'done', request };
}

/**
 * Enrols the user if necessary, but does not record the key. `subject` is that of the certificate being renewed.
 * `algorithm` overrides the profile's.
 */
export async function makePersonRequest(
  ports: CaPorts,
  settings: CaSettings,
  person: {
    readonly address: string;
    readonly name: string;
    readonly subject?: Der | undefined;
    readonly algorithm?: KeyAlgorithm | undefined;
    readonly requiresRsa?: boolean | undefined;
  },
  meta: CommandMeta,
): Promise<
  { kind: 'done'; key: KeyToRecord; request: Uint8Array } | Extract<PersonRequestResult, { kind: 'refused' }>
> {
  const address = addressKey(person.address);
  const name = address.slice(address.lastIndexOf('@') + 1);
  const domain = await loadState(ports.ledger, mailDomainDecider, mailDomainStream(name));
  if (domain.status !== 'ours') return { kind: 'refused', refusal: 'not-our-domain' };
  const { language } = domain.settings;
  const enrol = { type: 'EnrolPerson', address, name: person.name, language, at: meta.atMs } as const;
  const enrolled = await execute(ports.ledger, personDecider, personStream(address), enrol, meta);
  if (enrolled.kind === 'refused') return enrolled;
  const wanted = person.algorithm ?? (await profileFor(ports, settings, name, domain.settings)).algorithm;
  const algorithm: KeyAlgorithm =
    person.requiresRsa && wanted.type !== 'rsa' ? { type: 'rsa', bits: 3072 } : wanted;
  const keyMeta = metaForStep(meta, 'key');
  const key = await generateKey(ports, algorithm, { kind: 'person', address }, 'both', keyMeta);
  const request = await writeCertificateRequest(
    {
      subject: person.subject ?? writeName(commonNameOf(address)),
      publicKey: key.publicKey,
      extensions: [extension(OID.subjectAltName, sequence(mailboxName(address)))],
    },
    schemeForSpki(key.publicKey),
    (scheme, tbs) => ports.keys.sign({ keyId: key.keyId, scheme, tbs }),
  );
  return { kind: 'done', key, request };
}
