/**
 * Builds the demo partner's signed and encrypted reply to a message.
 *
 * S/MIME replies are encrypted to the certificate included in the signature, OpenPGP replies to the sender's known
 * public key. Fails with `not-answerable` if there is neither, or if the message is not addressed to the partner.
 */
import { randomUUID } from 'node:crypto';
import {
  multipartSigned,
  pgpEncrypted,
  pkcs7Mime,
  pkcs7SignaturePart,
} from '#domain/formats/mime/compose.ts';
import { formatHeaderDate, structuredField, textField } from '#domain/formats/mime/header.ts';
import { concatChunks, utf8Bytes } from '#domain/formats/mime/text.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { chooseEncryptionAlgorithms, chooseScheme } from '#node/formats/crypto/cms/choose-algorithms.ts';
import { createEnvelope } from '#node/formats/crypto/cms/envelope.ts';
import { micalgParameter, signDetached } from '#node/formats/crypto/cms/sign.ts';
import { encryptOpenPgp } from '#node/formats/crypto/openpgp/encrypt.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { allowsMailUsage, bindsAddress } from '#node/formats/crypto/x509/mail-usage.ts';
import { textEntity } from '#node/mail/pipeline/decrypt/bare-entities.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { DEMO_PARTNER, DEMO_PARTNER_NAME, DEMO_PARTNER_PGP } from './demo-material.ts';
import type { DemoPartner } from './demo-partner.ts';
import { createPartnerPort } from './partner-port.ts';
import { type ReadRequest, readAsPartner } from './read-as-partner.ts';

const REPLY_TEXT =
  'Hello,\n\nThank you, your message arrived safely.\nThis reply is signed and encrypted, too.\n\nBob\n';
const NO_FIELDS = new Uint8Array(0);

interface Reply {
  readonly raw: Uint8Array;
  readonly from: string;
  readonly to: string;
}

export async function replyAsPartner(
  layout: Layout,
  partner: DemoPartner,
  sender: string | null,
  request: ReadRequest,
): Promise<Reply> {
  const { view, certificates } = await readAsPartner(layout, partner, request);
  if (sender === null) throw cannotReplyError('The message has no sender to reply to.');
  const from = [DEMO_PARTNER, DEMO_PARTNER_PGP].find((address) => request.recipients.includes(address));
  if (!from) throw cannotReplyError('The message is not addressed to the demo partner.');
  const outer = buildOuterFields(from, sender, view.subject, request.atMs);
  const raw =
    from === DEMO_PARTNER
      ? await buildSmimeReply(partner, outer, pickEncryptionCertificate(sender, certificates), request.atMs)
      : await buildOpenPgpReply(partner, outer, request.trustStore.openPgpKeys, request.atMs);
  return { raw, from, to: sender };
}

function buildOuterFields(from: string, to: string, subject: string, atMs: number): Uint8Array {
  return Buffer.concat([
    structuredField('From', `${DEMO_PARTNER_NAME} <${from}>`),
    structuredField('To', `<${to}>`),
    textField('Subject', /^re:/i.test(subject) ? subject : `Re: ${subject}`),
    structuredField('Date', formatHeaderDate(atMs)),
    structuredField('Message-ID', `<${randomUUID()}@partner.example>`),
    structuredField('MIME-Version', '1.0'),
  ]);
}

const replyContent = (): Uint8Array => concatChunks(textEntity('utf-8', [utf8Bytes(REPLY_TEXT)]));

/** Picks the sender's newest encryption certificate from those in the signature (RFC 8551 §2.5.3). */
function pickEncryptionCertificate(sender: string, certificates: readonly Uint8Array[]): X509Certificate {
  const candidates = certificates
    .map((der) => readCertificate(der))
    .filter((certificate) => bindsAddress(certificate, sender) && allowsMailUsage(certificate, 'encrypt'))
    .sort((a, b) => b.notBeforeMs - a.notBeforeMs);
  if (!candidates[0])
    throw cannotReplyError('The message is not signed, so the certificate of the sender is unknown.');
  return candidates[0];
}

async function buildSmimeReply(
  partner: DemoPartner,
  outer: Uint8Array,
  recipient: X509Certificate,
  atMs: number,
): Promise<Uint8Array> {
  const { certificate } = partner.smime;
  const port = createPartnerPort(partner);
  const scheme = chooseScheme(certificate, []);
  if (!scheme) throw new Error('no signature scheme for the demo key');
  const content = replyContent();
  const signature = await signDetached([content], {
    certificate,
    scheme,
    sign: (chosen, tbs) => port.sign({ keyId: 'smime', scheme: chosen, tbs }),
    signingTimeMs: atMs,
    otherCertificates: [],
    encryptionCertificate: null,
  });
  const parameters = {
    protocol: 'application/pkcs7-signature',
    micalg: micalgParameter(scheme),
    boundary: newBoundary(),
  };
  const signed = concatChunks(
    multipartSigned(NO_FIELDS, parameters, [content], pkcs7SignaturePart([signature])),
  );
  const algorithms = chooseEncryptionAlgorithms([{ certificate: recipient, capabilities: null }]);
  const enveloped = createEnvelope({ sizeBytes: signed.length, chunks: () => [signed] }, algorithms);
  return concatChunks(pkcs7Mime(outer, 'enveloped-data', enveloped.chunks()));
}

async function buildOpenPgpReply(
  partner: DemoPartner,
  outer: Uint8Array,
  keys: readonly Uint8Array[],
  atMs: number,
): Promise<Uint8Array> {
  if (keys.length === 0) throw cannotReplyError('The sender has no OpenPGP key.');
  const { message } = await encryptOpenPgp({
    content: replyContent(),
    recipients: keys.map((publicKey) => ({ publicKey, hidden: false })),
    signer: { keyId: 'openpgp', publicKey: partner.openPgp.publicKey, keys: createPartnerPort(partner) },
    atMs,
  });
  return concatChunks(pgpEncrypted(outer, newBoundary(), [message]));
}

const cannotReplyError = (message: string): Error =>
  Object.assign(new Error(message), { code: 'not-answerable' });
