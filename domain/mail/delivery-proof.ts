/**
 * The statement in a proof of delivery: what the gateway observed about one message and one recipient.
 *
 * It is signed as JSON and kept by third parties for years, so version 1 is a storage format
 * (docs/reference/proof-of-delivery.md). Null means that the gateway did not observe the fact.
 */
import { z } from 'zod';
import { SIGN_IN_METHODS } from '#domain/policy/sign-in-methods.ts';

export const DELIVERY_PROOF_FORMAT = 'sealgate-proof-of-delivery';

/** UTC, as `Date.toISOString` writes it. */
const instant = z.iso.datetime();

const digestSchema = z.strictObject({
  /** Lower-case hex. */
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
  sizeBytes: z.int().nonnegative(),
});

const partSchema = digestSchema.extend({
  /** The part is in one of several alternatives (RFC 2046 §5.1.4), of which a mail client shows only one. */
  isAlternative: z.literal(true).optional(),
});

const messageSchema = z.strictObject({
  /** The envelope sender; empty for the null sender. */
  sender: z.string(),
  /** The From field, decoded. Empty if absent. */
  from: z.string(),
  /** Decoded, and without subject commands. Empty if absent; null if the rules hide it. */
  subject: z.string().nullable(),
  messageId: z.string().nullable(),
  /** When the gateway accepted the message from the sender's server. */
  acceptedAt: instant,
  /** The whole message, as the gateway received it. */
  received: digestSchema,
  /** The whole message, as the gateway handed it over after protecting it. */
  handedOver: digestSchema.nullable(),
  /** The text parts of this recipient's copy, such as `text/plain` and `text/html`, without their transfer encoding. */
  texts: z.array(z.strictObject({ type: z.string(), ...partSchema.shape })),
  /** Without their transfer encoding, as a mail client saves them. The name is empty if there is none, and null if hidden. */
  attachments: z.array(z.strictObject({ name: z.string().nullable(), ...partSchema.shape })),
  /** The number of texts and attachments that are not listed for lack of space. `received` still covers them. */
  unlistedParts: z.int().nonnegative(),
});

const protectionSchema = z.strictObject({
  /** With `tls`, the rules required verified TLS. With `tls` and `none`, the gateway did not encrypt the message itself. */
  method: z.enum(['smime', 'openpgp', 'pdf', 'webmail', 'tls', 'none']),
  /** The recipient's keys that it was encrypted to, in hex: a certificate's SHA-256, or an OpenPGP fingerprint. */
  keyFingerprints: z.array(z.string()),
  /** How the gateway signed the message, or null if it did not. */
  signature: z.enum(['smime', 'openpgp']).nullable(),
  /** The message was already encrypted when it arrived, so the digests are those of its ciphertext. */
  isEncryptedBySender: z.boolean(),
  /** The email had a link to webmail in place of the attachments. */
  hasLinkedFiles: z.boolean(),
});

const acceptanceSchema = z.strictObject({
  name: z.string(),
  /** The IP address; null if a proxy resolved the name. */
  address: z.string().nullable(),
  /** `mx`: found in the DNS of the recipient's domain. `relay`: configured by the operator, such as a smart host. */
  role: z.enum(['mx', 'relay']),
  /** The server's reply to the end of the message. */
  reply: z.string(),
  acceptedAt: instant,
  /** Null if the connection was unencrypted. */
  tls: z
    .strictObject({
      version: z.string(),
      cipher: z.string(),
      /** How the server's certificate was verified. `certificate`: against trusted CAs. */
      verification: z.enum(['dane', 'mta-sts', 'certificate', 'none']),
    })
    .nullable(),
});

const serverDeliverySchema = z.strictObject({ kind: z.literal('server'), ...acceptanceSchema.shape });

const webmailDeliverySchema = z
  .strictObject({
    kind: z.literal('webmail'),
    /** Null if another gateway may have stored it: in the statement about the opening, and after a takeover. */
    storedAt: instant.nullable(),
    /** Null if no opening had been reported when the statement was issued. */
    firstOpenedAt: instant.nullable(),
    /** How the email that announces the message was accepted. Absent in the statement about the opening. */
    notification: acceptanceSchema.optional(),
    /** How the session that opened it had signed in, if the webmail server reported that. */
    signInMethods: z.array(z.enum(SIGN_IN_METHODS)).min(1).optional(),
  })
  .refine(
    ({ storedAt, firstOpenedAt, notification }) =>
      storedAt !== null || firstOpenedAt !== null || notification !== undefined,
  );

/** Strict, so that a verifier never passes over a signed fact that it does not know. */
export const deliveryStatementSchema = z.strictObject({
  format: z.literal(DELIVERY_PROOF_FORMAT),
  version: z.literal(1),
  message: messageSchema,
  recipient: z.string(),
  protection: protectionSchema,
  delivery: z.discriminatedUnion('kind', [serverDeliverySchema, webmailDeliverySchema]),
  /** The host name of the gateway that issued the statement. */
  gateway: z.string(),
  issuedAt: instant,
  /** In demo mode, no message leaves the gateway. */
  isDemo: z.boolean(),
});

export type DeliveryStatement = z.infer<typeof deliveryStatementSchema>;
export type ServerAcceptance = z.infer<typeof acceptanceSchema>;
export type ContentDigest = z.infer<typeof digestSchema>;
