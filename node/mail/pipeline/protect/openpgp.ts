/** Protects messages with PGP/MIME as a stream: signed (RFC 3156 §5), or encrypted with the signature inside (§6.2). */

import { multipartSigned, pgpEncrypted, pgpSignaturePart } from '#domain/formats/mime/compose.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import type { FailureName } from '#domain/kernel/outcome.ts';
import type { MessageVersion, PlannedMail } from '#domain/mail/stages.ts';
import type { Protection } from '#domain/policy/planning/plan.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { type Source, toChunks } from '#node/formats/crypto/openpgp/chunks.ts';
import { listFingerprints } from '#node/formats/crypto/openpgp/fingerprint.ts';
import { encryptOpenPgpStream, signDetached } from '#node/formats/crypto/openpgp/lazy-messages.ts';
import { OpenPgpError } from '#node/formats/crypto/openpgp/openpgp-error.ts';
import type { OpenPgpSigner } from '#node/formats/crypto/openpgp/signature-packet.ts';
import { dateForSigning } from '#node/mail/pipeline/content/date-for-signing.ts';
import { buildInnerEntity, type InnerEntity } from '#node/mail/pipeline/content/inner-entity.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { ProtectionResult, Protector } from '#node/mail/pipeline/contracts/rewritten-mail.ts';

const NO_SENDER_KEY: ProtectionResult = {
  failure: 'sender-key-missing',
  detail: 'the sender has no OpenPGP key',
};

export function createOpenPgpProtector(plannedMessage: PlannedMail, ports: PipelinePorts): Protector {
  const signers = new Map<string, Promise<OpenPgpSigner | null>>();

  async function findSigner({ signer, signAs }: Protection): Promise<OpenPgpSigner | null> {
    const address = signer ?? plannedMessage.facts.author;
    if (address === null) return null;
    const { openpgp } = await ports.callMain('signingKeys', { address, method: 'openpgp', signAs });
    return openpgp ? { keyId: openpgp.keyId, publicKey: openpgp.publicKey, keys: ports.keys } : null;
  }

  return async (original, group, recipients): Promise<ProtectionResult> => {
    const { protection } = group.copy;
    let signer: OpenPgpSigner | null = null;
    if (protection.sign) {
      const identity = `${protection.signAs}|${protection.signer}`;
      const pendingSigner = signers.get(identity) ?? findSigner(protection);
      signers.set(identity, pendingSigner);
      signer = await pendingSigner;
      if (!signer) return NO_SENDER_KEY;
    }
    const dated = signer && dateForSigning(original);
    const version = dated?.version ?? original;
    const atMs = dated?.signedAtMs ?? Date.now();
    const note = dated?.note || undefined;
    try {
      if (!protection.encrypt) return { ...(await signOnly(version, signer, atMs)), note };
      const keys = recipients.map((recipient) => recipient.openPgpKey).filter((key) => key !== null);
      if (keys.length !== recipients.length) {
        return { failure: 'recipient-key-missing', detail: 'a key was withdrawn during processing' };
      }
      const inner = buildInnerEntity(version, 'openpgp', true, protection.headers);
      const { message } = await encryptOpenPgpStream({
        content: toSource(version, () => withLeadingFields(group.gossipFields ?? [], inner)),
        recipients: keys.map((publicKey) => ({ publicKey, hidden: false })),
        signer,
        atMs,
      });
      const encryptedTo = keys.map((key) => `openpgp/${listFingerprints(key)[0]}`);
      const chunks = pgpEncrypted(inner.outerFields, newBoundary(), message);
      return { chunks, sevenBit: true, encryptedTo, note };
    } catch (error) {
      if (!(error instanceof OpenPgpError)) throw error;
      return { failure: toFailureName(error), detail: error.message };
    }
  };
}

function toFailureName({ code }: OpenPgpError): FailureName {
  if (code === 'too-large') return 'message-too-large';
  return code === 'signing-key-unusable' ? 'sender-key-missing' : 'recipient-key-missing';
}

const BUFFERED_BYTES_MAX = 128 * 1024;

/** The content is read twice. A small one is kept, so that it is encoded only once. */
const toSource = ({ octets }: MessageVersion, chunks: InnerEntity['chunks']): Source =>
  octets.sizeBytes <= BUFFERED_BYTES_MAX ? concatChunks(chunks()) : chunks;

function* withLeadingFields(fields: readonly Uint8Array[], inner: InnerEntity): Generator<Uint8Array> {
  yield* fields;
  yield* inner.chunks();
}

async function signOnly(
  version: MessageVersion,
  signer: OpenPgpSigner | null,
  atMs: number,
): Promise<ProtectionResult> {
  if (!signer) return NO_SENDER_KEY;
  const inner = buildInnerEntity(version, 'openpgp', false, 'copied');
  const content = toSource(version, inner.chunks);
  const { signature, micalg } = await signDetached(content, signer, atMs);
  const parameters = { protocol: 'application/pgp-signature', micalg, boundary: newBoundary() };
  const chunks = multipartSigned(
    inner.outerFields,
    parameters,
    toChunks(content),
    pgpSignaturePart([signature]),
  );
  return { chunks, sevenBit: inner.sevenBit };
}
