/** The PDF mail policy: how passwords are generated and passed on, and what is left unencrypted. */

import { z } from 'zod';
import { defineSetting } from '#domain/kernel/setting.ts';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import {
  generatedLength,
  PASSWORD_BITS_MAX,
  PASSWORD_BITS_MIN,
  PASSWORD_FORMS,
  passwordBytesMax,
} from './password-form.ts';

/** The name of a subject command, written in braces. */
export const commandWordSchema = z.string().regex(/^[a-z][a-z0-9-]{1,30}$/, FIELD_MESSAGES.lowerCaseWord);
/** Plain HTTP is allowed only for loopback addresses. */
export const webAddressSchema = z
  .string()
  .max(500)
  .regex(
    /^(?:https:\/\/[^\s/?#@]+|http:\/\/(?:127\.0\.0\.1|\[::1\]|localhost)(?::\d+)?)(?:\/[^\s?#]*)?$/,
    FIELD_MESSAGES.httpsUrlWithoutQuery,
  );

export const pdfPolicySchema = z.strictObject({
  /** One password per sender and recipient pair, or one per recipient for all senders. */
  passwordPer: z.enum(['pair', 'recipient']).default('pair'),
  form: z.enum(PASSWORD_FORMS).default('digits'),
  bits: z.number().int().min(PASSWORD_BITS_MIN).max(PASSWORD_BITS_MAX).default(PASSWORD_BITS_MIN),
  /** The minimum length of a user-chosen password. */
  chosenCharactersMin: z.number().int().min(10).max(64).default(12),
  /** Null = never. */
  expiresAfterDays: z.number().int().min(1).max(3650).nullable().default(null),
  /** How a generated password reaches the recipient: through the sender, an external messenger, or by SMS if a number is known. */
  delivery: z.enum(['sender', 'sms', 'messenger']).default('sender'),
  /** The messenger's endpoint (docs/guides/pdfmail.md). */
  messengerUrl: webAddressSchema.nullable().default(null),
  /** The recipient chooses a password before the first message is sent: in the portal for PDFs, otherwise in webmail. */
  selfRegistration: z.boolean().default(false),
  registration: z
    .strictObject({
      expiresAfterDays: z.number().int().min(1).max(60).default(14),
      /** Days after the invitation. */
      remindAfterDays: z.array(z.number().int().min(1).max(60)).max(5).default([3, 10]),
    })
    .prefault({}),
  /** Whether senders may give the password in the subject, where internal mail servers can see it. */
  senderMayState: z.boolean().default(false),
  commands: z
    .strictObject({
      password: commandWordSchema.default('pdf-password'),
      reset: commandWordSchema.default('pdf-reset'),
    })
    .prefault({}),
  encryption: z.enum(['aes-256', 'aes-128']).default('aes-256'),
  /** The subject of the carrier message: generic, or copied from the original. */
  subject: z.enum(['neutral', 'copied']).default('neutral'),
  /** Attach the original message to the PDF. */
  attachOriginal: z.boolean().default(false),
  /** The URL of the reply portal, or null for PDFs without a reply button. */
  portalUrl: webAddressSchema
    .regex(/^https:/)
    .nullable()
    .default(null),
  /** The portal's second factor. `mail` is a code emailed to the recipient. */
  secondFactor: z.enum(['none', 'mail']).default('none'),
  replyExpiresAfterDays: z.number().int().min(1).max(3650).default(180),
  /** Also store the message on the webmail servers, and link the PDF's button to it. */
  readOnline: z.boolean().optional(),
  /** As `readOnline`. The recipient also replies there, and can use a webmail account instead of the PDF's password. */
  singleSignIn: z.boolean().optional(),
});

export type PdfPolicy = z.infer<typeof pdfPolicySchema>;

/** Without a portal, only webmail users can register; PDF passwords are then generated as usual. */
export const allowsPdfRegistration = ({ selfRegistration, portalUrl }: PdfPolicy): boolean =>
  selfRegistration && portalUrl !== null;

/** Only the portal can ask for the second factor that the policy requires for replies. */
export const repliesInWebmail = ({ singleSignIn, secondFactor }: PdfPolicy): boolean =>
  singleSignIn === true && secondFactor === 'none';

/** Earlier releases reject these settings, so they are kept only while they are on. */
export const omitUnusedSettings = ({ readOnline, singleSignIn, ...rest }: PdfPolicy): PdfPolicy => ({
  ...rest,
  ...(readOnline && { readOnline }),
  ...(singleSignIn && { singleSignIn }),
});

export const DEFAULT_PDF_POLICY: PdfPolicy = pdfPolicySchema.parse({});

interface PolicyFacts {
  /** Recipients can choose a password in webmail, so no portal is needed. */
  readonly hasWebmail?: boolean;
}

function findRefusal(policy: PdfPolicy, { hasWebmail }: PolicyFacts) {
  if (policy.selfRegistration && policy.portalUrl === null && !hasWebmail) return 'registration-needs-portal';
  if (policy.delivery === 'messenger' && policy.messengerUrl === null) return 'messenger-needs-address';
  const { form, bits, encryption } = policy;
  return generatedLength(form, bits) > passwordBytesMax(encryption) ? 'too-many-bits-for-aes-128' : null;
}

/** The schema versions that introduced numeric passwords and `readOnline`. */
const DIGITS_SCHEMA = 2;
const READ_ONLINE_SCHEMA = 3;
/** The schema version of log format 4. */
const CURRENT_SCHEMA = 4;

/** A policy without the newer settings can still be set during a rolling upgrade. */
function oldestSchemaVersion({ delivery, singleSignIn, readOnline }: PdfPolicy): number {
  if (delivery === 'sms' || singleSignIn === true) return CURRENT_SCHEMA;
  return readOnline === undefined ? DIGITS_SCHEMA : READ_ONLINE_SCHEMA;
}

export const pdfPolicySetting = defineSetting({
  name: 'pdfPolicy',
  stream: 'pdf/policy',
  event: 'PdfPolicySet',
  field: 'policy',
  schema: pdfPolicySchema,
  initial: DEFAULT_PDF_POLICY,
  normalise: omitUnusedSettings,
  validate: findRefusal,
  restore: (stored) => pdfPolicySchema.parse(stored),
  versions: { newest: CURRENT_SCHEMA, minVersionFor: oldestSchemaVersion },
  admin: {
    change: {
      name: 'pdf.setPolicy',
      access: 'rules',
      sensitiveAction: 'change-password-delivery',
      approvalExemption: ['expiresAfterDays', 'registration', 'replyExpiresAfterDays', 'attachOriginal'],
    },
    audit: 'own-section',
  },
});
