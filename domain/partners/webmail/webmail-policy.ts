/**
 * The policy of webmail: where partners find it, how long mails stay, how they are announced. Passwords follow the policy of PDF
 * mails. Stream `webmail/policy`; changed as a whole.
 */
import { z } from 'zod';
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';
import { commandWord } from '#domain/partners/pdf/pdf-policy.ts';

export const WEBMAIL_POLICY_STREAM = 'webmail/policy';

export const webmailPolicySchema = z.strictObject({
  /** Where partners sign in; null = no mail goes to webmail. Without TLS only on this machine, to try it. */
  url: z
    .string()
    .max(500)
    .regex(
      /^(?:https:\/\/[^\s/?#@]+|http:\/\/(?:127\.0\.0\.1|localhost)(?::\d{1,5})?)(?:\/[^\s?#]*)?$/,
      'an HTTPS URL without a query string',
    )
    .nullable()
    .default(null),
  /** The mail domain whose template the pages have; null = that of all domains. */
  look: z.string().max(253).nullable().default(null),
  /** How long a mail stays in the mailbox. */
  keepDays: z.number().int().min(1).max(3650).default(90),
  /** Further mails within this time are announced together; 0 = each one at once. */
  announceEveryMinutes: z.number().int().min(0).max(1440).default(0),
  /** What is asked for behind the password of a partner who has set up nothing better: `mail` = a code, mailed to the partner. */
  secondFactor: z.enum(['none', 'mail']).default('none'),
  /** Notify the sender when a message is read. */
  readReceipts: z.boolean().default(false),
  /** The word in braces by which a sender has the partner's password set anew. */
  resetCommand: commandWord.default('webmail-reset'),
  /** Of one answer. */
  filesMax: z.number().int().min(1).max(100).default(20),
  attachmentsMbMax: z.number().int().min(1).max(1000).default(25),
});

export type WebmailPolicy = z.infer<typeof webmailPolicySchema>;

export const DEFAULT_WEBMAIL_POLICY: WebmailPolicy = webmailPolicySchema.parse({});

export interface WebmailPolicyCommand {
  readonly type: 'SetWebmailPolicy';
  readonly policy: WebmailPolicy;
  readonly at: Instant;
}
export interface WebmailPolicyEvent {
  readonly type: 'WebmailPolicySet';
  readonly policy: WebmailPolicy;
  readonly at: Instant;
}

export const webmailPolicyDecider: Decider<
  WebmailPolicyCommand,
  WebmailPolicyEvent,
  WebmailPolicy,
  'malformed'
> = {
  zero: DEFAULT_WEBMAIL_POLICY,
  decide(command, before): Decision<WebmailPolicyEvent, 'malformed'> {
    const read = webmailPolicySchema.safeParse(command.policy);
    if (!read.success) return refuse('malformed');
    if (JSON.stringify(read.data) === JSON.stringify(before)) return accept();
    return accept({ type: 'WebmailPolicySet', policy: read.data, at: command.at });
  },
  // Read through the schema: a policy of an earlier version gets what was added since.
  evolve: (_before, event) => webmailPolicySchema.parse(event.policy),
  schemas: { WebmailPolicySet: 1 },
};
