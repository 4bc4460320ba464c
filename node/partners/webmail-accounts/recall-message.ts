/**
 * Recalls a webmail message, withdraws access to it or sets its expiry. The request reaches the webmail servers through
 * the queue; once all have responded, the sender is notified of the result (node/mail/protect/partners/webmail/notify-sender.ts).
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import {
  type AccessChange,
  type AccessResult,
  combinedResult,
  getFinalResult,
  type MessageStatus,
  type MessageStatusCommand,
  messageStatusDecider,
  messageStatusStream,
  type OnlinePart,
  type RequestDetails,
} from '#domain/partners/webmail/message-status.ts';
import { type CommandMeta, execute, loadState, metaForStep } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { SystemQueuePorts } from '#node/storage/queue/queue-writer.ts';
import type { OnlineCopy } from '#node/storage/trace/sent-messages.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { queueForMailbox, resolvePartnerLanguage, toMailboxRecord } from './mailbox-record.ts';

export interface RecallPorts extends SystemQueuePorts {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly models: Pick<ReadModels, 'webmail' | 'users'>;
  readonly node: string;
}

export const loadMessageStatus = (
  { ledger }: Pick<RecallPorts, 'ledger'>,
  item: string,
): Promise<MessageStatus> => loadState(ledger, messageStatusDecider, messageStatusStream(item));

/** The latest allowed expiry: the end of the policy's retention period, or the original expiry if that is later. */
export const latestExpiry = (
  { models }: Pick<RecallPorts, 'models'>,
  sentAtMs: number,
  copies: readonly OnlineCopy[],
): number =>
  Math.max(
    sentAtMs + models.webmail.policy.keepDays * DAY_MS,
    ...copies.map((copy) => copy.expiresAtMs ?? 0),
  );

/** `pdf` takes precedence over `files`, because the recipient keeps the PDF. */
export const dominantOnlinePart = (copies: readonly OnlineCopy[]): OnlinePart | undefined =>
  (['pdf', 'files'] as const).find((part) => copies.some((copy) => copy.part === part));

/**
 * Applies to the copies of one recipient. Returns `asked` if the servers have yet to respond, `none` if the message is in
 * no mailbox, and otherwise the result of an earlier request. Repeating a request asks the servers again but records
 * nothing. Rejects with the event log's errors.
 */
export async function changeAccess(
  ports: RecallPorts,
  copies: readonly OnlineCopy[],
  change: AccessChange,
  requester: Pick<RequestDetails, 'sender' | 'by'>,
  meta: CommandMeta,
): Promise<'asked' | 'none' | AccessResult> {
  const part = dominantOnlinePart(copies);
  const statuses: MessageStatus[] = [];
  for (const copy of copies) {
    const others = copies.filter((other) => other !== copy).map(({ item }) => item);
    const details = { ...requester, ...(part && { part }), ...(others.length > 0 && { others }) };
    const status = await changeCopy(ports, copy, change, details, metaForStep(meta, copy.item));
    if (status) statuses.push(status);
  }
  return statuses.length === 0 ? 'none' : (combinedResult(statuses, change.action) ?? 'asked');
}

async function changeCopy(
  ports: RecallPorts,
  { item, address, mailbox }: OnlineCopy,
  change: AccessChange,
  requester: Omit<RequestDetails, 'recipient' | 'servers'>,
  meta: CommandMeta,
): Promise<MessageStatus | null> {
  const { ledger, models, node } = ports;
  const accounts = models.webmail.listAccounts(address).filter(({ status }) => status === 'open');
  const servers = models.webmail.servers().map(({ name }) => name);
  const target = mailbox ?? accounts[0]?.name;
  if (target === undefined || servers.length === 0) return null;
  const previous = await loadMessageStatus({ ledger }, item);
  if (getFinalResult(previous)) return previous;
  const details = { recipient: addressKey(address), ...requester, servers };
  // Later than the previous expiry, even if that came from a gateway whose clock is ahead.
  const at = change.action === 'expire' ? Math.max(meta.atMs, (previous.expire?.at ?? 0) + 1) : meta.atMs;
  const result = await execute(
    ledger,
    messageStatusDecider,
    messageStatusStream(item),
    toStatusCommand(change, details, at),
    meta,
  );
  const status = result.kind === 'done' ? result.state : previous;
  const request = status[change.action];
  if (request?.outcome !== null) return status;
  const options = { servers: request.servers, node, nowMs: meta.atMs };
  if (change.action === 'recall' && accounts.some(({ name }) => name === target)) {
    // Webmail servers of every version understand this form. Any account may hold the message, or be about to receive it.
    for (const account of accounts) {
      const record = toMailboxRecord(account, resolvePartnerLanguage(models, account, requester.sender));
      const recall = (server: string) =>
        ({ v: 1, record, item: null, recall: { name: item, server } }) as const;
      await queueForMailbox(ports, account, recall, options);
    }
    return status;
  }
  const recorded =
    change.action === 'expire' ? { ...change, untilMs: request.untilMs ?? change.untilMs } : change;
  const delivery = {
    v: 1,
    mailbox: target,
    name: item,
    requestedAtMs: request.at,
    change: recorded,
  } as const;
  await queueForMailbox(ports, { address }, (server) => ({ ...delivery, server }), options);
  return status;
}

function toStatusCommand(change: AccessChange, details: RequestDetails, at: number): MessageStatusCommand {
  if (change.action === 'expire') return { type: 'SetExpiry', ...details, untilMs: change.untilMs, at };
  return { type: change.action === 'recall' ? 'RecallMessage' : 'WithdrawAccess', ...details, at };
}
