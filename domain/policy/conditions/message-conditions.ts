/**
 * Conditions on the message itself and on how it was received. The fields of a definition are
 * described in condition-kind.ts.
 */
import { z } from 'zod';
import { compilePatterns, compileSubstring } from '#domain/formats/patterns/pattern.ts';
import { FIELD_NAME } from '../actions.ts';
import { BUILT_IN_COMMANDS, DEFAULT_WORDS } from '../commands/key-commands.ts';
import { AUTH_RESULTS, type AuthResult, type CheckResults } from '../mail-authentication.ts';
import { reason } from '../reasons.ts';
import { attachment } from './attachment-condition.ts';
import { booleanCondition, type ConditionDefinition, choiceCondition, textSchema } from './condition-kind.ts';
import { content } from './content-condition.ts';
import { compileOperand, operandProblems, quoteWarnings, splitPatterns } from './named-lists.ts';
import { time } from './time-condition.ts';

/**
 * A condition on the SPF, DKIM or DMARC result of a message from outside. If no check was run, it never matches and its
 * negation always does, so a rule against forgery should test for `fail`.
 */
const authenticationCondition = (method: keyof CheckResults): ConditionDefinition<AuthResult> =>
  choiceCondition({
    since: 2,
    options: ['fail', ...AUTH_RESULTS.filter((word) => word !== 'fail')],
    test:
      (operand) =>
      ({ authentication }) =>
        authentication?.[method] === operand,
    describeValue: ({ authentication }) => authentication?.[method] ?? '',
  });

export const AUTHENTICATION_CONDITIONS = {
  dmarc: authenticationCondition('dmarc'),
  dkim: authenticationCondition('dkim'),
  spf: authenticationCondition('spf'),
} as const;

const listener: ConditionDefinition<string> = {
  since: 1,
  schema: textSchema,
  test: (operand) => (mail) => mail.listener === operand,
  describeValue: (mail) => mail.listener,
  field: { type: 'text' },
  begin: 'inside',
};

const submittedBy: ConditionDefinition<string> = {
  since: 2,
  schema: textSchema,
  test: (operand) => {
    const matches = compilePatterns(operand, 'text');
    return ({ submittedBy: device }) => device !== undefined && matches(device);
  },
  describeValue: (mail) => mail.submittedBy ?? '',
  field: { type: 'text' },
  begin: 'scanner',
};

/** Matches Microsoft 365 sensitivity labels by name or GUID. */
const label: ConditionDefinition<string | string[]> = {
  since: 2,
  schema: z.union([textSchema, z.array(textSchema).min(1)]),
  test: (operand, { lists }) => {
    const matches = compileOperand(operand, 'text', lists);
    return ({ labels }) => labels.some(({ guid, name }) => matches(guid) || (name !== '' && matches(name)));
  },
  describeValue: ({ labels }) =>
    labels.map(({ guid, name }) => (name === '' ? guid : `${name} (${guid})`)).join(', '),
  problems: (operand, { lists }) => operandProblems(operand, 'text', lists),
  field: { type: 'texts' },
  begin: 'Confidential',
};

const MEGABYTE = 1024 * 1024;

const subjectContains: ConditionDefinition<string> = {
  since: 1,
  schema: textSchema,
  // For compatibility, `*` is a literal character here. In a list it is a wildcard.
  test: (operand, { lists }) => {
    const [name] = splitPatterns(operand, 'substring', lists).names;
    const matches = name === undefined ? compileSubstring(operand) : lists.matcher(name, 'substring');
    return (mail) => matches(mail.subject);
  },
  describeValue: ({ subject }) => subject,
  problems: (operand, { lists }) => operandProblems(operand, 'substring', lists),
  warnings: (operand, { lists }) => quoteWarnings(operand, 'substring', lists),
  field: { type: 'text' },
  begin: 'confidential',
};

const command: ConditionDefinition<string> = {
  since: 1,
  schema: textSchema,
  test: (operand) => (mail) => mail.commands.has(operand),
  describeValue: ({ commands }) => [...commands].join(', '),
  problems: (operand, { commands }) =>
    Object.hasOwn(commands, operand) ? [] : [reason('problem.unknownCommand', { name: operand })],
  field: { type: 'command', own: BUILT_IN_COMMANDS, defaultWords: DEFAULT_WORDS },
  begin: '',
};

const sizeOver: ConditionDefinition<number> = {
  since: 1,
  schema: z.number().int().nonnegative(),
  test: (operand) => (mail) => mail.sizeBytes > operand,
  describeValue: ({ sizeBytes }) => String(sizeBytes),
  field: { type: 'megabytes' },
  begin: 10 * MEGABYTE,
};

const header: ConditionDefinition<{ name: string; matches?: string | undefined }> = {
  since: 1,
  schema: z.strictObject({ name: textSchema, matches: textSchema.optional() }),
  test: ({ name, matches }, { lists }) => {
    const test = matches === undefined ? () => true : compileOperand(matches, 'text', lists);
    return (mail) => mail.header(name).some((value) => test(value));
  },
  describeValue: (mail, _recipient, { name }) => mail.header(name).join(', '),
  problems: ({ matches = '' }, { lists }) => operandProblems(matches, 'text', lists),
  warnings: ({ name, matches = '' }, { lists }) => [
    ...(FIELD_NAME.test(name) ? [] : [`'${name}' is not a valid header field name`]),
    ...quoteWarnings(matches, 'text', lists),
  ],
  field: { type: 'header' },
  begin: { name: 'X-Example' },
};

const always: ConditionDefinition<true> = {
  since: 1,
  schema: z.literal(true),
  test: () => () => true,
  describeValue: () => '',
  field: { type: 'nothing' },
  begin: true,
};

export const MESSAGE_CONDITIONS = {
  subjectContains,
  content,
  command,
  protectedConversation: booleanCondition({
    since: 8,
    isTrue: (mail) => mail.conversation !== undefined,
  }),
  isEncrypted: booleanCondition({
    since: 1,
    isTrue: (mail) => mail.isEncrypted,
  }),
  isSigned: booleanCondition({
    since: 1,
    isTrue: (mail) => mail.isSigned,
  }),
  isCalendar: booleanCondition({
    since: 1,
    isTrue: (mail) => mail.isCalendar,
  }),
  sizeOver,
  attachment,
  priority: choiceCondition({
    since: 1,
    options: ['high', 'normal', 'low'],
    test: (operand) => (mail) => mail.priority === operand,
    describeValue: (mail) => mail.priority,
  }),
  sensitivity: choiceCondition({
    since: 1,
    options: ['personal', 'private', 'company-confidential'],
    test: (operand) => (mail) => mail.sensitivity === operand,
    describeValue: (mail) => mail.sensitivity ?? '',
  }),
  label,
  header,
  time,
  listener,
  submittedBy,
  peerTls: booleanCondition({
    since: 1,
    isTrue: (mail) => mail.peerTls,
  }),
  always,
} as const;
