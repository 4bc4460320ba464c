/**
 * The policy of PDF mails: how passwords are made and handed over, what stands outside the encryption.
 *
 * Stream `pdf/policy`; changed as a whole. Until it is set, DEFAULT_PDF_POLICY holds.
 */
import { z } from 'zod';
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';
import {
  generatedLength,
  PASSWORD_BITS_MAX,
  PASSWORD_BITS_MIN,
  PASSWORD_FORMS,
  passwordBytesMax,
} from './password-form.ts';

export const PDF_POLICY_STREAM = 'pdf/policy';

/** In braces in a subject. */
export const commandWord = z.string().regex(/^[a-z][a-z0-9-]{1,30}$/, 'a lower-case word');
/** In clear only to this machine. */
const webAddress = z
  .string()
  .max(500)
  .regex(
    /^(?:https:\/\/[^\s/?#@]+|http:\/\/(?:127\.0\.0\.1|\[::1\]|localhost)(?::\d+)?)(?:\/[^\s?#]*)?$/,
    'an HTTPS URL without a query string',
  );

export const pdfPolicySchema = z.strictObject({
  /** One password for a pair of sender and recipient, or one for a recipient whoever writes. */
  passwordPer: z.enum(['pair', 'recipient']).default('pair'),
  form: z.enum(PASSWORD_FORMS).default('digits'),
  bits: z.number().int().min(PASSWORD_BITS_MIN).max(PASSWORD_BITS_MAX).default(PASSWORD_BITS_MIN),
  /** A password of a person's choice has at least so many characters. */
  chosenCharactersMin: z.number().int().min(10).max(64).default(12),
  /** Null = never. */
  expiresAfterDays: z.number().int().min(1).max(3650).nullable().default(null),
  /** How a generated password reaches the recipient: through the sender, or through an external messenger. */
  delivery: z.enum(['sender', 'messenger']).default('sender'),
  /** Where the messenger takes its orders (docs/guides/pdfmail.md). */
  messengerUrl: webAddress.nullable().default(null),
  /** The partner chooses the password before the first mail goes out: for PDFs in the portal, for webmail there. */
  selfRegistration: z.boolean().default(false),
  registration: z
    .strictObject({
      expiresAfterDays: z.number().int().min(1).max(60).default(14),
      /** Days after the invitation. */
      remindAfterDays: z.array(z.number().int().min(1).max(60)).max(5).default([3, 10]),
    })
    .prefault({}),
  /** Whether senders may give the password in the subject; the inside mail servers see it there. */
  senderMayState: z.boolean().default(false),
  commands: z
    .strictObject({ password: commandWord.default('pdf-password'), reset: commandWord.default('pdf-reset') })
    .prefault({}),
  encryption: z.enum(['aes-256', 'aes-128']).default('aes-256'),
  /** Of the carrier mail: a general text, or the mail's own. */
  subject: z.enum(['neutral', 'copied']).default('neutral'),
  /** The mail as it was written goes into the PDF as an attachment. */
  attachOriginal: z.boolean().default(false),
  /** Where partners answer; null = the PDF has no reply button. */
  portalUrl: webAddress
    .regex(/^https:/)
    .nullable()
    .default(null),
  /** What the portal asks for behind the password: `mail` = a code, mailed to the partner. */
  secondFactor: z.enum(['none', 'mail']).default('none'),
  replyExpiresAfterDays: z.number().int().min(1).max(3650).default(180),
  /** The letter is also kept on the webmail servers, and the button in the PDF leads there; absent: it is in the PDF only. */
  readOnline: z.boolean().optional(),
});

export type PdfPolicy = z.infer<typeof pdfPolicySchema>;

/** Without a portal only partners of webmail register; the password of a PDF is made, as for all others. */
export const registersForPdf = ({ selfRegistration, portalUrl }: PdfPolicy): boolean =>
  selfRegistration && portalUrl !== null;

export const DEFAULT_PDF_POLICY: PdfPolicy = pdfPolicySchema.parse({});

export type PdfPolicyCommand = {
  readonly type: 'SetPdfPolicy';
  readonly policy: PdfPolicy;
  /** Partners can choose a password there, so no portal is needed. */
  readonly hasWebmail?: boolean;
  readonly at: Instant;
};
export type PdfPolicyEvent = {
  readonly type: 'PdfPolicySet';
  readonly policy: PdfPolicy;
  readonly at: Instant;
};
export type PdfPolicyRefusal =
  | 'malformed'
  | 'registration-needs-portal'
  | 'messenger-needs-address'
  | 'too-many-bits-for-aes-128';

/** Schemas: passwords of digits, and letters that are read online. */
const DIGITS = 2;
const READ_ONLINE = 3;

export const pdfPolicyDecider: Decider<PdfPolicyCommand, PdfPolicyEvent, PdfPolicy, PdfPolicyRefusal> = {
  zero: DEFAULT_PDF_POLICY,
  decide,
  // Read through the schema: a policy of an earlier version gets what was added since.
  evolve: (_before, event) => pdfPolicySchema.parse(event.policy),
  schemas: { PdfPolicySet: READ_ONLINE },
  // A policy without the newest word can be set while a cluster is being upgraded.
  schemaOf: ({ policy }) => (policy.readOnline === undefined ? DIGITS : READ_ONLINE),
};

function decide(command: PdfPolicyCommand, before: PdfPolicy): Decision<PdfPolicyEvent, PdfPolicyRefusal> {
  const read = pdfPolicySchema.safeParse(command.policy);
  if (!read.success) return refuse('malformed');
  const { readOnline, ...others } = read.data;
  const policy: PdfPolicy = readOnline ? read.data : others;
  if (policy.selfRegistration && policy.portalUrl === null && !command.hasWebmail)
    return refuse('registration-needs-portal');
  if (policy.delivery === 'messenger' && policy.messengerUrl === null)
    return refuse('messenger-needs-address');
  const { form, bits, encryption } = policy;
  if (generatedLength(form, bits) > passwordBytesMax(encryption)) return refuse('too-many-bits-for-aes-128');
  if (JSON.stringify(policy) === JSON.stringify(before)) return accept();
  return accept({ type: 'PdfPolicySet', policy, at: command.at });
}
