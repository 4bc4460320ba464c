/**
 * The words in which the gateway writes to people, where a mail domain has its own: subject and text of each notice, by
 * language. Data only; what is empty here is built in.
 *
 * Stream `notice-template/<domain>`, `notice-template/*` for all domains without one of their own.
 */
import { z } from 'zod';
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';
import type { Language } from '#domain/kernel/language.ts';
import { fillPlaceholders, placeholdersIn, prose } from '#domain/kernel/text/custom-texts.ts';

/** The template of domains that have none. */
export const ALL_DOMAINS = '*';

export const noticeTemplateStream = (domain: string): string => `notice-template/${domain}`;

/**
 * Words in braces that each notice knows. The first must stand in its text: without it the notice says nothing.
 * `returned`: the gateway itself sends the mail back; `failed`, `delayed`, `relayed`: delivery reports; `body`: the report
 * about a mail's protection, within its text.
 */
export const NOTICE_PLACEHOLDERS = {
  acknowledge: ['recipients', 'subject', 'date'],
  alert: ['recipients', 'sender', 'time', 'trace'],
  returned: ['recipients', 'subject'],
  failed: ['recipients', 'subject'],
  delayed: ['recipients', 'subject'],
  relayed: ['recipients', 'subject'],
  body: ['status'],
} as const;

export type NoticeKind = keyof typeof NOTICE_PLACEHOLDERS;
export const NOTICE_KINDS = Object.keys(NOTICE_PLACEHOLDERS) as readonly NoticeKind[];

const line = prose.max(200).regex(/^[^\n]*$/, 'one line');
const noticeSchema = z.strictObject({ subject: line.default(''), text: prose.default('') });
const textsSchema = z.strictObject({
  acknowledge: noticeSchema.prefault({}),
  alert: noticeSchema.prefault({}),
  returned: noticeSchema.prefault({}),
  failed: noticeSchema.prefault({}),
  delayed: noticeSchema.prefault({}),
  relayed: noticeSchema.prefault({}),
  body: noticeSchema.prefault({}),
} satisfies Record<NoticeKind, unknown>);

export const noticeTemplateSchema = z.strictObject({
  en: textsSchema.prefault({}),
  de: textsSchema.prefault({}),
  nl: textsSchema.prefault({}),
  fr: textsSchema.prefault({}),
});

/** Empty: the built-in one. */
export type NoticeText = z.infer<typeof noticeSchema>;
export type NoticeTexts = z.infer<typeof textsSchema>;
export type NoticeTemplate = z.infer<typeof noticeTemplateSchema>;

export interface NoticeProblem {
  readonly language: Language;
  readonly kind: NoticeKind;
  readonly field: 'subject' | 'text';
  /** `unknown`: the notice has no such word. `missing`: it says nothing without this one. */
  readonly problem: 'unknown' | 'missing';
  readonly word: string;
}

/** What the schema cannot refuse. */
export function noticeProblems(template: NoticeTemplate): NoticeProblem[] {
  const languages = Object.keys(template) as Language[];
  return languages.flatMap((language) =>
    NOTICE_KINDS.flatMap((kind) => {
      const known: readonly string[] = NOTICE_PLACEHOLDERS[kind];
      const needed = NOTICE_PLACEHOLDERS[kind][0];
      const { subject, text } = template[language][kind];
      const unknown = (['subject', 'text'] as const).flatMap((field) =>
        placeholdersIn(field === 'subject' ? subject : text)
          // Lines of recipients are no subject.
          .filter((word) => !known.includes(word) || (field === 'subject' && word === needed))
          .map((word) => ({ language, kind, field, problem: 'unknown' as const, word })),
      );
      const isMissing = text !== '' && !placeholdersIn(text).includes(needed);
      return isMissing
        ? [...unknown, { language, kind, field: 'text' as const, problem: 'missing' as const, word: needed }]
        : unknown;
    }),
  );
}

/** `own` over what is built in; values stand in it as they are. */
export function applyCustomText(
  own: NoticeText | undefined,
  builtIn: NoticeText,
  values: Readonly<Record<string, string>>,
): NoticeText {
  return {
    subject: own?.subject ? fillPlaceholders(own.subject, values).trim() : builtIn.subject,
    text: own?.text ? fillPlaceholders(own.text, values) : builtIn.text,
  };
}

export type NoticeTemplateCommand =
  | {
      readonly type: 'SetNoticeTemplate';
      readonly domain: string;
      readonly template: NoticeTemplate;
      readonly at: Instant;
    }
  | { readonly type: 'RemoveNoticeTemplate'; readonly at: Instant };
export type NoticeTemplateEvent =
  | {
      readonly type: 'NoticeTemplateSet';
      readonly domain: string;
      readonly template: NoticeTemplate;
      readonly at: Instant;
    }
  | { readonly type: 'NoticeTemplateRemoved'; readonly at: Instant };
type NoticeTemplateRefusal = 'malformed' | 'unknown';

/** State: the template, null when there is none. */
export const noticeTemplateDecider: Decider<
  NoticeTemplateCommand,
  NoticeTemplateEvent,
  NoticeTemplate | null,
  NoticeTemplateRefusal
> = {
  zero: null,
  decide,
  evolve: (_before, event) =>
    event.type === 'NoticeTemplateSet' ? noticeTemplateSchema.parse(event.template) : null,
  schemas: { NoticeTemplateSet: 1, NoticeTemplateRemoved: 1 },
};

function decide(
  command: NoticeTemplateCommand,
  before: NoticeTemplate | null,
): Decision<NoticeTemplateEvent, NoticeTemplateRefusal> {
  if (command.type === 'RemoveNoticeTemplate') {
    return before === null ? refuse('unknown') : accept({ type: 'NoticeTemplateRemoved', at: command.at });
  }
  const read = noticeTemplateSchema.safeParse(command.template);
  if (!read.success || noticeProblems(read.data).length > 0) return refuse('malformed');
  if (JSON.stringify(read.data) === JSON.stringify(before)) return accept();
  return accept({ type: 'NoticeTemplateSet', domain: command.domain, template: read.data, at: command.at });
}
