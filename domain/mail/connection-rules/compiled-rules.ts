/** Compiles connection rules, to find the rule that matches a connection and its decision at each SMTP step. Pure. */

import { compileParts, compilePatterns, type Matcher } from '#domain/formats/patterns/pattern.ts';
import { type ConnectionRule, NULL_SENDER, type OptionalFeature } from './connection-rule.ts';
import { checksOf, type DnsCheck, type DnsChecks } from './receive-limits.ts';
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
  readonly connection: Rejection | null;
  /** The commands and EHLO keywords that are neither offered nor accepted. */
  readonly without: ReadonlySet<string>;
  /** `address` is null for the null reverse-path. */
  ofSender(address: string | null): Rejection | null;
  ofRecipient(address: string): Rejection | null;
  /** `lines` are the unfolded `Received` fields. */
  ofReceived(lines: readonly string[]): Rejection | null;
}

/** Compiles CIDR ranges into a matcher. A value that is not an IP address never matches. */
export type RangesMatcher = (ranges: readonly string[]) => Matcher;

export type FindRule = (client: ClientConnection) => CompiledRule | null;

export function compileRules(rules: readonly ConnectionRule[], inRanges: RangesMatcher): FindRule {
  const compiled = rules.map((rule) => ({ matches: compileCondition(rule, inRanges), ...compileRule(rule) }));
  return (client) => compiled.find(({ matches }) => matches(client)) ?? null;
}

function compileCondition(
  { peers, listeners, localAddresses, localPorts }: ConnectionRule,
  inRanges: RangesMatcher,
): (client: ClientConnection) => boolean {
  const isPeer = peers && inRanges(peers);
  const isLocal = localAddresses && inRanges(localAddresses);
  return (client) =>
    (isPeer?.(client.peer) ?? true) &&
    (listeners?.includes(client.listener) ?? true) &&
    (isLocal?.(client.localAddress) ?? true) &&
    (localPorts?.includes(client.localPort) ?? true);
}

/** Features that depend on each other: disabling one also disables the others. */
const IMPLIED: Partial<Record<OptionalFeature, readonly OptionalFeature[]>> = {
  BDAT: ['CHUNKING', 'BINARYMIME'],
  CHUNKING: ['BDAT', 'BINARYMIME'],
};

function compileRule(rule: ConnectionRule): CompiledRule {
  const { senders = {}, recipients = {}, received = {}, without = [] } = rule;
  const acceptsSender = compileList(senders);
  const acceptsRecipient = compileList(recipients);
  const isForbidden = received.forbidden ? compileParts(received.forbidden) : null;
  const { connection, connectionLater, sender, recipient, tooManyHops, forbiddenHop } = POLICY_REJECTIONS;
  return {
    rule,
    connection: rule.connect === undefined ? null : rule.connect === 'refuse' ? connection : connectionLater,
    without: new Set(without.flatMap((item) => [item, ...(IMPLIED[item] ?? [])])),
    ofSender(address) {
      // Delivery reports must get through (RFC 5321 §4.5.5) unless a rule rejects them explicitly.
      const isAccepted = address === null ? !senders.refused?.includes(NULL_SENDER) : acceptsSender(address);
      return isAccepted ? null : sender;
    },
    ofRecipient: (address) => (acceptsRecipient(address) ? null : recipient),
    ofReceived(lines) {
      if (received.most !== undefined && lines.length > received.most) return tooManyHops;
      return isForbidden && lines.some(isForbidden) ? forbiddenHop : null;
    },
  };
}

function compileList({ allowed, refused }: NonNullable<ConnectionRule['senders']>): Matcher {
  const [isAllowed, isRefused] = [allowed, refused].map((patterns) => {
    const written = patterns?.filter((pattern) => pattern !== NULL_SENDER) ?? [];
    return written.length === 0 ? null : compilePatterns(written, 'address');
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
  /** The DNS checks that would run, and the action taken if one fails. */
  readonly dns: readonly { readonly check: DnsCheck; readonly then: 'later' | 'refuse' }[];
}

export const replyLine = ({ code, status, text }: Rejection): string => `${code} ${status} ${text}`;

/**
 * Lists the replies that a client would get at each step, without DNS lookups or rate limits. `connection` is a
 * rejection that applies before any rule.
 */
export function explainConnection(
  found: CompiledRule | null,
  { sender, recipient, isSecure = false }: SampleTransaction,
  dnsForAll: DnsChecks,
  connection: Rejection | null = null,
): ExplainedConnection {
  const step = (name: ExplainedStep['step'], refused: Rejection | null | undefined): ExplainedStep => ({
    step: name,
    refusal: refused ? replyLine(refused) : null,
  });
  const connect = step('connect', connection ?? found?.connection);
  if (connect.refusal !== null) return { steps: [connect], dns: [] };
  const steps = [connect];
  if (found?.rule.tls === 'required') {
    steps.push(step('encryption', isSecure ? null : POLICY_REJECTIONS.tlsFirst));
  }
  if (sender !== undefined) steps.push(step('sender', found?.ofSender(sender)));
  if (recipient !== undefined) steps.push(step('recipient', found?.ofRecipient(recipient)));
  return { steps, dns: checksOf(found?.rule.dns, dnsForAll).map(([check, then]) => ({ check, then })) };
}
