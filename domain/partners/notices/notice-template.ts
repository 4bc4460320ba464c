/**
 * A mail domain's custom subject and text for each notice, by language. Empty fields fall back to the built-in text.
 *
 * Stream `notice-template/<domain>`, or `notice-template/*` for domains without their own template.
 */

import { z } from 'zod';
import { accept, type Decider, refuse, type Timed } from '#domain/kernel/decider.ts';
import type { Language } from '#domain/kernel/language.ts';
import { customTextSchema, fillPlaceholders, findPlaceholders } from '#domain/kernel/text/custom-texts.ts';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';

export const ALL_DOMAINS = '*';

export const noticeTemplateStream = (domain: string): string => `notice-template/${domain}`;

/**
 * The placeholders of each notice; the first is required in its text. `returned` is the gateway's own bounce; `failed`,
 * `delayed` and `relayed` are delivery reports; `body` is the security status inserted into a message's text.
 */
const SCHEMA_1_KINDS = {
  acknowledge: ['recipients', 'subject', 'date'],
  alert: ['recipients', 'sender', 'time', 'trace'],
  returned: ['recipients', 'subject'],
  failed: ['recipients', 'subject'],
  delayed: ['recipients', 'subject'],
  relayed: ['recipients', 'subject'],
  body: ['status'],
} as const;

/** `details` is the code, the buttons and the facts of the notice; `title` is its built-in subject. */
const TO_USER = ['details', 'title', 'company'] as const;
const TO_EXTERNAL = [...TO_USER, 'sender', 'recipient'] as const;

/** Stored only if they have a custom text, and then with schema 2. */
const SCHEMA_2_KINDS = {
  newMessage: TO_EXTERNAL,
  webmailInvitation: TO_EXTERNAL,
  webmailReminder: TO_EXTERNAL,
  newPassword: TO_EXTERNAL,
  twoFactorRemoved: TO_EXTERNAL,
  signInCode: TO_EXTERNAL,
  keyUploaded: TO_EXTERNAL,
  contactCode: TO_EXTERNAL,
  contactConfirmation: TO_EXTERNAL,
  uploadLinks: TO_USER,
  pdfCarrier: TO_EXTERNAL,
  pdfCopy: TO_EXTERNAL,
  pdfInvitation: TO_EXTERNAL,
  pdfForgotten: TO_USER,
  publicKeys: TO_EXTERNAL,
  receipt: TO_USER,
  passwordRequest: TO_USER,
  passwordIssued: TO_USER,
  decrypt: TO_USER,
  expiryWarning: TO_USER,
  accessChanged: TO_USER,
  adminReport: TO_USER,
} as const;

/** Likewise, with schema 3. After a release, another kind needs another schema. */
const SCHEMA_3_KINDS = { recipientQuestion: TO_USER } as const;

const OPTIONAL_KINDS = { ...SCHEMA_2_KINDS, ...SCHEMA_3_KINDS } as const;

export const NOTICE_PLACEHOLDERS = { ...SCHEMA_1_KINDS, ...OPTIONAL_KINDS } as const;

type OptionalKind = keyof typeof OPTIONAL_KINDS;
export type NoticeKind = keyof typeof NOTICE_PLACEHOLDERS;
export const NOTICE_KINDS = Object.keys(NOTICE_PLACEHOLDERS) as readonly NoticeKind[];

export const isOptionalKind = (kind: string): kind is OptionalKind => Object.hasOwn(OPTIONAL_KINDS, kind);

/** Such a notice has a salutation and a closing. */
export const isForExternalUser = (kind: NoticeKind): boolean => NOTICE_PLACEHOLDERS[kind] === TO_EXTERNAL;

const subjectSchema = customTextSchema.max(200).regex(/^[^\n]*$/, FIELD_MESSAGES.singleLine);
const noticeSchema = z.strictObject({
  subject: subjectSchema.default(''),
  text: customTextSchema.default(''),
});
const optionalKindsShape = Object.fromEntries(
  Object.keys(OPTIONAL_KINDS).map((kind) => [kind, noticeSchema.optional()]),
) as Record<OptionalKind, z.ZodOptional<typeof noticeSchema>>;
const allKindsSchema = z.strictObject({
  acknowledge: noticeSchema.prefault({}),
  alert: noticeSchema.prefault({}),
  returned: noticeSchema.prefault({}),
  failed: noticeSchema.prefault({}),
  delayed: noticeSchema.prefault({}),
  relayed: noticeSchema.prefault({}),
  body: noticeSchema.prefault({}),
  ...optionalKindsShape,
} satisfies Record<NoticeKind, unknown>);
const textsSchema = allKindsSchema.overwrite(
  (texts) =>
    Object.fromEntries(
      Object.entries(texts).filter(
        ([kind, custom]) => !isOptionalKind(kind) || custom?.subject || custom?.text,
      ),
    ) as typeof texts,
);

export const noticeTemplateSchema = z.strictObject({
  en: textsSchema.prefault({}),
  de: textsSchema.prefault({}),
  nl: textsSchema.prefault({}),
  fr: textsSchema.prefault({}),
});

/** An empty field means the built-in text. */
export type NoticeText = z.infer<typeof noticeSchema>;
export type NoticeTexts = z.infer<typeof textsSchema>;
export type NoticeTemplate = z.infer<typeof noticeTemplateSchema>;

export interface NoticeProblem {
  readonly language: Language;
  readonly kind: NoticeKind;
  readonly field: 'subject' | 'text';
  /** `unknown`: the notice has no such placeholder. `missing`: the required placeholder is absent. */
  readonly problem: 'unknown' | 'missing';
  /** The name of the placeholder. */
  readonly word: string;
}

/** Placeholder errors, which the schema cannot detect. */
export function findNoticeProblems(template: NoticeTemplate): NoticeProblem[] {
  const languages = Object.keys(template) as Language[];
  return languages.flatMap((language) =>
    NOTICE_KINDS.flatMap((kind) => findTextProblems(template, language, kind)),
  );
}

function findTextProblems(template: NoticeTemplate, language: Language, kind: NoticeKind): NoticeProblem[] {
  const placeholders: readonly string[] = NOTICE_PLACEHOLDERS[kind];
  const required = NOTICE_PLACEHOLDERS[kind][0];
  const { subject, text } = template[language][kind] ?? { subject: '', text: '' };
  const problems: NoticeProblem[] = [];
  for (const word of findPlaceholders(subject)) {
    // The required placeholder spans several lines, so it cannot go into a subject.
    if (!placeholders.includes(word) || word === required)
      problems.push({ language, kind, field: 'subject', problem: 'unknown', word });
  }
  const used = findPlaceholders(text);
  for (const word of used) {
    if (!placeholders.includes(word))
      problems.push({ language, kind, field: 'text', problem: 'unknown', word });
  }
  if (text !== '' && !used.includes(required))
    problems.push({ language, kind, field: 'text', problem: 'missing', word: required });
  return problems;
}

/** Uses the custom text where there is one. Values are inserted verbatim. */
export function applyCustomText(
  custom: NoticeText | undefined,
  builtIn: NoticeText,
  values: Readonly<Record<string, string>>,
): NoticeText {
  return {
    subject: custom?.subject ? fillPlaceholders(custom.subject, values).trim() : builtIn.subject,
    text: custom?.text ? fillPlaceholders(custom.text, values) : builtIn.text,
  };
}

export type NoticeTemplateCommand = Timed<
  { type: 'SetNoticeTemplate'; domain: string; template: NoticeTemplate } | { type: 'RemoveNoticeTemplate' }
>;
export type NoticeTemplateEvent = Timed<
  { type: 'NoticeTemplateSet'; domain: string; template: NoticeTemplate } | { type: 'NoticeTemplateRemoved' }
>;

/** State: the template, null when there is none. */
export const noticeTemplateDecider: Decider<
  NoticeTemplateCommand,
  NoticeTemplateEvent,
  NoticeTemplate | null,
  'malformed' | 'unknown'
> = {
  initialState: null,
  schemas: { NoticeTemplateSet: 3, NoticeTemplateRemoved: 1 },
  minSchemaVersion(event) {
    const kinds =
      event.type === 'NoticeTemplateSet' ? Object.values(event.template).flatMap(Object.keys) : [];
    if (kinds.some((kind) => Object.hasOwn(SCHEMA_3_KINDS, kind))) return 3;
    return kinds.some(isOptionalKind) ? 2 : 1;
  },

  decide(command, current) {
    if (command.type === 'RemoveNoticeTemplate') {
      return current === null ? refuse('unknown') : accept({ type: 'NoticeTemplateRemoved', at: command.at });
    }
    const parsed = noticeTemplateSchema.safeParse(command.template);
    if (!parsed.success || findNoticeProblems(parsed.data).length > 0) return refuse('malformed');
    if (JSON.stringify(parsed.data) === JSON.stringify(current)) return accept();
    return accept({
      type: 'NoticeTemplateSet',
      domain: command.domain,
      template: parsed.data,
      at: command.at,
    });
  },

  evolve: (_current, event) =>
    event.type === 'NoticeTemplateSet' ? noticeTemplateSchema.parse(event.template) : null,
};
