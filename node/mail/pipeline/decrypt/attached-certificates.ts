/**
 * Finds certificates that an external user has attached to a message, in the file formats of Windows, macOS and
 * OpenSSL.
 *
 * Anyone can attach anything, so a certificate counts only if it contains the From address. The main thread imports it
 * only if it chains to a trusted CA, and it never replaces a certificate in use.
 */
import { getFileName } from '#domain/formats/mime/attachment.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { type MimeEntity, walkEntities } from '#domain/formats/mime/tree.ts';
import { readKeyFile } from '#node/formats/crypto/key-file.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCertificateBundle } from '#node/formats/crypto/x509/certificate-bundle.ts';
import { allowsMailUsage, bindsAddress, isCa } from '#node/formats/crypto/x509/mail-usage.ts';
import { X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import type { MailContent } from '#node/mail/pipeline/content/content.ts';
import type { UnwrapContext } from './layer.ts';
import { announceSigner } from './report-signer.ts';

const FILES_MAX = 8; // The sender's certificate and its issuers, each in a separate file.
const FILE_BYTES_MAX = 64 * 1024; // A chain of four with long keys takes 10 KB.

const CERTIFICATE_MEDIA_TYPES =
  /^application\/(?:pkix-cert|x-x509-\w+-cert|x-pkcs7-certificates|x-pem-file)$/;
const CERTIFICATE_EXTENSIONS = /\.(?:cer|crt|der|pem|p7b|p7c)$/i;

export async function reportAttachedCertificates(
  message: MailContent,
  context: UnwrapContext,
): Promise<void> {
  const { from } = context;
  if (from === null) return;
  const certificates = [...walkEntities(message.entity)]
    .filter(isCertificateFile)
    .slice(0, FILES_MAX)
    .flatMap((part) => parseCertificateFile(concatChunks(decodedBody(message.octets, part))).certificates);
  const senderCertificate = certificates.find(
    (certificate) =>
      !isCa(certificate) && bindsAddress(certificate, from) && allowsMailUsage(certificate, 'encrypt'),
  );
  if (!senderCertificate) return;
  await announceSigner(context.ports.callMain, {
    address: from,
    capabilities: null,
    certificate: senderCertificate.sha256,
    signedAtMs: null,
    replyCertificate: { certificate: senderCertificate.der, others: certificates.map(({ der }) => der) },
    isAttached: true,
    messageRef: context.messageRef,
  });
}

export const isCertificateFile = (part: MimeEntity): boolean =>
  part.children.length === 0 &&
  (CERTIFICATE_MEDIA_TYPES.test(part.contentType.value) || CERTIFICATE_EXTENSIONS.test(getFileName(part)));

interface CertificateFile {
  readonly certificates: readonly X509Certificate[];
  /** The file also has other or unreadable content. */
  readonly hasOtherContent: boolean;
}

/** Returns no certificates if the content is something else, whatever the file name suggests. */
export function parseCertificateFile(file: Uint8Array): CertificateFile {
  const unreadable = { certificates: [], hasOtherContent: true };
  if (file.length > FILE_BYTES_MAX) return unreadable;
  try {
    const parts = readKeyFile(file);
    const bundles = parts.flatMap((part) => (part.kind === 'certificates' ? [part.octets] : []));
    const entries = readCertificateBundle(bundles);
    return {
      certificates: entries.flatMap((entry) => (entry.ok ? [entry.certificate] : [])),
      hasOtherContent: bundles.length < parts.length || entries.some((entry) => !entry.ok),
    };
  } catch (error) {
    if (error instanceof X509Error) return unreadable;
    throw error;
  }
}
