/**
 * The answers given in the setup wizard, stored so that it can be resumed. An answer by itself changes nothing.
 *
 * Stream `first-run/<node>`. A null answer means that the question was skipped.
 */

import { z } from 'zod';
import { accept, type Decider, type Timed } from '#domain/kernel/decider.ts';
import { LANGUAGES } from '#domain/kernel/language.ts';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { isTimeZone } from '#domain/policy/conditions/local-time.ts';
import { ruleChoicesSchema } from '#domain/policy/templates/rule-set-choices.ts';
import { RULE_SET_TEMPLATES } from '#domain/policy/templates/template-names.ts';
import { isSameRulesAnswer } from './saved-choices.ts';

export const firstRunStream = (node: string): string => `first-run/${node}`;

const LIST_MAX = 50; // Entered by hand; longer lists are managed in the admin UI.
const wordSchema = z
  .string()
  .trim()
  .min(1)
  .max(320)
  .regex(/^[^\s\p{Cc}]*$/u, FIELD_MESSAGES.singleWord);
const host = wordSchema.regex(/^[a-z0-9.:-]+$/i, FIELD_MESSAGES.hostOrIpAddress);
const port = z.number().int().min(1).max(65_535);
const server = {
  host,
  port: port.default(25),
  tls: z.enum(['none', 'opportunistic', 'mandatory', 'verified']).default('opportunistic'),
};
const ranges = z.array(wordSchema).min(1).max(LIST_MAX);
/** Must fit in a common name with " Mail CA" appended. */
const organisationName = z
  .string()
  .trim()
  .regex(/^\P{Cc}{1,56}$/u, FIELD_MESSAGES.shortName);
const country = z.string().regex(/^[A-Z]{2}$/, FIELD_MESSAGES.capitalCountryCode);
const webmailSite = {
  /** Defaults to the host name. */
  url: wordSchema.regex(/^https:\/\/[a-z0-9.-]+(?::[1-9]\d{0,4})?\/?$/i, FIELD_MESSAGES.publicUrl).optional(),
  /** The port that webmail listens on. */
  port: port.optional(),
};

const organisation = z.strictObject({
  name: organisationName,
  language: z.enum(LANGUAGES),
  country: country.optional(),
});
const listen = z.strictObject({
  address: z.union([z.ipv4(), z.ipv6()], 'an IP address'),
  insidePort: port,
  outsidePort: port,
});
const ownCa = z.strictObject({
  kind: z.literal('own'),
  organization: organisationName,
  country,
  crlUrl: wordSchema.regex(/^http:\/\/[a-z0-9.-]+(?::[1-9]\d{0,4})?\/[\w./-]+\.crl$/i, FIELD_MESSAGES.crlUrl),
});
const importedCa = z.strictObject({ kind: z.literal('import') });

export const answersSchema = z.strictObject({
  /** What external users see in notifications, PDFs and webmail. Also names the CA, unless `authority` is given. */
  organisation: organisation.nullish(),
  hostname: host.nullish(),
  timeZone: z.string().refine(isTimeZone, FIELD_MESSAGES.timeZone).nullish(),
  domains: z.array(wordSchema).min(1).max(LIST_MAX).nullish(),
  /** Who is notified about mail without an internal author. */
  responsiblePersons: z.array(wordSchema).max(LIST_MAX).nullish(),
  mailServer: z
    .discriminatedUnion('kind', [
      z.strictObject({
        kind: z.enum(['postfix', 'exchange', 'other']),
        ...server,
        /** The addresses that the mail server sends from. */
        peers: ranges,
      }),
      z.strictObject({ kind: z.enum(['exchange-online', 'google']) }),
    ])
    .nullish(),
  /** Where incoming mail comes from. `peers` are the addresses of the spam filter. */
  inbound: z
    .discriminatedUnion('kind', [
      z.strictObject({ kind: z.literal('internet') }),
      z.strictObject({ kind: z.literal('filter'), peers: ranges }),
    ])
    .nullish(),
  listen: listen
    .refine(({ insidePort, outsidePort }) => insidePort !== outsidePort, FIELD_MESSAGES.differentPorts)
    .nullish(),
  nextHop: z
    .discriminatedUnion('kind', [
      z.strictObject({ kind: z.literal('mx') }),
      z.strictObject({ kind: z.literal('relay'), ...server }),
    ])
    .nullish(),
  /** The CA that issues users' certificates: a new built-in one, or an imported one. */
  authority: z.discriminatedUnion('kind', [ownCa, importedCa]).nullish(),
  encryption: ruleChoicesSchema.nullish(),
  /** How the built-in webmail gets HTTPS, if `encryption` needs webmail and there is no other server. */
  webmail: z
    .discriminatedUnion('kind', [
      z.strictObject({
        kind: z.literal('acme'),
        agreesToTerms: z.literal(true, 'the CA requires you to accept its terms of service'),
        /** Defaults to Let's Encrypt. */
        directory: z
          .url({ protocol: /^https$/, error: FIELD_MESSAGES.beginsWithHttps })
          .max(500)
          .optional(),
        ...webmailSite,
      }),
      z.strictObject({ kind: z.literal('proxy'), proxies: ranges.default(['127.0.0.1']), ...webmailSite }),
      z.strictObject({ kind: z.literal('upload'), ...webmailSite }),
    ])
    .nullish(),
  /** An alternative to `encryption`. `book` names a rule set template; `always` lists senders who always encrypt. */
  rules: z
    .strictObject({ book: z.enum(RULE_SET_TEMPLATES), always: z.array(wordSchema).max(LIST_MAX).default([]) })
    .nullish(),
});

export type Answers = z.infer<typeof answersSchema>;

/** Answers as the wizard submits them. These sections have defaults that depend on the gateway, which adds them before saving. */
export const partialAnswersSchema = answersSchema.extend({
  organisation: organisation.partial({ language: true }).nullish(),
  listen: listen.partial().nullish(),
  authority: z
    .discriminatedUnion('kind', [
      ownCa.partial({ organization: true, country: true, crlUrl: true }),
      importedCa,
    ])
    .nullish(),
});

export type PartialAnswers = z.infer<typeof partialAnswersSchema>;

const SCHEMA_2_ANSWERS = ['organisation', 'inbound', 'encryption', 'webmail'] as const;

/** `rules` and `encryption` answer the same question, so each replaces the other. */
function mergeAnswers(saved: Answers, updates: Answers): Answers {
  const answers = { ...saved, ...updates };
  if (updates.rules && saved.encryption) answers.encryption = null;
  if (updates.encryption && saved.rules) answers.rules = null;
  return answers;
}

const describeServer = (answer: Answers['mailServer' | 'nextHop']): string =>
  answer && 'host' in answer ? `${answer.host} ${answer.port} ${answer.tls}` : (answer?.kind ?? '');

type FirstRunCommand = Timed<{ type: 'AnswerFirstRun'; answers: Answers } | { type: 'DeclineFirstRun' }>;

type FirstRunEvent = Timed<{ type: 'FirstRunAnswered'; answers: Answers } | { type: 'FirstRunDeclined' }>;

export interface FirstRun {
  readonly answers: Answers;
  /** When the answer about the rules last changed. */
  readonly rulesAnsweredAt: number;
  /** When the answers that become routes last changed. */
  readonly routesAnsweredAt: { readonly mailServer: number; readonly nextHop: number };
  /** When the responsible persons were last answered. */
  readonly responsibleAnsweredAt: number;
  /** The wizard is no longer offered. */
  readonly isDeclined: boolean;
}

export const firstRunDecider: Decider<FirstRunCommand, FirstRunEvent, FirstRun> = {
  initialState: {
    answers: {},
    rulesAnsweredAt: 0,
    routesAnsweredAt: { mailServer: 0, nextHop: 0 },
    responsibleAnsweredAt: 0,
    isDeclined: false,
  },
  decide(command, { isDeclined }) {
    const { at } = command;
    if (command.type === 'AnswerFirstRun')
      return accept({ type: 'FirstRunAnswered', answers: command.answers, at });
    return isDeclined ? accept() : accept({ type: 'FirstRunDeclined', at });
  },
  evolve(run, event) {
    if (event.type === 'FirstRunDeclined') return { ...run, isDeclined: true };
    const answers = mergeAnswers(run.answers, event.answers);
    const isChanged = !isSameRulesAnswer(answers, run.answers);
    const getAnsweredAt = (name: 'mailServer' | 'nextHop'): number =>
      describeServer(answers[name]) === describeServer(run.answers[name])
        ? run.routesAnsweredAt[name]
        : event.at;
    return {
      ...run,
      answers,
      rulesAnsweredAt: isChanged ? event.at : run.rulesAnsweredAt,
      responsibleAnsweredAt: event.answers.responsiblePersons ? event.at : run.responsibleAnsweredAt,
      routesAnsweredAt: { mailServer: getAnsweredAt('mailServer'), nextHop: getAnsweredAt('nextHop') },
    };
  },
  schemas: { FirstRunAnswered: 3, FirstRunDeclined: 1 },
  minSchemaVersion(event) {
    if (event.type !== 'FirstRunAnswered') return 1;
    const { responsiblePersons, encryption } = event.answers;
    const schema3Answers = [responsiblePersons, encryption?.weakEvidence, encryption?.checkRecipients];
    if (schema3Answers.some((answer) => answer !== undefined)) return 3;
    return SCHEMA_2_ANSWERS.some((name) => event.answers[name] !== undefined) ? 2 : 1;
  },
};
