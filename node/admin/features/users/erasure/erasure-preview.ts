/**
 * Determines what the erasure of an address would do. Changes nothing. `goes` lists the items to erase, `remains` the data
 * that must be retained, and `follows` the consequences.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { parseDomainKeysAddress } from '#domain/users/domain-keys.ts';
import type { Identity } from '#domain/users/erasure/data-subject.ts';
import {
  countErasable,
  type Erasable,
  type ErasedKind,
  mergeRemaining,
  type RemainingData,
} from '#domain/users/erasure/erasure.ts';
import { splitNameWords } from '#domain/users/erasure/mentions.ts';
import { isPseudonym } from '#domain/users/erasure/pseudonym.ts';
import type { Consequence } from '#domain/users/erasure/statement.ts';
import { quarantineQuerySchema, queuedQuerySchema } from '#node/admin/features/mail/queue/queue-protocol.ts';
import type { QueueRow, QueueService } from '#node/admin/features/mail/queue/queue-types.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels } from '#node/admin/server/api/service-deps.ts';
import { choosePseudonym } from '#node/privacy/erasure/erase.ts';
import { findPersonalData } from '#node/privacy/erasure/find-personal-data.ts';
import { identifySubject } from '#node/privacy/erasure/identify.ts';
import { planRedaction } from '#node/privacy/erasure/redact-log.ts';
import type { EraseDeps } from './execute-erasure.ts';

export interface ErasurePreview {
  /** Canonical, in lower case. */
  readonly address: string;
  /** False if there is no erasable data. */
  readonly isPossible: boolean;
  /** What is erased. */
  readonly goes: readonly { readonly kind: ErasedKind; readonly count: number }[];
  /** What must be retained. */
  readonly remains: readonly RemainingData[];
  /** The consequences of the erasure. */
  readonly follows: readonly Consequence[];
  /** The number of events from which the address or name is removed. */
  readonly events: number;
  /** Whether the address has been erased before, so that there is a statement. */
  readonly hasStatement: boolean;
  /** Whether message traces have the address. */
  readonly hasTraces: boolean;
  /** The user's other addresses that are erased too. */
  readonly aliases: readonly string[];
  /** The user's other addresses that have data of their own or are shared. Each must be erased separately. */
  readonly otherAddresses: readonly string[];
  /** The names that are removed. One that others may share is removed only from events that concern the address. */
  readonly names: readonly string[];
  /** Number of queued or quarantined messages from or to the address, and the gateways that did not respond. */
  readonly waiting: { readonly mails: number; readonly silent: readonly string[] };
}

export interface ErasureDeps extends EraseDeps {
  readonly queue: Pick<QueueService, 'listQuarantinedEverywhere' | 'listQueuedEverywhere'>;
}

export const distinctNames = (names: readonly string[]): string[] =>
  [...new Set(names.map((name) => splitNameWords(name).join(' ')))].sort();

export async function buildPreview(
  deps: ErasureDeps,
  input: string,
): Promise<{ preview: ErasurePreview; identity: Identity }> {
  const address = addressKey(parseAddressInput(input));
  if (parseDomainKeysAddress(address) !== null)
    throw new AdminRefusal('not-allowed', 'erasure.domainAddress');
  if (isPseudonym(address)) throw new AdminRefusal('not-allowed', 'erasure.pseudonym');
  await awaitReadModels(deps);
  const [data, waiting, hasTraces] = await Promise.all([
    findPersonalData(deps, address),
    countPendingMessages(deps, address),
    isInTraces(deps, address),
  ]);
  const { models } = deps;
  const identity = await identifySubject(deps, address, data);
  const redaction = await planRedaction(deps, identity, choosePseudonym(models, identity), data);
  const isInProgress = Boolean(models.erasures.findLatest(address)?.inProgress);
  if (redaction.oversizedStream && !isInProgress) {
    const { category, events } = redaction.oversizedStream;
    throw new AdminRefusal('not-allowed', 'erasure.tooManyEvents', { category, count: events });
  }
  const erasableCounts = countErasable(data.erasable);
  const events = redaction.changes.length;
  const remains = mergeRemaining(data.remains, redaction.remains);
  if (waiting.mails + waiting.silent.length > 0)
    remains.push({ kind: 'waiting-mail', count: waiting.mails, names: [] });
  const isOrderPending = models.externalIssuing.getRequest(address).status === 'waiting';
  // A key shared by two addresses is erased with the second, so the first must be erasable even if it has nothing else.
  const sharesKey = data.remains.some(({ kind }) => kind === 'shared-key');
  const preview = {
    address,
    waiting,
    goes: erasableCounts,
    events,
    hasTraces,
    remains,
    follows: listConsequences(data.erasable, isOrderPending),
    hasStatement: models.erasures.listByAddress(address).some(({ inProgress }) => inProgress === null),
    aliases: identity.aliases,
    names: distinctNames(identity.names.filter((name) => /\p{L}/u.test(name))), // Without phone numbers.
    otherAddresses: redaction.otherAddresses,
    isPossible: erasableCounts.length + events > 0 || hasTraces || sharesKey || isInProgress,
  };
  return { preview, identity };
}

async function isInTraces({ queryGateways }: ErasureDeps, address: string): Promise<boolean> {
  const query = {
    ask: 'find',
    address,
    search: '',
    state: null,
    before: null,
    rejected: 'include',
    limit: 1,
  } as const;
  const sources = (await queryGateways(query)).flatMap((response) => response.sources ?? []);
  return sources.some(({ moments, rejections = [] }) => moments.length + rejections.length > 0);
}

function listConsequences(erasable: Erasable, isOrderPending: boolean): Consequence[] {
  const candidates: [Consequence, unknown][] = [
    ['old-mail', erasable['private-key']],
    ['no-seat', erasable.seat],
    ['no-key', erasable.certificate ?? erasable['openpgp-key'] ?? erasable.assignment],
    ['old-letters', erasable['pdf-password'] ?? erasable.mailbox],
    ['pending-order', isOrderPending],
  ];
  return candidates.flatMap(([consequence, cause]) => (cause ? [consequence] : []));
}

async function countPendingMessages(
  { queue }: ErasureDeps,
  address: string,
): Promise<ErasurePreview['waiting']> {
  const [quarantined, queued] = await Promise.all([
    queue.listQuarantinedEverywhere(quarantineQuerySchema.parse({ search: address })),
    queue.listQueuedEverywhere(queuedQuerySchema.parse({ search: address })),
  ]);
  const involvesAddress = ({ sender, recipients }: Pick<QueueRow, 'sender' | 'recipients'>): boolean =>
    [sender, ...recipients].map(addressKey).includes(address);
  // The queue lists some quarantined messages too.
  const quarantinedIds = new Set(quarantined.rows.map(({ holdId }) => holdId));
  const duplicateCount = queued.rows.filter(
    (row) =>
      involvesAddress(row) &&
      (quarantinedIds.has(row.queueId) || (row.isUnprocessed && row.nextAttemptMs === null)),
  ).length;
  let messageCount = -duplicateCount;
  // The search also matches longer addresses. Matches beyond the first page are counted regardless.
  for (const { rows, total } of [quarantined, queued])
    messageCount += total - rows.filter((row) => !involvesAddress(row)).length;
  return { mails: messageCount, silent: [...new Set([...quarantined.silent, ...queued.silent])] };
}
