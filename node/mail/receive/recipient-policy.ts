/**
 * Whose mail is taken from outside, as last published by `protect`. Without the file nobody can be judged yet.
 */
import { z } from 'zod';
import type { Matcher } from '#domain/formats/patterns/pattern.ts';
import { isRewrittenSender } from '#domain/mail/author.ts';
import { ruleOnlyRecipientMatcher } from '#domain/policy/rule-only-recipients.ts';
import { DEFAULT_RECIPIENT_CHECK, RECIPIENT_CHECKS, type RecipientCheck } from '#domain/users/mail-domain.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { publishedFile } from '#node/platform/files/published-file.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { readValue } from '#node/platform/ipc/value-socket.ts';
import type { Log } from '#node/platform/runtime/log.ts';

const policyFile = z.object({
  v: z.literal(1),
  domains: z.array(z.string()),
  /** What follows is missing until `protect` has written the file anew after an upgrade. */
  checks: z.record(z.string(), z.enum(RECIPIENT_CHECKS)).default({}),
  people: z.array(z.string()).default([]),
  ruled: z.array(z.string()).default([]),
  ownRules: z.array(z.object({ domains: z.array(z.string()), ruled: z.array(z.string()) })).default([]),
});

interface Snapshot {
  readonly domains: readonly string[];
  readonly checks: ReadonlyMap<string, RecipientCheck>;
  readonly people: ReadonlySet<string>;
  readonly isRuled: Matcher;
  /** For domains whose organisation has rules of its own. */
  readonly ownRules: ReadonlyMap<string, Matcher>;
}

export interface RecipientPolicy {
  /** Null = not known yet. */
  isOurs(domain: string): boolean | null;
  /** Where mail for the gateway's own host name belongs: the domain that it lies in, else the first; null without one. */
  homeDomain(hostname: string): string | null;
  /** What is to be asked about a recipient in a domain of ours; `known` and `unknown` are answers. */
  judge(address: string): 'known' | 'unknown' | 'ask';
  /** Reloads the policy. False if the cluster may know a recipient that this gateway does not know yet. */
  isAllKnown(): Promise<boolean>;
}

export function recipientPolicyFrom(
  layout: Pick<Layout, 'receivePolicy' | 'receivePolicyUntil' | 'policyUntilSocket'>,
  log: Log,
): RecipientPolicy {
  const current = publishedFile(layout.receivePolicy, parseSnapshot, log);
  let pending: Promise<string | null> | null = null; // One question for all who wait.
  return {
    async isAllKnown() {
      pending ??= readValue(layout.policyUntilSocket).finally(() => {
        pending = null;
      });
      const untilMs = Number(await pending);
      current(0);
      return Date.now() < untilMs || readTextIfExists(layout.receivePolicyUntil) === null;
    },
    isOurs: (domain) => current()?.checks.has(domain) ?? null,
    homeDomain(hostname) {
      const domains = current()?.domains ?? [];
      return domains.find((domain) => hostname.endsWith(`.${domain}`)) ?? domains[0] ?? null;
    },
    judge(address) {
      const { checks, people, isRuled, ownRules } = current() ?? NOTHING;
      const lower = address.toLowerCase();
      const at = lower.lastIndexOf('@');
      const domain = lower.slice(at + 1);
      const isServed = ownRules.get(domain) ?? isRuled;
      // RFC 5321 §4.5.1: every domain has one.
      if (lower.slice(0, at) === 'postmaster' || isServed(lower)) return 'known';
      const check = checks.get(domain);
      if (check === 'mail-server') return 'ask';
      if (check !== 'people') return 'known';
      const isUser = (item: string): boolean => people.has(item) || people.has(item.replace(/\+[^@]*@/, '@'));
      if (isUser(lower) || BATV_FORMS.some((form) => isUser(lower.replace(form, '$1')))) return 'known';
      // These are not users, so only the mail server can tell: the return address of a forwarded message, and abuse (RFC 2142).
      return isRewrittenSender(lower) || lower.slice(0, at) === 'abuse' ? 'ask' : 'unknown';
    },
  };
}

/** Signed return addresses (BATV): `prvs=TAG=user`, Microsoft's `msprvs1=TAG=user`, Barracuda's `btv1==TAG==user`, Exim's `prvs=user/TAG`. */
const BATV_FORMS = [
  /^(?:prvs|msprvs1)=[^=@]+=([^@]+)/,
  /^btv1==[^=@]+==([^@]+)/,
  /^prvs=([^@]+)[/=][^/=@]+(?=@)/,
];

const NOTHING: Snapshot = {
  domains: [],
  checks: new Map(),
  people: new Set(),
  isRuled: () => false,
  ownRules: new Map(),
};

function parseSnapshot(text: string): Snapshot {
  const { domains, checks, people, ruled, ownRules } = policyFile.parse(JSON.parse(text));
  return {
    domains,
    checks: new Map(domains.map((domain) => [domain, checks[domain] ?? DEFAULT_RECIPIENT_CHECK])),
    people: new Set(people),
    isRuled: ruleOnlyRecipientMatcher(ruled),
    ownRules: new Map(
      ownRules.flatMap((own) => {
        const isServed = ruleOnlyRecipientMatcher(own.ruled);
        return own.domains.map((domain) => [domain, isServed] as const);
      }),
    ),
  };
}
