/**
 * Exports the author's public keys as files that recipients' mail clients can import.
 *
 * Certificates go into one `.p7b` with all their issuers: Windows, macOS, Thunderbird and GnuPG import it as a whole,
 * whereas Outlook blocks `.cer`, `.crt` and `.der`. Each OpenPGP key is an armoured file with the media type that
 * Thunderbird offers to import (RFC 3156 §7).
 */

import type { SmallFile } from '#domain/formats/mime/attach-files.ts';
import type { PlannedMail } from '#domain/mail/stages.ts';
import type { SignMethod } from '#domain/policy/facts.ts';
import { requiredKeyKinds } from '#domain/policy/planning/plan-keys.ts';
import { encodeCertificatesOnly } from '#node/formats/crypto/cms/certificates-only.ts';
import { armourKeys } from '#node/formats/crypto/openpgp/armour.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { KeyFiles } from '#node/mail/pipeline/contracts/rewritten-mail.ts';

const NO_KEY_FILES: KeyFiles = { smime: [], openpgp: [] };

/** The key files that the plans require. */
export async function buildKeyFiles(
  { facts, plans, header }: PlannedMail,
  ports: Pick<PipelinePorts, 'callMain'>,
): Promise<KeyFiles> {
  const kinds = requiredKeyKinds(plans);
  const { author } = facts;
  if (kinds.length === 0 || author === null) return NO_KEY_FILES;
  const request = { address: author, kinds, receivedAtMs: header.session.receivedAtMs };
  const { certificates, openPgp } = await ports.callMain('keysToSend', request);
  const bundle = (): SmallFile => ({
    name: `SMIME_${toFileName(author)}.p7b`,
    mediaType: 'application/x-pkcs7-certificates',
    octets: encodeCertificatesOnly(certificates),
  });
  return {
    smime: certificates.length === 0 ? [] : [bundle()],
    openpgp: openPgp.map(({ owner, publicKey }) => ({
      name: `OpenPGP_${toFileName(owner)}.asc`,
      mediaType: 'application/pgp-keys',
      octets: armourKeys([publicKey]),
    })),
  };
}

export const selectKeyFiles = (files: KeyFiles, kinds: readonly SignMethod[] = []): SmallFile[] =>
  kinds.flatMap((kind) => files[kind]);

/** An address can contain characters that some systems do not allow in file names. */
const toFileName = (address: string): string => address.replace(/[^\p{L}\p{N}@.+_-]/gu, '_');
