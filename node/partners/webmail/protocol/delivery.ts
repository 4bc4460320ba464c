/**
 * What the gateways give to a webmail server: a mail for one mailbox, with what there is to know of the mailbox. The server makes
 * one that it does not know, so that a new server needs nothing but the next mail.
 *
 * On the line: length of the JSON (four octets, big endian), JSON, the sealed mail.
 */

import { z } from 'zod';
import { LANGUAGES } from '#domain/kernel/language.ts';
import { passwordLockSchema } from '#domain/partners/webmail/password-lock.ts';

/** Of one mail on the line, with what stands in front of it. */
export const DELIVERY_BYTES_MAX = 1024 ** 3;

const atMs = z.number().int().nonnegative();
export const MAILBOX_NAME = /^[0-9a-f]{32}$/;
/** Sealed, base64url. */
export const SEALED_METADATA = /^[\w-]{64,4000}$/;
export const ITEM_NAME = /^[a-z]\.[A-Za-z0-9._-]{1,200}$/;

export const mailboxRecordSchema = z.strictObject({
  v: z.literal(1),
  mailbox: z.string().regex(MAILBOX_NAME),
  /** Raw X25519, base64url. Another one than before: nobody can read any more what lies there. */
  publicKey: z.string().regex(/^[\w-]{43}$/),
  /** Grows with each password from inside, which replaces whatever the partner has chosen before, and when the account is closed. */
  series: z.number().int().positive(),
  /** The private key under that password; null: it opens nothing any more, since the partner has chosen another one. */
  lock: passwordLockSchema.nullable(),
  /** Nobody signs in. */
  isClosed: z.boolean(),
  /** Grows with each change of the account: of two records of one series the later one counts. */
  changes: z.number().int().nonnegative(),
  language: z.enum(LANGUAGES),
  /** For letters that went out as PDF: opened by the PDF's password, which is not changed here. */
  ofPdf: z.literal(true).optional(),
  /** Grows when the second step is removed from inside: one that was set up before is dropped. Absent: that never happened. */
  secondRemoved: z.number().int().positive().optional(),
});

/** Nothing in it names its owner. */
export type MailboxRecord = z.infer<typeof mailboxRecordSchema>;

export const deliverySchema = z.strictObject({
  v: z.literal(1),
  record: mailboxRecordSchema,
  /** Null: only the mailbox has changed, or a letter is taken back. */
  item: z
    .strictObject({
      name: z.string().regex(ITEM_NAME),
      atMs,
      expiresAtMs: atMs.nullable(),
      /** For the gateways, who get it back with each note on the letter (message-metadata.ts). */
      about: z.string().regex(SEALED_METADATA).optional(),
      /** Not announced yet: the server says then that it is there, unless it is read. */
      announceAtMs: atMs.optional(),
    })
    .nullable(),
  /** Taken back by its sender, unless it is read; `server`: by which name the gateways know this one. */
  recall: z.strictObject({ name: z.string().regex(ITEM_NAME), server: z.string().max(100) }).optional(),
});

export type Delivery = z.infer<typeof deliverySchema>;

/** Of a mail from inside; the same on each server and at each try. */
export const itemOfMail = (spoolId: string, group: number): string => `m.${spoolId}.${group}`;
