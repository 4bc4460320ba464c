/**
 * A delivery from a gateway to a webmail server: a message together with its mailbox's record. The server creates
 * unknown mailboxes, so a new server needs nothing but the next message.
 *
 * Wire format: the JSON length (four bytes, big endian), the JSON, then the sealed message.
 */

import { z } from 'zod';
import { LANGUAGES } from '#domain/kernel/language.ts';
import { passwordLockSchema } from '#domain/partners/webmail/password-lock.ts';
import { SIGN_IN_METHODS } from '#domain/policy/sign-in-methods.ts';
import { extractSpoolId } from '#node/storage/spool/spool-id.ts';

/** Deliveries are posted to this path of the link. */
export const DELIVERY_PATH = '/deliveries';

/** The size limit of a delivery, including its JSON. */
export const DELIVERY_BYTES_MAX = 1024 ** 3;

const atMs = z.number().int().nonnegative();
export const MAILBOX_NAME = /^[0-9a-f]{32}$/;
/** Sealed, base64url. */
export const SEALED_METADATA = /^[\w-]{64,4000}$/;
export const ITEM_NAME = /^[a-z]\.[A-Za-z0-9._-]{1,200}$/;

/** The methods that open an item, which is sealed to the key of the weakest. Absent: only the password. */
export const signInSchema = z.array(z.enum(SIGN_IN_METHODS)).min(1).max(SIGN_IN_METHODS.length);

/** A message's short link (message-link.ts). */
export const itemLinkSchema = z.object({
  digest: z.string().regex(/^[0-9a-f]{32}$/),
  /** Encrypted under the link. Removed with the message. */
  card: z.string().regex(SEALED_METADATA).optional(),
  /** The link's token, sealed to the mailbox's email key, so that a session can lead to a code that the message needs. */
  token: z.string().regex(SEALED_METADATA).optional(),
});

export type ItemLink = z.infer<typeof itemLinkSchema>;

export const mailboxRecordSchema = z.strictObject({
  v: z.literal(1),
  mailbox: z.string().regex(MAILBOX_NAME),
  /** Raw X25519, base64url. If it changes, the existing messages become unreadable. */
  publicKey: z.string().regex(/^[\w-]{43}$/),
  /** The password version. Increases with each gateway-issued password, which replaces the partner's own, and on closure. */
  series: z.number().int().positive(),
  /** The private key encrypted with that password, or null if it is short or the partner has chosen another. */
  lock: passwordLockSchema.nullable(),
  /** Signing in is blocked. */
  isClosed: z.boolean(),
  /** Increases with each change to the account. Within a password version, the higher value wins. */
  changes: z.number().int().nonnegative(),
  language: z.enum(LANGUAGES),
  /** The mailbox holds messages that were sent as PDFs. It opens with the PDF's password, which cannot be changed here. */
  ofPdf: z.literal(true).optional(),
  /**
   * Increases when an operator removes two-factor authentication, which voids any factor set up earlier. Absent if that
   * never happened.
   */
  secondRemoved: z.number().int().positive().optional(),
});

/** Contains nothing that identifies the owner. */
export type MailboxRecord = z.infer<typeof mailboxRecordSchema>;

export const deliverySchema = z.strictObject({
  v: z.literal(1),
  record: mailboxRecordSchema,
  /** Null for a mailbox update or a recall. */
  item: z
    .strictObject({
      name: z.string().regex(ITEM_NAME),
      atMs,
      expiresAtMs: atMs.nullable(),
      /** Encrypted metadata, returned to the gateways with each event about the message (message-metadata.ts). */
      about: z.string().regex(SEALED_METADATA).optional(),
      /** When the server should announce the message if it is still unread. Absent if it was already announced. */
      announceAtMs: atMs.optional(),
      signIn: signInSchema.optional(),
      link: itemLinkSchema.optional(),
    })
    .nullable(),
  /** Recalls a message unless it has been read. `server` is the gateways' name for this server. */
  recall: z.strictObject({ name: z.string().regex(ITEM_NAME), server: z.string().max(100) }).optional(),
});

export type Delivery = z.infer<typeof deliverySchema>;

/** The item name of a delivered message; the same on every server and for every attempt. */
export const messageItemName = (spoolId: string, group: number): string => `m.${spoolId}.${group}`;

/** The reverse; null for any other name. */
export const parseItemSpoolId = (item: string): string | null => extractSpoolId(item.slice('m.'.length));
