/**
 * Combines a message's trace records into its entries in the reports. Pure. Records may arrive in any order and more
 * than once. Internal mail is not counted.
 */
import { hash } from 'node:crypto';
import { explainOutcome, isDecryptRequest } from '#node/admin/features/mail/messages/explain-outcome.ts';
import { arrivalProtection, type IsOurs } from '#node/admin/features/mail/messages/flow-counts.ts';
import type { Decided, TraceRecord } from '#node/admin/features/mail/messages/trace-records.ts';
import { type ProtectionKind, protectionKindOf } from '#node/admin/features/mail/messages/trace-terms.ts';
import type { ReportDirection, ReportMethod } from './report-methods.ts';
import { monthOf } from './report-month.ts';

export interface ReportEntry {
  readonly atMs: number;
  readonly month: string;
  readonly direction: ReportDirection;
  /** Either domain is empty for the null sender. */
  readonly internal: string;
  readonly external: string;
  readonly method: ReportMethod;
}

/** Recipients are keyed by a digest of their address. */
export interface CountedMessage {
  /** An unencrypted one has the method `tlsUnknown`, which `entriesOf` resolves. */
  readonly recipients: Readonly<Record<string, ReportEntry>>;
  readonly deliveredWithTls: Readonly<Record<string, boolean>>;
  readonly receivedWithTls?: boolean;
  readonly zone?: string;
}

export const UNCOUNTED: CountedMessage = { recipients: {}, deliveredWithTls: {} };

const keyOf = (address: string): string => hash('sha256', address.toLowerCase(), 'base64url').slice(0, 11);

const domainOf = (address: string | null): string =>
  address?.includes('@') ? address.slice(address.lastIndexOf('@') + 1).toLowerCase() : '';

export function withRecord(
  message: CountedMessage,
  trace: TraceRecord,
  isOurs: IsOurs,
  timeZone: string,
): CountedMessage {
  if (trace.of === 'receive')
    return { ...message, zone: trace.record.zone, receivedWithTls: trace.record.tls !== null };
  if (trace.of === 'protect') {
    const zone = trace.record.zone ?? message.zone;
    const { atMs } = trace.record;
    const time = { atMs, month: monthOf(atMs, timeZone) };
    const added = {
      ...outgoing(trace.record, time, isOurs),
      ...(zone === 'outside' && incoming(trace.record, time, isOurs)),
    };
    return { ...message, recipients: { ...added, ...message.recipients } };
  }
  if (trace.of !== 'send' || trace.record.event !== 'delivered') return message;
  const deliveredWithTls = { ...message.deliveredWithTls };
  for (const key of trace.record.recipients.map(keyOf))
    deliveredWithTls[key] = trace.record.tls !== null && deliveredWithTls[key] !== false;
  return { ...message, deliveredWithTls };
}

export function entriesOf({ recipients, deliveredWithTls, receivedWithTls }: CountedMessage): ReportEntry[] {
  return Object.entries(recipients).map(([key, entry]) => {
    const hasTls = entry.direction === 'outgoing' ? deliveredWithTls[key] : receivedWithTls;
    if (entry.method !== 'tlsUnknown' || hasTls === undefined) return entry;
    return { ...entry, method: hasTls ? 'tls' : 'noTls' };
  });
}

type Time = Pick<ReportEntry, 'atMs' | 'month'>;

const methodOf = (kind: ProtectionKind | 'none'): ReportMethod =>
  kind === 'smime' || kind === 'openpgp' || kind === 'pdf' || kind === 'webmail' ? kind : 'tlsUnknown';

const passed = ({ recipients }: Decided) =>
  recipients.filter((recipient) => recipient.end === 'delivered' && !isDecryptRequest(recipient));

/** Counts the addresses that copies go to, since a rule may redirect a message or add a recipient. */
function outgoing(decided: Decided, time: Time, isOurs: IsOurs): CountedMessage['recipients'] {
  const entries: Record<string, ReportEntry> = {};
  for (const recipient of passed(decided)) {
    // Incoming mail that a rule forwards belongs to the domain that it was addressed to.
    const isForwarded = isOurs(recipient.recipient) && !isOurs(decided.sender ?? '');
    const internal = domainOf(isForwarded ? recipient.recipient : decided.sender);
    const wasEncrypted = explainOutcome(recipient).kind === 'encrypted-before';
    for (const { deliverTo, protection } of recipient.copies) {
      const key = keyOf(deliverTo);
      // An encrypted copy must not hide an unencrypted one for the same address.
      if (isOurs(deliverTo) || entries[key]?.method === 'tlsUnknown') continue;
      const applied = methodOf(protectionKindOf(protection));
      const method = applied === 'tlsUnknown' && wasEncrypted ? 'sender' : applied;
      entries[key] = { ...time, direction: 'outgoing', internal, external: domainOf(deliverTo), method };
    }
  }
  return entries;
}

function incoming(decided: Decided, time: Time, isOurs: IsOurs): CountedMessage['recipients'] {
  const { sender, verdict } = decided;
  // A message of which only a part was encrypted counts as unencrypted.
  const layers = verdict.layers.filter((layer) => layer.kind === 'encrypted' && layer.whole !== false);
  const method = methodOf(arrivalProtection({ ...verdict, layers }, 'clear'));
  const common = { ...time, direction: 'incoming', external: domainOf(sender), method } as const;
  return Object.fromEntries(
    passed(decided)
      .filter(({ recipient }) => isOurs(recipient))
      .map(({ recipient }) => [keyOf(recipient), { ...common, internal: domainOf(recipient) }]),
  );
}
