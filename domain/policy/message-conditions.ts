/** Conditions about the mail itself and how it came in. */
import { z } from 'zod';
import { compilePart, compilePatterns } from '#domain/formats/patterns/pattern.ts';
import { attachment } from './attachment-condition.ts';
import { type ConditionRow, choice, text, yesNo } from './condition-kind.ts';
import { KEY_COMMAND_WORDS } from './key-commands.ts';
import { type CheckResults, RESULT_WORDS, type ResultWord } from './mail-authentication.ts';
import { askedOf, askedProblems, compileAsked, quoteDoubts } from './named-lists.ts';
import { time } from './time-condition.ts';

/**
 * Conditions about what SPF, DKIM and DMARC say of a mail from outside. Where nothing was checked none of them holds, and so
 * `not` does: whoever wants to stop a forgery asks for `fail`.
 */
const result = (method: keyof CheckResults): ConditionRow<ResultWord> =>
  choice({
    since: 2,
    options: ['fail', ...RESULT_WORDS.filter((word) => word !== 'fail')],
    test:
      (asked) =>
      ({ authentication }) =>
        authentication?.[method] === asked,
    sees: ({ authentication }) => authentication?.[method] ?? '',
  });

export const ABOUT_AUTHENTICATION = {
  dmarc: result('dmarc'),
  dkim: result('dkim'),
  spf: result('spf'),
} as const;

/** Conditions about how a mail came in. */
const listener: ConditionRow<string> = {
  since: 1,
  schema: text,
  test: (asked) => (mail) => mail.listener === asked,
  sees: (mail) => mail.listener,
  field: { type: 'text' },
  begin: 'inside',
};

const submittedBy: ConditionRow<string> = {
  since: 2,
  schema: text,
  test: (asked) => {
    const matches = compilePatterns(asked, 'text');
    return ({ submittedBy: device }) => device !== undefined && matches(device);
  },
  sees: (mail) => mail.submittedBy ?? '',
  field: { type: 'text' },
  begin: 'scanner',
};

/** The condition about sensitivity labels of Microsoft 365, by their names or GUIDs. */
const label: ConditionRow<string | string[]> = {
  since: 2,
  schema: z.union([text, z.array(text).min(1)]),
  test: (asked, { lists }) => {
    const matches = compileAsked(asked, 'text', lists);
    return ({ labels }) => labels.some(({ guid, name }) => matches(guid) || (name !== '' && matches(name)));
  },
  sees: ({ labels }) => labels.map(({ guid, name }) => (name === '' ? guid : `${name} (${guid})`)).join(', '),
  problems: (asked, { lists }) => askedProblems(asked, 'text', lists),
  field: { type: 'texts' },
  begin: 'Confidential',
};

export const FIELD_NAME = /^[!-9;-~]{1,76}$/;
const MEGABYTE = 1024 * 1024;

const subjectContains: ConditionRow<string> = {
  since: 1,
  schema: text,
  // `*` is an ordinary character here, as it always was; in a list it is not.
  test: (asked, { lists }) => {
    const [name] = askedOf(asked, 'part', lists).names;
    if (name !== undefined) {
      const matches = lists.matcher(name, 'part');
      return (mail) => matches(mail.subject);
    }
    const matches = compilePart(asked);
    return (mail) => matches(mail.subject);
  },
  sees: ({ subject }) => subject,
  problems: (asked, { lists }) => askedProblems(asked, 'part', lists),
  doubts: (asked, { lists }) => quoteDoubts(asked, 'part', lists),
  field: { type: 'text' },
  begin: 'confidential',
};

const command: ConditionRow<string> = {
  since: 1,
  schema: text,
  test: (asked) => (mail) => mail.commands.has(asked),
  sees: ({ commands }) => [...commands].join(', '),
  problems: (asked, { commands }) => (Object.hasOwn(commands, asked) ? [] : [`unknown command '${asked}'`]),
  field: { type: 'command', own: KEY_COMMAND_WORDS },
  begin: '',
};

const sizeOver: ConditionRow<number> = {
  since: 1,
  schema: z.number().int().nonnegative(),
  test: (asked) => (mail) => mail.sizeBytes > asked,
  sees: ({ sizeBytes }) => String(sizeBytes),
  field: { type: 'megabytes' },
  begin: 10 * MEGABYTE,
};

const header: ConditionRow<{ name: string; matches?: string | undefined }> = {
  since: 1,
  schema: z.strictObject({ name: text, matches: text.optional() }),
  test: ({ name, matches }, { lists }) => {
    const test = matches === undefined ? () => true : compileAsked(matches, 'text', lists);
    return (mail) => mail.header(name).some((value) => test(value));
  },
  sees: (mail, _recipient, { name }) => mail.header(name).join(', '),
  problems: ({ matches = '' }, { lists }) => askedProblems(matches, 'text', lists),
  doubts: ({ name, matches = '' }, { lists }) => [
    ...(FIELD_NAME.test(name) ? [] : [`'${name}' is not a valid header field name`]),
    ...quoteDoubts(matches, 'text', lists),
  ],
  field: { type: 'header' },
  begin: { name: 'X-Example' },
};

const always: ConditionRow<true> = {
  since: 1,
  schema: z.literal(true),
  test: () => () => true,
  sees: () => '',
  field: { type: 'nothing' },
  begin: true,
};

export const ABOUT_MAIL = {
  subjectContains,
  command,
  isEncrypted: yesNo({
    since: 1,
    is: (mail) => mail.isEncrypted,
  }),
  isSigned: yesNo({
    since: 1,
    is: (mail) => mail.isSigned,
  }),
  isCalendar: yesNo({
    since: 1,
    is: (mail) => mail.isCalendar,
  }),
  sizeOver,
  attachment,
  priority: choice({
    since: 1,
    options: ['high', 'normal', 'low'],
    test: (asked) => (mail) => mail.priority === asked,
    sees: (mail) => mail.priority,
  }),
  sensitivity: choice({
    since: 1,
    options: ['personal', 'private', 'company-confidential'],
    test: (asked) => (mail) => mail.sensitivity === asked,
    sees: (mail) => mail.sensitivity ?? '',
  }),
  label,
  header,
  time,
  listener,
  submittedBy,
  peerTls: yesNo({
    since: 1,
    is: (mail) => mail.peerTls,
  }),
  always,
} as const;
