/** Protects messages with S/MIME as a stream: signed (clear or opaque), then encrypted. Each message is signed only once. */

import { base64Size } from '#domain/formats/mime/base64.ts';
import { multipartSigned, pkcs7Mime, pkcs7SignaturePart } from '#domain/formats/mime/compose.ts';
import { totalByteLength } from '#domain/formats/mime/text.ts';
import type { MessageVersion, PlannedMail } from '#domain/mail/stages.ts';
import type { Protection, TimeStampRequirement } from '#domain/policy/planning/plan.ts';
import { joinReasons, type Reason, reason } from '#domain/policy/reasons.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import {
  allSupportPostQuantum,
  chooseEncryptionAlgorithms,
  chooseScheme,
} from '#node/formats/crypto/cms/choose-algorithms.ts';
import { type Content, createSizedContent } from '#node/formats/crypto/cms/content.ts';
import { isAuthenticated } from '#node/formats/crypto/cms/content-cipher.ts';
import { createEnvelope } from '#node/formats/crypto/cms/envelope.ts';
import { RecipientKeyError } from '#node/formats/crypto/cms/recipient-info.ts';
import {
  micalgParameter,
  type SignRequest,
  signDetached,
  signOpaque,
} from '#node/formats/crypto/cms/sign.ts';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import { type DatedVersion, dateForSigning } from '#node/mail/pipeline/content/date-for-signing.ts';
import { buildInnerEntity, type InnerEntity } from '#node/mail/pipeline/content/inner-entity.ts';
import type { RecipientKeys } from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type {
  ProtectionFailure,
  ProtectionResult,
  Protector,
} from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import type { SigningKeys } from '#node/pki/keyring/signing-keys.ts';
import { createSignatureStamper, NoTimeStampError, type SignatureStamper } from './signature-stamper.ts';

const NO_FIELDS = new Uint8Array(0);
/** Stands for the signed content, so that everything around it is built and measured once. */
const CONTENT_PLACEHOLDER = new Uint8Array(0);

/** Omits what depends on the recipients and their version of the message. */
type Signer = Omit<SignRequest, 'scheme' | 'signingTimeMs'>;

/** What is to be sent or encrypted. */
interface Plaintext {
  readonly inner: InnerEntity;
  /** `inner` with its signature, if it is signed. */
  readonly signedContent?: Content;
  readonly note?: Reason;
}

export function createSmimeProtector(message: PlannedMail, ports: PipelinePorts): Protector {
  const signer = new MessageSigner(message, ports);
  return async (version, { copy: { protection } }, recipients): Promise<ProtectionResult> => {
    const plaintext: Plaintext | ProtectionFailure = protection.sign
      ? await signer.sign(version, protection, recipients)
      : { inner: toInnerEntity(version, protection) };
    if ('failure' in plaintext) return plaintext;
    if (protection.encrypt) return encrypt(plaintext, recipients);
    const { inner, signedContent, note } = plaintext;
    if (!signedContent) throw new Error('neither signed nor encrypted');
    return {
      chunks: withOuterFields(inner.outerFields, signedContent.chunks()),
      sevenBit: inner.sevenBit,
      note,
    };
  };
}

/** Signs the versions of one message, and shares keys, signatures and time stamps between its groups. */
class MessageSigner {
  readonly #message: PlannedMail;
  readonly #ports: PipelinePorts;
  readonly #signingKeys = new Map<string, Promise<SigningKeys>>();
  readonly #signatures = new Map<string, Promise<Content>>();
  /** A version's index identifies it in the keys of `#signatures`. */
  readonly #versions: MessageVersion[] = [];
  readonly #datedVersions = new WeakMap<MessageVersion, DatedVersion>();
  readonly #stampers = new Map<TimeStampRequirement | undefined, SignatureStamper | null>();

  constructor(message: PlannedMail, ports: PipelinePorts) {
    this.#message = message;
    this.#ports = ports;
  }

  async #findSigner(
    { signer, signAs }: Protection,
    recipients: readonly RecipientKeys[],
  ): Promise<Signer | null> {
    const address = signer ?? this.#message.facts.author;
    if (address === null) return null;
    const { receivedAtMs } = this.#message.header.session;
    const identity = `${signAs}|${address}`;
    const requested =
      this.#signingKeys.get(identity) ??
      this.#ports.callMain('signingKeys', { address, method: 'smime', signAs, receivedAtMs });
    this.#signingKeys.set(identity, requested);
    const keys = await requested;
    // Never RSA and ML-DSA together: OpenSSL 3.0 rejects such a message, and GnuPG 2.2 and NSS report an error for ML-DSA.
    const smime = (allSupportPostQuantum(listCapabilities(recipients)) && keys.postQuantum) || keys.smime;
    if (!smime) return null;
    const { keyId, certificate, chain, encryptionCertificate } = smime;
    return {
      certificate: readCertificateCached(certificate),
      sign: (scheme, tbs) => this.#ports.keys.sign({ keyId, scheme, tbs }),
      otherCertificates: [...chain, ...(encryptionCertificate ? [encryptionCertificate] : [])],
      encryptionCertificate: encryptionCertificate ? readCertificateCached(encryptionCertificate) : null,
    };
  }

  /** Groups that share a signature must share its time and Date too. */
  #dateOnce(version: MessageVersion): DatedVersion {
    const dated = this.#datedVersions.get(version) ?? dateForSigning(version);
    this.#datedVersions.set(version, dated);
    return dated;
  }

  /** The signed entity without outer fields, shared by all groups that sign the same bytes. */
  #signOnce(
    version: MessageVersion,
    inner: InnerEntity,
    protection: Protection,
    request: SignRequest,
  ): Promise<Content> {
    if (!this.#versions.includes(version)) this.#versions.push(version);
    const opaque = protection.signForm === 'opaque';
    const signerId = `${request.certificate.sha256}|${request.encryptionCertificate?.sha256}|${request.scheme.scheme}`;
    const variant = `${protection.encrypt !== null}|${protection.headers}|${protection.timeStamp}|${protection.signAs}`;
    const key = `${this.#versions.indexOf(version)}|${opaque}|${signerId}|${variant}`;
    const result =
      this.#signatures.get(key) ??
      (opaque ? buildOpaqueSigned(inner, request) : buildClearSigned(inner, request));
    this.#signatures.set(key, result);
    return result;
  }

  /** One per requirement is enough: a message has few signatures, and they would fail for the same reason. */
  #getStamper(requirement: TimeStampRequirement | undefined): SignatureStamper | null {
    const stamper =
      this.#stampers.get(requirement) ??
      (requirement ? createSignatureStamper(this.#message, requirement, this.#ports) : null);
    this.#stampers.set(requirement, stamper);
    return stamper;
  }

  async sign(
    original: MessageVersion,
    protection: Protection,
    recipients: readonly RecipientKeys[],
  ): Promise<Plaintext | ProtectionFailure> {
    const stamper = this.#getStamper(protection.timeStamp);
    const signer = await this.#findSigner(protection, recipients);
    const dated = signer && this.#dateOnce(original);
    const version = dated?.version ?? original;
    const inner = toInnerEntity(version, protection);
    const scheme = signer && chooseScheme(signer.certificate, listCapabilities(recipients));
    if (!scheme || !dated) return { failure: 'sender-key-missing', detail: 'the sender has no certificate' };
    const strictProfile = recipients.find((recipient) => recipient.exactProfile)?.exactProfile;
    if (strictProfile && scheme.scheme !== 'rsa-pss')
      return {
        failure: 'sender-key-missing',
        detail: `the profile ${strictProfile} needs an RSA key of the sender`,
      };
    const request: SignRequest = {
      ...signer,
      scheme,
      signingTimeMs: dated.signedAtMs,
      requestTimeStamp: stamper?.stamp,
    };
    try {
      const signedContent = await this.#signOnce(version, inner, protection, request);
      const notes = [dated.note, stamper?.note()].filter((item) => item != null);
      return { inner, signedContent, note: notes.length > 0 ? joinReasons(notes) : undefined };
    } catch (error) {
      if (!(error instanceof NoTimeStampError)) throw error;
      return { failure: 'time-stamp-missing', detail: error.message };
    }
  }
}

function encrypt(
  { inner, signedContent, note }: Plaintext,
  recipients: readonly RecipientKeys[],
): ProtectionResult {
  const recipientCapabilities = recipients.flatMap(({ certificate, capabilities }) =>
    certificate ? [{ certificate: readCertificateCached(certificate), capabilities }] : [],
  );
  if (recipientCapabilities.length !== recipients.length) {
    return { failure: 'recipient-key-missing', detail: 'a certificate was withdrawn during processing' };
  }
  const newCertificates = recipients.flatMap(({ newCertificate, capabilities }) =>
    newCertificate ? [{ certificate: readCertificateCached(newCertificate), capabilities }] : [],
  );
  // The first entries of `encryptedTo` must match `recipients`.
  const readers = [...recipientCapabilities, ...newCertificates];
  try {
    const algorithms = chooseEncryptionAlgorithms(readers);
    const enveloped = createEnvelope(signedContent ?? toContent(inner), algorithms);
    const type = isAuthenticated(algorithms.algorithm) ? 'authEnveloped-data' : 'enveloped-data';
    const chunks = pkcs7Mime(inner.outerFields, type, enveloped.chunks());
    const encryptedTo = readers.map(({ certificate }) => `smime/${certificate.sha256}`);
    const notes = [
      ...(note ? [note] : []),
      ...encryptedTo.slice(recipients.length).map((id) => reason('step.alsoEncryptedTo', { id })),
    ];
    return { chunks, sevenBit: true, encryptedTo, note: notes.length > 0 ? joinReasons(notes) : undefined };
  } catch (error) {
    if (!(error instanceof RecipientKeyError)) throw error;
    return { failure: 'recipient-key-missing', detail: error.message };
  }
}

const toInnerEntity = (version: MessageVersion, protection: Protection): InnerEntity =>
  buildInnerEntity(version, 'smime', protection.encrypt !== null, protection.headers);

const listCapabilities = (recipients: readonly RecipientKeys[]) =>
  recipients.map((recipient) => recipient.capabilities);

const toContent = (inner: InnerEntity): Content => createSizedContent(inner.chunks, inner.sizeBytes());

async function buildClearSigned(inner: InnerEntity, request: SignRequest): Promise<Content> {
  const content = toContent(inner);
  const signature = await signDetached(content.chunks(), request);
  const parameters = {
    protocol: 'application/pkcs7-signature',
    micalg: micalgParameter(request.scheme),
    boundary: newBoundary(),
  };
  const frame = [
    ...multipartSigned(NO_FIELDS, parameters, [CONTENT_PLACEHOLDER], pkcs7SignaturePart([signature])),
  ];
  function* chunks(): Generator<Uint8Array> {
    for (const chunk of frame) yield* chunk === CONTENT_PLACEHOLDER ? content.chunks() : [chunk];
  }
  return createSizedContent(chunks, totalByteLength(frame) + content.sizeBytes);
}

async function buildOpaqueSigned(inner: InnerEntity, request: SignRequest): Promise<Content> {
  const der = await signOpaque(toContent(inner), request);
  const entity = (pieces: Iterable<Uint8Array>) => pkcs7Mime(NO_FIELDS, 'signed-data', pieces);
  return createSizedContent(
    () => entity(der.chunks()),
    totalByteLength(entity([])) + base64Size(der.sizeBytes),
  );
}

function* withOuterFields(fields: Uint8Array, entity: Iterable<Uint8Array>): Iterable<Uint8Array> {
  yield fields;
  yield* entity;
}
