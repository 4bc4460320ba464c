/** Compiles connection rules, to find the rule that matches a connection and its decision at each SMTP step. Pure. */

import { compilePatterns, compileSubstrings, type Matcher } from '#domain/formats/patterns/pattern.ts';
import { type ConnectionRule, NULL_SENDER, type OptionalFeature } from './connection-rule.ts';
import { type DnsCheck, type DnsChecks, resolveDnsChecks } from './receive-limits.ts';
import { POLICY_REJECTIONS, type Rejection } from './rejections.ts';

/** The connection attributes that rules can test. */
export interface ClientConnection {
  /** The client's IP address, or a placeholder if it is unknown. */
  readonly peer: string;
  readonly listener: string;
  readonly localAddress: string;
  readonly localPort: number;
}

export interface CompiledRule {
  readonly rule: ConnectionRule;
  /** Null if the client may connect. */
  readonly connectRejection: Rejection | null;
  /** The commands and EHLO keywords that are neither offered nor accepted. */
  readonly disabledFeatures: ReadonlySet<string>;
  /** `address` is null for the null reverse-path. */
  checkSender(address: string | null): Rejection | null;
  checkRecipient(address: string): Rejection | null;
  /** `lines` are the unfolded `Received` fields. */
  checkReceived(lines: readonly string[]): Rejection | null;
}

/** Compiles CIDR ranges into a matcher. A value that is not an IP address never matches. */
export type RangesMatcher = (ranges: readonly string[]) => Matcher;

export type FindRule = (client: ClientConnection) => CompiledRule | null;

export function compileRules(rules: readonly ConnectionRule[], compileRanges: RangesMatcher): FindRule {
  const compiled = rules.map((rule) => ({
    matches: compileCondition(rule, compileRanges),
    ...compileRule(rule),
  }));
  return (client) => compiled.find(({ matches }) => matches(client)) ?? null;
}

function compileCondition(
  { peers, listeners, localAddresses, localPorts }: ConnectionRule,
  compileRanges: RangesMatcher,
): (client: ClientConnection) => boolean {
  const isPeer = peers && compileRanges(peers);
  const isLocal = localAddresses && compileRanges(localAddresses);
  return (client) =>
    (isPeer?.(client.peer) ?? true) &&
    (listeners?.includes(client.listener) ?? true) &&
    (isLocal?.(client.localAddress) ?? true) &&
    (localPorts?.includes(client.localPort) ?? true);
}

/** Features that depend on each other: disabling one also disables the others. */
const IMPLIED_FEATURES: Partial<Record<OptionalFeature, readonly OptionalFeature[]>> = {
  BDAT: ['CHUNKING', 'BINARYMIME'],
  CHUNKING: ['BDAT', 'BINARYMIME'],
};

function compileRule(rule: ConnectionRule): CompiledRule {
  const { senders = {}, recipients = {}, received = {}, without = [] } = rule;
  const acceptsSender = compileList(senders);
  const acceptsRecipient = compileList(recipients);
  const isForbidden = received.forbidden ? compileSubstrings(received.forbidden) : null;
  const { connection, connectionDeferred, sender, recipient, tooManyHops, forbiddenHop } = POLICY_REJECTIONS;
  const connectRejection = rule.connect === 'refuse' ? connection : connectionDeferred;
  return {
    rule,
    connectRejection: rule.connect === undefined ? null : connectRejection,
    disabledFeatures: new Set(without.flatMap((feature) => [feature, ...(IMPLIED_FEATURES[feature] ?? [])])),
    checkSender(address) {
      // Delivery reports must get through (RFC 5321 §4.5.5) unless a rule rejects them explicitly.
      const isAccepted = address === null ? !senders.refused?.includes(NULL_SENDER) : acceptsSender(address);
      return isAccepted ? null : sender;
    },
    checkRecipient: (address) => (acceptsRecipient(address) ? null : recipient),
    checkReceived(lines) {
      if (received.most !== undefined && lines.length > received.most) return tooManyHops;
      return isForbidden && lines.some(isForbidden) ? forbiddenHop : null;
    },
  };
}

function compileList({ allowed, refused }: NonNullable<ConnectionRule['senders']>): Matcher {
  const [isAllowed, isRefused] = [allowed, refused].map((patterns) => {
    const addressPatterns = patterns?.filter((pattern) => pattern !== NULL_SENDER) ?? [];
    return addressPatterns.length === 0 ? null : compilePatterns(addressPatterns, 'address');
  });
  const hasAllowList = allowed !== undefined;
  return (address) => !isRefused?.(address) && (!hasAllowList || (isAllowed?.(address) ?? false));
}

export interface SampleTransaction {
  /** Null for the null sender. If absent, this step is not checked. */
  readonly sender?: string | null | undefined;
  readonly recipient?: string | undefined;
  readonly isSecure?: boolean | undefined;
}

export interface ExplainedStep {
  readonly step: 'connect' | 'encryption' | 'sender' | 'recipient';
  /** The rejection reply, or null if the step passes. */
  readonly refusal: string | null;
}

export interface ExplainedConnection {
  /** Only the first step if the connection itself is rejected. */
  readonly steps: readonly ExplainedStep[];
  /** The DNS checks that would run, and the action (`then`) taken if one fails. `later` defers. */
  readonly dns: readonly { readonly check: DnsCheck; readonly then: 'later' | 'refuse' }[];
}

export const replyLine = ({ code, status, text }: Rejection): string => `${code} ${status} ${text}`;

/**
 * Lists the replies that a client would get at each step, without DNS lookups or rate limits. `connection` is a
 * rejection that applies before any rule.
 */
export function explainConnection(
  matched: CompiledRule | null,
  { sender, recipient, isSecure = false }: SampleTransaction,
  globalDnsChecks: DnsChecks,
  connection: Rejection | null = null,
): ExplainedConnection {
  const step = (name: ExplainedStep['step'], rejection: Rejection | null | undefined): ExplainedStep => ({
    step: name,
    refusal: rejection ? replyLine(rejection) : null,
  });
  const connect = step('connect', connection ?? matched?.connectRejection);
  if (connect.refusal !== null) return { steps: [connect], dns: [] };
  const steps = [connect];
  if (matched?.rule.tls === 'required') {
    steps.push(step('encryption', isSecure ? null : POLICY_REJECTIONS.tlsRequired));
  }
  if (sender !== undefined) steps.push(step('sender', matched?.checkSender(sender)));
  if (recipient !== undefined) steps.push(step('recipient', matched?.checkRecipient(recipient)));
  return {
    steps,
    dns: resolveDnsChecks(matched?.rule.dns, globalDnsChecks).map(([check, then]) => ({ check, then })),
  };
}
