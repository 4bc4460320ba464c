/**
 * Connection rules made ready to be asked: which one fits a connection, and what it says at each step. Pure.
 */

import { compileParts, compilePatterns, type Matcher } from '#domain/formats/patterns/pattern.ts';
import { type ConnectionRule, NULL_SENDER, type OptionalFeature } from './connection-rule.ts';
import { checksOf, type DnsCheck, type DnsChecks } from './receive-limits.ts';
import { POLICY_REJECTIONS, type Rejection } from './rejections.ts';

/** A connection as rules see it. */
export interface ClientConnection {
  /** IP address; another text when it is not known. */
  readonly peer: string;
  readonly listener: string;
  readonly localAddress: string;
  readonly localPort: number;
}

export interface CompiledRule {
  readonly rule: ConnectionRule;
  /** Null: it may connect. */
  readonly connection: Rejection | null;
  /** Commands and keywords of EHLO that are neither offered nor taken. */
  readonly without: ReadonlySet<string>;
  /** The null reverse-path is null. */
  ofSender(address: string | null): Rejection | null;
  ofRecipient(address: string): Rejection | null;
  /** `lines`: `Received` fields, unfolded. */
  ofReceived(lines: readonly string[]): Rejection | null;
}

/** Makes CIDR ranges into a question about an address; one that is no address is in none. */
export type RangesMatcher = (ranges: readonly string[]) => Matcher;

export type FindRule = (client: ClientConnection) => CompiledRule | null;

export function compileRules(rules: readonly ConnectionRule[], inRanges: RangesMatcher): FindRule {
  const compiled = rules.map((rule) => ({ fits: compileCondition(rule, inRanges), ...compileRule(rule) }));
  return (client) => compiled.find(({ fits }) => fits(client)) ?? null;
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

/** What belongs together: who does without the one has no use for the other. */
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
      // A report must get through to whom it is for (RFC 5321 §4.5.5), unless a rule names it.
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
  const onlySome = allowed !== undefined;
  return (address) => !isRefused?.(address) && (!onlySome || (isAllowed?.(address) ?? false));
}

export interface SampleTransaction {
  /** Null: a report. Absent: not asked. */
  readonly sender?: string | null | undefined;
  readonly recipient?: string | undefined;
  readonly isSecure?: boolean | undefined;
}

export interface ExplainedStep {
  readonly step: 'connect' | 'encryption' | 'sender' | 'recipient';
  /** The line that refuses it; null: it goes on. */
  readonly refusal: string | null;
}

export interface ExplainedConnection {
  /** Up to the first refusal of the connection. */
  readonly steps: readonly ExplainedStep[];
  /** What DNS would be asked, and what follows when the answer is no. */
  readonly dns: readonly { readonly check: DnsCheck; readonly then: 'later' | 'refuse' }[];
}

/** The replies a client would get at each step, without DNS lookups or rate limits. Pure. */
export const replyLine = ({ code, status, text }: Rejection): string => `${code} ${status} ${text}`;

/** `connection`: that refuses it before any rule is asked. */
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
