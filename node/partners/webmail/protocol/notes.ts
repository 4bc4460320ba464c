/**
 * What a webmail server has to say to the gateways beside the answers of partners: small facts about one mailbox, sealed to the same
 * key and taken in the same way. A field is only ever added.
 */

import { z } from 'zod';
import { LANGUAGES } from '#domain/kernel/language.ts';
import { ITEM_NAME, MAILBOX_NAME, SEALED_METADATA } from './delivery.ts';

const about = { mailbox: z.string().regex(MAILBOX_NAME), atMs: z.number().int().nonnegative() };
const item = z.string().regex(ITEM_NAME);
/** With what the gateways have said about the letter. */
const message = { ...about, item, about: z.string().regex(SEALED_METADATA).optional() };

/** How long the code of a note is good for. */
export const CODE_MINUTES = 10;

export const noteSchema = z.discriminatedUnion('note', [
  /** The partner has chosen a password; the one from inside does not open the mailbox any more. */
  z.strictObject({
    note: z.literal('password-chosen'),
    ...about,
    /** Of the mailbox record: a password that was set anew inside meanwhile counts more. */
    series: z.number().int().positive(),
  }),
  z.strictObject({ note: z.literal('read'), ...message }),
  z.strictObject({ note: z.literal('answered'), ...message }),
  /** It is there and unread at the time when it was to be announced; `cameAtMs`: the last of those that are. */
  z.strictObject({ note: z.literal('waiting'), ...message, cameAtMs: about.atMs }),
  /** The first of unread letters that will go soon. */
  z.strictObject({ note: z.literal('ending'), ...message, endsAtMs: about.atMs }),
  /** Its time was over, or the mailbox was closed by its owner, and it was never read. */
  z.strictObject({ note: z.literal('ended'), ...message }),
  /** The answer to a recall. */
  z.strictObject({
    note: z.literal('recalled'),
    ...message,
    server: z.string().max(100),
    found: z.enum(['unread', 'read', 'gone']),
  }),
  z.strictObject({ note: z.literal('language'), ...about, language: z.enum(LANGUAGES) }),
  /** The second proof of somebody who has given the right password: it is mailed to the owner. */
  z.strictObject({
    note: z.literal('code'),
    ...about,
    code: z.string().regex(/^\d{8}$/),
    language: z.enum(LANGUAGES),
  }),
  /** By its owner. */
  z.strictObject({ note: z.literal('closed'), ...about }),
]);

export type Note = z.infer<typeof noteSchema>;

/** Header of the sealed file of a note. */
export interface NoteHeader {
  readonly v: 1;
  readonly told: Note; // legacy name
}
