/** What the door would say to a client, step by step, without asking DNS and without counting. Pure. */
import type { CompiledRule } from './compiled-rules.ts';
import { checksOf, type DnsCheck, type DnsChecks } from './dns-checks.ts';
import { DOOR_REFUSALS, type Refusal } from './rejections.ts';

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
