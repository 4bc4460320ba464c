/** The SMTP rejections in the `receive` journal, and which of them a search finds. Pure. */

import { hash } from 'node:crypto';
import { z } from 'zod';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import { formatTimeKey } from '#node/history/traces/model/build-trace.ts';
import { searchWords, type TraceSearch } from './trace-search.ts';

/** A connection, sender, recipient or message that the gateway did not accept. */
export interface SmtpRejection {
  readonly id: string;
  readonly atMs: number;
  /** Null if the connection itself was rejected. */
  readonly zone: 'inside' | 'outside' | null;
  readonly listener: string;
  /** The client's IP address. */
  readonly peer: string;
  readonly helo: string;
  /** Empty for the null sender; null if the client had not named one. */
  readonly sender: string | null;
  readonly recipients: readonly string[];
  /** With a 4xx code, the client is expected to try again. */
  readonly reply: string;
  /** The connection rule that caused it, if any. */
  readonly rule: string | null;
}

const fields = {
  atMs: z.number(),
  zone: z.enum(['inside', 'outside']).nullable().default(null),
  listener: z.string(),
  peer: z.string(),
  helo: z.string().catch(''),
  sender: z.string().nullable(),
  recipients: z.array(z.string()).readonly(),
  reply: z.string(),
  rule: z.string().nullable().default(null),
};
const recordSchema = z.object({ event: z.literal('refused'), ...fields });
export const rejectionSchema = z.object({ id: z.string().max(100), ...fields });

const ID_PATTERN = /^rejected\.(?<time>[0-9a-f]{12})\.[0-9a-f]{12}$/;
const COMMAND_PATTERN = /^(?:MAIL FROM|RCPT TO):\s*(?:<(?<path>[^>]*)>)?/i;

/** A rejected command is recorded as the client sent it. */
function extractAddress(text: string): string {
  const command = COMMAND_PATTERN.exec(text);
  return command ? (command.groups?.path ?? text.slice(command[0].length).trim()) : text;
}

export function readRejection(line: string): SmtpRejection | null {
  if (!line.includes('"event":"refused"')) return null;
  const { data } = recordSchema.safeParse(parseJsonOrNull(line));
  if (!data) return null;
  const { event: _, ...record } = data;
  // For the null sender, a rejected recipient may be recorded in place of the sender.
  const { sender, recipients } = /^RCPT /i.test(record.sender ?? '')
    ? { sender: '', recipients: [record.sender ?? ''] }
    : record;
  // A client that has named recipients but no sender has used the null sender.
  const absentSender = recipients.length > 0 ? '' : null;
  return {
    ...record,
    id: `rejected.${formatTimeKey(record.atMs)}.${hash('sha256', line).slice(0, 12)}`,
    sender: sender === null ? absentSender : extractAddress(sender),
    recipients: recipients.map(extractAddress),
  };
}

/** Sorts among the time keys of accepted messages, so that one cursor serves both. */
export const rejectionKey = ({ atMs, id }: SmtpRejection): string => `${formatTimeKey(atMs)}!${id}`;

/** The time key of the rejection with this ID, or null if the text is not such an ID. */
export function rejectionIdToKey(text: string): string | null {
  const time = ID_PATTERN.exec(text)?.groups?.time;
  return time === undefined ? null : `${time}!${text}`;
}

/** A rejection has no status, protection or next hop. */
export const canFindRejections = ({
  state,
  status,
  left: departureProtection,
  encryption,
  server,
}: TraceSearch): boolean => !state && !status && !departureProtection && !encryption && !server?.trim();

export function createRejectionFilter(request: TraceSearch): (rejection: SmtpRejection) => boolean {
  const normalize = (text = ''): string => text.trim().toLowerCase();
  const words = searchWords(request.search).map(normalize);
  const address = normalize(request.address);
  const contains = (values: readonly (string | null)[], text: string): boolean =>
    text === '' || values.some((value) => value?.toLowerCase().includes(text));
  const isAddress = (value: string | null): boolean =>
    address.startsWith('@') ? normalize(value ?? '').endsWith(address) : normalize(value ?? '') === address;
  const isInScope = (value: string | null): boolean =>
    request.within?.domains.some((domain) => normalize(value ?? '').endsWith(`@${domain}`)) ?? true;
  return (rejection) => {
    const { id, sender, recipients, peer, helo, reply, rule } = rejection;
    return (
      [rejection.zone === 'inside' ? sender : null, ...recipients].some(isInScope) &&
      (!request.direction || request.direction === rejectionDirection(rejection)) &&
      (address === '' || [sender, ...recipients].some(isAddress)) &&
      contains([sender], normalize(request.from)) &&
      contains(recipients, normalize(request.to)) &&
      contains([rule], normalize(request.rule)) &&
      words.every((word) => word === id || contains([sender, ...recipients, peer, helo, reply], word))
    );
  };
}

/** The rules never see a rejected message, so every one from inside counts as outbound. */
function rejectionDirection({ zone }: SmtpRejection): 'outbound' | 'inbound' | null {
  if (zone === null) return null;
  return zone === 'inside' ? 'outbound' : 'inbound';
}
