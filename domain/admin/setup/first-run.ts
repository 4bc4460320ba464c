/**
 * The answers given in the setup wizard, stored so that it can be resumed. An answer by itself changes nothing.
 *
 * Stream `first-run/<node>`. A null answer means that the question was skipped.
 */

import { z } from 'zod';
import { accept, type Decider, type Timed } from '#domain/kernel/decider.ts';
import { isTimeZone } from '#domain/policy/local-time.ts';
import { RULE_SET_TEMPLATES } from '#domain/policy/rule-set-templates.ts';

export const firstRunStream = (node: string): string => `first-run/${node}`;

const LIST_MAX = 50; // Entered by hand; longer lists are managed in the admin UI.
const word = z
  .string()
  .trim()
  .min(1)
  .max(320)
  .regex(/^[^\s\p{Cc}]*$/u, 'a single word without spaces');
const host = word.regex(/^[a-z0-9.:-]+$/i, 'a host name or an IP address');
const port = z.number().int().min(1).max(65_535);
const server = { host, port, tls: z.enum(['none', 'opportunistic', 'mandatory', 'verified']) };

export const answersSchema = z.strictObject({
  hostname: host.nullish(),
  timeZone: z.string().refine(isTimeZone, 'a time zone such as Europe/Berlin').nullish(),
  domains: z.array(word).min(1).max(LIST_MAX).nullish(),
  mailServer: z
    .discriminatedUnion('kind', [
      z.strictObject({
        kind: z.enum(['postfix', 'exchange', 'other']),
        ...server,
        /** The addresses that the mail server sends from. */
        peers: z.array(word).min(1).max(LIST_MAX),
      }),
      z.strictObject({ kind: z.enum(['exchange-online', 'google']) }),
    ])
    .nullish(),
  listen: z
    .strictObject({
      address: z.union([z.ipv4(), z.ipv6()], 'an IP address'),
      insidePort: port,
      outsidePort: port,
    })
    .refine((item) => item.insidePort !== item.outsidePort, 'two different ports')
    .nullish(),
  nextHop: z
    .discriminatedUnion('kind', [
      z.strictObject({ kind: z.literal('mx') }),
      z.strictObject({ kind: z.literal('relay'), ...server }),
    ])
    .nullish(),
  authority: z
    .discriminatedUnion('kind', [
      z.strictObject({
        kind: z.literal('own'),
        organization: z
          .string()
          .trim()
          .regex(/^\P{Cc}{1,56}$/u, 'a name of at most 56 characters'), // Must fit in a common name with " Mail CA" appended.
        country: z.string().regex(/^[A-Z]{2}$/, 'two capital letters, such as NL'),
        crlUrl: word.regex(
          /^http:\/\/[a-z0-9.-]+(?::[1-9]\d{0,4})?\/[\w./-]+\.crl$/i,
          'a URL that starts with http:// and ends with .crl',
        ),
      }),
      z.strictObject({ kind: z.literal('import') }),
    ])
    .nullish(),
  rules: z
    .strictObject({ book: z.enum(RULE_SET_TEMPLATES), always: z.array(word).max(LIST_MAX).default([]) })
    .nullish(),
});

export type Answers = z.infer<typeof answersSchema>;

type FirstRunCommand = Timed<{ type: 'AnswerFirstRun'; answers: Answers } | { type: 'DeclineFirstRun' }>;

type FirstRunEvent = Timed<{ type: 'FirstRunAnswered'; answers: Answers } | { type: 'FirstRunDeclined' }>;

interface FirstRun {
  readonly answers: Answers;
  /** The wizard is no longer offered. */
  readonly isDeclined: boolean;
}

export const firstRunDecider: Decider<FirstRunCommand, FirstRunEvent, FirstRun> = {
  zero: { answers: {}, isDeclined: false },
  decide(command, { isDeclined }) {
    const { at } = command;
    if (command.type === 'AnswerFirstRun')
      return accept({ type: 'FirstRunAnswered', answers: command.answers, at });
    return isDeclined ? accept() : accept({ type: 'FirstRunDeclined', at });
  },
  evolve: (run, event) =>
    event.type === 'FirstRunAnswered'
      ? { ...run, answers: { ...run.answers, ...event.answers } }
      : { ...run, isDeclined: true },
  schemas: { FirstRunAnswered: 1, FirstRunDeclined: 1 },
};
