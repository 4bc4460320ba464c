/**
 * A connection rule: which clients it matches and what they may do. The first rule that matches a connection applies.
 *
 * This schema is the input format, the storage format of `ConnectionRulesSet`, and the form published to `receive`.
 */

import { z } from 'zod';
import { addressPatternProblems } from '#domain/formats/patterns/address-pattern.ts';
import { regExpProblems } from '#domain/formats/patterns/regexp-pattern.ts';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { valueAt, valueProblem } from '#domain/kernel/text/yaml-errors.ts';
import { dnsChecksSchema } from './receive-limits.ts';

const RULES_MAX = 500;
const ENTRIES_MAX = 1000;
const RULES_CHARS_MAX = 900_000; // An event is limited to 1 MiB.

/** The commands and extensions that a rule can disable. */
export const OPTIONAL_FEATURES = [
  'AUTH',
  'STARTTLS',
  'VRFY',
  'HELP',
  'ETRN',
  'BDAT',
  'CHUNKING',
  'BINARYMIME',
  'CHECKPOINT',
  'PIPELINING',
  'SIZE',
  '8BITMIME',
  'SMTPUTF8',
  'DSN',
  'REQUIRETLS',
  'LIMITS',
  'ENHANCEDSTATUSCODES',
] as const;
export type OptionalFeature = (typeof OPTIONAL_FEATURES)[number];

const text = z.string().trim().min(1).max(1000);
/** A single value is accepted in place of a list. */
const oneOrMany = <T extends z.ZodType>(entry: T) =>
  z.preprocess(
    (value) => (value === undefined || Array.isArray(value) ? value : [value]),
    z.array(entry).min(1).max(ENTRIES_MAX),
  );
const isRange = (value: string): boolean =>
  [z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()].some((schema) => schema.safeParse(value).success);
const ranges = oneOrMany(text.refine(isRange, FIELD_MESSAGES.ipRangeExpected));
const toUpperCase = (value: unknown): unknown => (typeof value === 'string' ? value.toUpperCase() : value);

const addresses = z.strictObject({
  /** Only these addresses are accepted. */
  allowed: oneOrMany(text).optional(),
  /** These addresses are rejected, even if `allowed` matches them. */
  refused: oneOrMany(text).optional(),
});

const perMinute = z.number().int().min(1).max(1_000_000);

const ruleSchema = z.strictObject({
  name: text.max(100),

  /** Client addresses (CIDR). For this and the next three conditions, absent means any. */
  peers: ranges.optional(),
  /** Names of listeners in `sealgate.yaml`. */
  listeners: oneOrMany(text).optional(),
  /** The local address that the client connected to (CIDR). */
  localAddresses: ranges.optional(),
  localPorts: oneOrMany(z.number().int().min(1).max(65_535)).optional(),

  /** `later` rejects with a temporary error. If absent, the client may connect. */
  connect: z.enum(['refuse', 'later']).optional(),
  /** Features that are neither offered nor accepted. */
  without: oneOrMany(z.preprocess(toUpperCase, z.enum(OPTIONAL_FEATURES))).optional(),
  /** The connection must be encrypted before a mail transaction starts. */
  tls: z.literal('required').optional(),
  senders: addresses.optional(),
  recipients: addresses.optional(),
  received: z
    .strictObject({
      /** A message with more `Received` fields than this is rejected. */
      most: z.number().int().min(1).max(1000).optional(),
      /** A message is rejected if a `Received` field contains one of these texts, such as a server's name or address. */
      forbidden: oneOrMany(text).optional(),
    })
    .optional(),
  dns: dnsChecksSchema.optional(),
  /** Rate limits per client address. Anything over a limit gets a temporary error. */
  perMinute: z
    .strictObject({
      connections: perMinute.optional(),
      mails: perMinute.optional(),
      recipients: perMinute.optional(),
    })
    .optional(),
  /**
   * The client is a trusted proxy that passes on the real client with XCLIENT. With `login`, a login name from the
   * proxy makes that client internal; with `address`, it never does.
   */
  xclient: z.enum(['address', 'login']).optional(),
});

export type ConnectionRule = z.infer<typeof ruleSchema>;
export const RULE_KEYS: readonly string[] = Object.keys(ruleSchema.shape);

export interface RuleProblem {
  /** `2.senders.allowed` */
  readonly path: string;
  readonly message: string;
}

/** Parses a list of rules. An absent list is empty. */
export function readConnectionRules(
  input: unknown,
): { readonly rules: readonly ConnectionRule[] } | { readonly problems: readonly RuleProblem[] } {
  const list = input ?? [];
  const parsed = z.array(ruleSchema).max(RULES_MAX).safeParse(list);
  if (!parsed.success) {
    const problems = parsed.error.issues.map((issue) => ({
      path: issue.path.join('.'),
      message: valueProblem(issue, valueAt(list, issue.path)),
    }));
    return { problems };
  }
  const rules = parsed.data;
  const problems = rules.flatMap((rule, i) => [
    ...(rules.findIndex(({ name }) => name === rule.name) < i
      ? [{ path: `${i}.name`, message: `two rules are named '${rule.name}'` }]
      : []),
    ...patternProblems(rule).map(({ path, message }) => ({ path: `${i}.${path}`, message })),
  ]);
  if (JSON.stringify(rules).length > RULES_CHARS_MAX)
    problems.push({ path: '', message: 'the rules are too long' });
  return problems.length > 0 ? { problems } : { rules };
}

/** Matches delivery reports, which have no sender. */
export const NULL_SENDER = '<>';

function patternProblems({ senders = {}, recipients = {}, received = {} }: ConnectionRule): RuleProblem[] {
  const lists = [
    ['senders.allowed', senders.allowed],
    ['senders.refused', senders.refused],
    ['recipients.allowed', recipients.allowed],
    ['recipients.refused', recipients.refused],
  ] as const;
  const problemsAt = (path: string, messages: readonly string[]): RuleProblem[] =>
    messages.map((message) => ({ path, message }));
  return [
    ...lists.flatMap(([path, patterns = []]) => {
      const addressPatterns = path.startsWith('senders')
        ? patterns.filter((pattern) => pattern !== NULL_SENDER)
        : patterns;
      return addressPatterns.length === 0 ? [] : problemsAt(path, addressPatternProblems(addressPatterns));
    }),
    ...problemsAt('received.forbidden', regExpProblems(received.forbidden ?? [])),
  ];
}
