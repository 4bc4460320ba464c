/**
 * Connection rules made ready to be asked: which one fits a connection, and what it says at each step. Pure.
 */

import { compileParts, compilePatterns, type Matcher } from '#domain/formats/patterns/pattern.ts';
import { type ConnectionRule, type Dispensable, REPORTS } from './connection-rule.ts';
import { checksOf, type DnsCheck, type DnsChecks } from './receive-limits.ts';
import { DOOR_REFUSALS, type Refusal } from './rejections.ts';

/** A connection as rules see it. */
export interface Visit {
  /** IP address; another text when it is not known. */
  readonly peer: string;
  readonly listener: string;
  readonly localAddress: string;
  readonly localPort: number;
}

export interface CompiledRule {
  readonly rule: ConnectionRule;
  /** Null: it may connect. */
  readonly connection: Refusal | null;
  /** Commands and keywords of EHLO that are neither offered nor taken. */
  readonly without: ReadonlySet<string>;
  /** The null reverse-path is null. */
  ofSender(address: string | null): Refusal | null;
  ofRecipient(address: string): Refusal | null;
  /** `lines`: `Received` fields, unfolded. */
  ofReceived(lines: readonly string[]): Refusal | null;
}

/** Makes CIDR ranges into a question about an address; one that is no address is in none. */
export type RangesMatcher = (ranges: readonly string[]) => Matcher;

export type FindRule = (visit: Visit) => CompiledRule | null;

export function compileRules(rules: readonly ConnectionRule[], inRanges: RangesMatcher): FindRule {
  const compiled = rules.map((rule) => ({ fits: compileCondition(rule, inRanges), ...compileRule(rule) }));
  return (visit) => compiled.find(({ fits }) => fits(visit)) ?? null;
}

function compileCondition(
  { peers, listeners, localAddresses, localPorts }: ConnectionRule,
  inRanges: RangesMatcher,
): (visit: Visit) => boolean {
  const isPeer = peers && inRanges(peers);
  const isLocal = localAddresses && inRanges(localAddresses);
  return (visit) =>
    (isPeer?.(visit.peer) ?? true) &&
    (listeners?.includes(visit.listener) ?? true) &&
    (isLocal?.(visit.localAddress) ?? true) &&
    (localPorts?.includes(visit.localPort) ?? true);
}

/** What belongs together: who does without the one has no use for the other. */
const ALSO: Partial<Record<Dispensable, readonly Dispensable[]>> = {
  BDAT: ['CHUNKING', 'BINARYMIME'],
  CHUNKING: ['BDAT', 'BINARYMIME'],
};

function compileRule(rule: ConnectionRule): CompiledRule {
  const { senders = {}, recipients = {}, received = {}, without = [] } = rule;
  const takesSender = compileList(senders);
  const takesRecipient = compileList(recipients);
  const isForbidden = received.forbidden ? compileParts(received.forbidden) : null;
  const { connection, connectionLater, sender, recipient, tooManyHops, forbiddenHop } = DOOR_REFUSALS;
  return {
    rule,
    connection: rule.connect === undefined ? null : rule.connect === 'refuse' ? connection : connectionLater,
    without: new Set(without.flatMap((one) => [one, ...(ALSO[one] ?? [])])),
    ofSender(address) {
      // A report must get through to whom it is for (RFC 5321 §4.5.5), unless a rule names it.
      const isTaken = address === null ? !senders.refused?.includes(REPORTS) : takesSender(address);
      return isTaken ? null : sender;
    },
    ofRecipient: (address) => (takesRecipient(address) ? null : recipient),
    ofReceived(lines) {
      if (received.most !== undefined && lines.length > received.most) return tooManyHops;
      return isForbidden && lines.some(isForbidden) ? forbiddenHop : null;
    },
  };
}

function compileList({ allowed, refused }: NonNullable<ConnectionRule['senders']>): Matcher {
  const [isAllowed, isRefused] = [allowed, refused].map((patterns) => {
    const written = patterns?.filter((pattern) => pattern !== REPORTS) ?? [];
    return written.length === 0 ? null : compilePatterns(written, 'address');
  });
  const onlySome = allowed !== undefined;
  return (address) => !isRefused?.(address) && (!onlySome || (isAllowed?.(address) ?? false));
}

export interface TriedMail {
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

export interface ExplainedVisit {
  /** Up to the first refusal of the connection. */
  readonly steps: readonly ExplainedStep[];
  /** What DNS would be asked, and what follows when the answer is no. */
  readonly dns: readonly { readonly check: DnsCheck; readonly then: 'later' | 'refuse' }[];
}

/** What the door would say to a client, step by step, without asking DNS and without counting. Pure. */
export const replyLine = ({ code, status, text }: Refusal): string => `${code} ${status} ${text}`;

/** `connection`: that refuses it before any rule is asked. */
export function explainVisit(
  found: CompiledRule | null,
  { sender, recipient, isSecure = false }: TriedMail,
  dnsForAll: DnsChecks,
  connection: Refusal | null = null,
): ExplainedVisit {
  const step = (name: ExplainedStep['step'], refused: Refusal | null | undefined): ExplainedStep => ({
    step: name,
    refusal: refused ? replyLine(refused) : null,
  });
  const connect = step('connect', connection ?? found?.connection);
  if (connect.refusal !== null) return { steps: [connect], dns: [] };
  const steps = [connect];
  if (found?.rule.tls === 'required') {
    steps.push(step('encryption', isSecure ? null : DOOR_REFUSALS.tlsFirst));
  }
  if (sender !== undefined) steps.push(step('sender', found?.ofSender(sender)));
  if (recipient !== undefined) steps.push(step('recipient', found?.ofRecipient(recipient)));
  return { steps, dns: checksOf(found?.rule.dns, dnsForAll).map(([check, then]) => ({ check, then })) };
}
