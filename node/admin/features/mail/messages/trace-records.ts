/**
 * The records of the trace journals, as `receive`, `protect` and `send` write them, and the parts of one mail that they make.
 * Pure. A line that is none of them (torn by a crash, of a newer version) gives null.
 */

import { z } from 'zod';
import type { Verdict } from '#domain/mail/verdict.ts';
import type { Reason } from '#domain/policy/reasons.ts';
import type { JournalName } from '#node/storage/trace/journal.ts';

/** Of `receive`: a mail that got its 250 (receive/transaction.ts). What was refused is no mail of ours. */
const receivedSchema = z.looseObject({
  event: z.literal('received'),
  spoolId: z.string(),
  atMs: z.number(),
  sender: z.string().nullable(),
  recipients: z.array(z.string()),
  sizeBytes: z.number(),
  zone: z.enum(['inside', 'outside']),
  listener: z.string(),
  peer: z.string(),
  helo: z.string(),
  tls: z.string().nullable(),
  /** The device that proved itself, and by what. */
  device: z.string().nullish(),
  provenBy: z.string().optional(),
  /** The mail server in the cloud that is proven to have sent it. */
  cloud: z.string().optional(),
});

/** Of `protect`: what the line decided (node/mail/protect/pipeline/contracts/report.ts). */
const decidedSchema = z.looseObject({
  spoolId: z.string(),
  atMs: z.number(),
  messageId: z.string(),
  sender: z.string().nullable(),
  sizeBytes: z.number(),
  position: z.string(),
  ruleBookPosition: z.string(),
  verdict: z.custom<Verdict>((value) => typeof value === 'object' && value !== null && 'layers' in value),
  checks: z.object({ spf: z.string(), dkim: z.string(), dmarc: z.string(), arc: z.string() }).optional(),
  recipients: z.array(
    z.object({
      recipient: z.string(),
      rule: z.string().nullable(),
      ruleBook: z.object({ organisation: z.string(), position: z.string() }).optional(),
      reasons: z.array(z.string()),
      reasonCodes: z
        .array(z.custom<Reason>((one) => typeof one === 'string' || typeof Object(one).code === 'string'))
        .optional(),
      end: z.enum(['delivered', 'deleted', 'hold', 'back-to-sender']),
      why: z.string(),
      copies: z.array(z.object({ queueId: z.string(), deliverTo: z.string(), protection: z.string() })),
      /** Absent: when the mail was decided last. */
      atMs: z.number().optional(),
    }),
  ),
  stages: z.array(z.object({ stage: z.string(), us: z.number() })),
});

/** Of `send`: one attempt, or what an operator did (node/mail/send/queue/send-trace.ts). */
const sentSchema = z.looseObject({
  traceId: z.string(),
  queueId: z.string(),
  atMs: z.number(),
  event: z.enum(['delivered', 'deferred', 'bounced', 'delayed', 'held', 'released', 'removed']),
  recipients: z.array(z.string()),
  nextHop: z.string(),
  reply: z.string(),
  tls: z.string().nullable(),
  proof: z.string().optional(),
  /** Who wanted it, when it was no server: `operator/<id>`, `cli`, or `cluster`: another gateway has the mail now. */
  by: z.string().optional(),
  reason: z.string().optional(),
});

/** Of `web`: what an operator did with a part of the mail that was held. */
const heldActSchema = z.looseObject({
  event: z.literal('acted'),
  act: z.enum(['released', 'released-past-rule', 'returned', 'dropped']),
  atMs: z.number(),
  spoolId: z.string(),
  holdId: z.string(),
  recipients: z.array(z.string()).readonly(),
  by: z.string(),
  reason: z.string(),
});
export type HeldActRecord = z.infer<typeof heldActSchema>;

/** Of `web`: somebody had the decision replayed, and so saw the subject and what else a rule may ask. */
const lookSchema = z.looseObject({
  event: z.literal('replayed'),
  atMs: z.number(),
  spoolId: z.string(),
  by: z.string(),
});
export type AccessRecord = z.infer<typeof lookSchema>;

/** Of `protect`: what became of a letter in the recipient's mailbox (node/mail/protect/webmail/apply-notification.ts). */
const mailboxSchema = z.looseObject({
  event: z.literal('mailbox'),
  act: z.enum(['read', 'answered', 'ended', 'taken-back', 'was-read', 'was-gone']),
  atMs: z.number(),
  spoolId: z.string(),
  recipient: z.string(),
});
export type MailboxRecord = z.infer<typeof mailboxSchema>;

type Received = z.infer<typeof receivedSchema>;
export type Decided = z.infer<typeof decidedSchema>;
export type Sent = z.infer<typeof sentSchema>;

/** That a recipient's part was held before it was decided anew. */
const earlierHoldSchema = z.object({ atMs: z.number(), recipient: z.string(), why: z.string() });
export type EarlierHold = z.infer<typeof earlierHoldSchema>;

/** What is known of one mail; parts arrive in any order. */
export interface MailParts {
  readonly received: Received | null;
  readonly decided: Decided | null;
  readonly sent: readonly Sent[];
  /** Absent: none. */
  readonly acts?: readonly HeldActRecord[] | undefined;
  /** Absent: none. */
  readonly holds?: readonly EarlierHold[] | undefined;
  /** Absent: none. */
  readonly looks?: readonly AccessRecord[] | undefined;
  /** Absent: none. */
  readonly mailbox?: readonly MailboxRecord[] | undefined;
}

/** The same, from another gateway. */
export const mailPartsSchema = z.object({
  received: receivedSchema.nullable(),
  decided: decidedSchema.nullable(),
  sent: z.array(sentSchema).readonly(),
  acts: z.array(heldActSchema).readonly().optional(),
  holds: z.array(earlierHoldSchema).readonly().optional(),
  looks: z.array(lookSchema).readonly().optional(),
  mailbox: z.array(mailboxSchema).readonly().optional(),
});

export const NO_PARTS: MailParts = { received: null, decided: null, sent: [] };

export type TraceRecord =
  | { readonly of: 'receive'; readonly spoolId: string; readonly record: Received }
  | { readonly of: 'protect'; readonly spoolId: string; readonly record: Decided }
  | { readonly of: 'send'; readonly spoolId: string; readonly record: Sent }
  | { readonly of: 'web'; readonly spoolId: string; readonly record: HeldActRecord }
  | { readonly of: 'mailbox'; readonly spoolId: string; readonly record: MailboxRecord }
  | { readonly of: 'look'; readonly spoolId: string; readonly record: AccessRecord };

export function readTraceLine(journal: JournalName, line: string): TraceRecord | null {
  let value: unknown;
  try {
    value = JSON.parse(line);
  } catch {
    return null;
  }
  switch (journal) {
    case 'receive': {
      const { data } = receivedSchema.safeParse(value);
      return data ? { of: journal, spoolId: data.spoolId, record: data } : null;
    }
    case 'protect': {
      // A schema that refuses costs more than the rest of a line.
      const letter = Object(value).event === 'mailbox' ? mailboxSchema.safeParse(value).data : null;
      if (letter) return { of: 'mailbox', spoolId: letter.spoolId, record: letter };
      const { data } = decidedSchema.safeParse(value);
      return data ? { of: journal, spoolId: data.spoolId, record: data } : null;
    }
    case 'send': {
      const { data } = sentSchema.safeParse(value);
      return data ? { of: journal, spoolId: data.traceId, record: data } : null;
    }
    case 'web': {
      const look = lookSchema.safeParse(value).data;
      if (look) return { of: 'look', spoolId: look.spoolId, record: look };
      const { data } = heldActSchema.safeParse(value);
      return data ? { of: journal, spoolId: data.spoolId, record: data } : null;
    }
  }
}
