/**
 * Erasure in the admin server: its preconditions, its proof, and resuming an interrupted one. `goes` lists the items to
 * erase, `remains` the data that must be retained, and `follows` the consequences.
 */

import { randomUUID } from 'node:crypto';
import { addressKey } from '#domain/formats/address/address.ts';
import { domainOfKeys } from '#domain/users/domain-keys.ts';
import {
  countsOf,
  type Erasable,
  type ErasedKind,
  hasErasableData,
  type Remaining,
} from '#domain/users/erasure/erasure.ts';
import type { Consequence } from '#domain/users/erasure/statement.ts';
import { erasureProof } from '#node/admin/audit/erasure-proof.ts';
import { withApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import { heldQuerySchema, queuedQuerySchema } from '#node/admin/features/mail/queue/queue-protocol.ts';
import type { QueueRow, QueueService } from '#node/admin/features/mail/queue/queue-types.ts';
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels, throwRefusal } from '#node/admin/server/api/service-deps.ts';
import type { ErasureRecord } from '#projections/erasures.ts';
import { type EraseDeps, executeErasure } from './erase.ts';
import { findPersonalData } from './find-personal-data.ts';

export interface ErasurePreview {
  /** Canonical, in lower case. */
  readonly address: string;
  /** False if there is no erasable data. */
  readonly isPossible: boolean;
  readonly goes: readonly { readonly kind: ErasedKind; readonly count: number }[];
  readonly remains: readonly Remaining[];
  readonly follows: readonly Consequence[];
  /** The same user's other addresses, according to the lists. Each must be erased separately. */
  readonly otherAddresses: readonly string[];
  /** Number of queued or quarantined messages from or to the address, and the gateways that did not respond. */
  readonly waiting: { readonly mails: number; readonly silent: readonly string[] };
}

export interface ErasureRow {
  readonly address: string;
  /** The statement's position in the event log; null while the erasure is in progress. */
  readonly position: string | null;
  readonly atMs: number;
  readonly actor: string;
  readonly reason: string;
}

const INTERRUPTED_MS = 60_000; // Until then, the gateway that started it is assumed to be working on it.

interface ErasureDeps extends EraseDeps {
  readonly queue: Pick<QueueService, 'heldEverywhere' | 'queuedEverywhere'>;
}

export type ErasureService = ReturnType<typeof erasureService>;

export function erasureService(deps: ErasureDeps) {
  const { erasures } = deps.models;
  return {
    preview: ({ address }: { address: string }): Promise<ErasurePreview> =>
      previewOf(deps, address).catch(throwRefusal),
    /** `confirm` must repeat the address. Fails while messages are pending, unless `despiteWaiting` is set. */
    async erase(
      request: { address: string; confirm: string; despiteWaiting: boolean },
      by: Actor,
    ): Promise<ErasureRow> {
      const preview = await previewOf(deps, request.address).catch(throwRefusal);
      const { address, isPossible, waiting, remains } = preview;
      if (addressKey(request.confirm) !== address)
        throw new AdminRefusal('not-allowed', `Nothing was erased. To confirm, type the address: ${address}`);
      if (!isPossible) throw new AdminRefusal('unknown', 'There is no erasable data for this address.');
      if (!request.despiteWaiting) requireNoPendingMail(waiting);
      const known = remains.filter(({ kind }) => kind === 'waiting-mail');
      await withApproval(deps, { act: 'erase-person', about: { address } }, by, () =>
        executeErasure(deps, address, known, by).catch(throwRefusal),
      );
      return rowOf(erasures.lastOf(address)!);
    },
    /** Newest first. */
    list: async (): Promise<readonly ErasureRow[]> =>
      erasures
        .all()
        .sort((a, b) => Number(b.position - a.position))
        .map(rowOf),
    /** The signed statement of the address's latest erasure, or of the one at `position`, as a text file. */
    async proof({ address: input, position }: { address: string; position: string | null }): Promise<string> {
      const address = addressKey(addressOf(input));
      const ended = erasures.all().filter((item) => item.address === address && item.underWay === null);
      const found = ended.findLast((item) => position === null || String(item.position) === position);
      if (!found) throw new AdminRefusal('unknown', 'No erasure of this address has been completed.');
      return erasureProof(deps.ledger, found.position).catch(throwRefusal);
    },
  };
}

const rowOf = ({ underWay, position, ...row }: ErasureRecord): ErasureRow => ({
  ...row,
  position: underWay ? null : String(position),
});

async function previewOf(deps: ErasureDeps, input: string): Promise<ErasurePreview> {
  const address = addressKey(addressOf(input));
  if (domainOfKeys(address) !== null)
    throw new AdminRefusal(
      'not-allowed',
      'This address holds the keys of a whole mail domain and does not belong to a user.',
    );
  await awaitReadModels(deps);
  const [{ goes, remains }, waiting] = await Promise.all([
    findPersonalData(deps, address),
    pendingMailOf(deps, address),
  ]);
  const { directory } = deps.models;
  const { present, former } = directory.addressesOfAccount(address);
  const others = new Set([...directory.addressesOf(address), ...present, ...former].map(addressKey));
  others.delete(address);
  const isOrderPending = deps.models.externalIssuing.requestOf(address).status === 'waiting';
  const mayHavePendingMail = waiting.mails + waiting.silent.length > 0;
  return {
    ...{
      address,
      waiting,
      goes: countsOf(goes),
      follows: consequencesOf(goes, isOrderPending),
      otherAddresses: [...others],
    },
    isPossible: hasErasableData({ goes, remains }) || Boolean(deps.models.erasures.lastOf(address)?.underWay),
    remains: mayHavePendingMail
      ? [...remains, { kind: 'waiting-mail', count: waiting.mails, names: [] }]
      : remains,
  };
}

function consequencesOf(goes: Erasable, isOrderPending: boolean): Consequence[] {
  const follows: [Consequence, unknown][] = [
    ['old-mail', goes['private-key']],
    ['no-seat', goes.seat],
    ['no-key', goes.certificate ?? goes['openpgp-key'] ?? goes.assignment],
    ['old-letters', goes['pdf-password'] ?? goes.mailbox],
    ['pending-order', isOrderPending],
  ];
  return follows.flatMap(([consequence, cause]) => (cause ? [consequence] : []));
}

async function pendingMailOf({ queue }: ErasureDeps, address: string): Promise<ErasurePreview['waiting']> {
  const lists = await Promise.all([
    queue.heldEverywhere(heldQuerySchema.parse({ search: address })),
    queue.queuedEverywhere(queuedQuerySchema.parse({ search: address })),
  ]);
  const involvesAddress = ({ sender, recipients }: Pick<QueueRow, 'sender' | 'recipients'>): boolean =>
    [sender, ...recipients].map(addressKey).includes(address);
  // The queue lists some quarantined messages too.
  const heldIds = new Set(lists[0].rows.map(({ holdId }) => holdId));
  let mails = -lists[1].rows.filter(
    (row) =>
      involvesAddress(row) && (heldIds.has(row.queueId) || (row.isUnprocessed && row.nextAttemptMs === null)),
  ).length;
  // The search also matches longer addresses. Matches beyond the first page are counted regardless.
  for (const { rows, total } of lists) mails += total - rows.filter((row) => !involvesAddress(row)).length;
  return { mails, silent: [...new Set(lists.flatMap(({ silent }) => silent))] };
}

function requireNoPendingMail({ mails, silent }: ErasurePreview['waiting']): void {
  if (mails === 0 && silent.length === 0) return;
  const what =
    mails > 0
      ? `Mail from or to this address is still pending (${mails})`
      : `Mail may be pending on ${silent.join(', ')}, which is not responding`;
  throw new AdminRefusal(
    'not-allowed',
    `${what}. It may be unreadable after the erasure. Deliver it first, or confirm with --despite-waiting.`,
  );
}

/** Resumes interrupted erasures on behalf of the operator who started them. */
export async function finishErasures(deps: EraseDeps, isLeader: () => Promise<boolean>): Promise<void> {
  for (const { address, actor, reason, underWay } of deps.models.erasures.all()) {
    if (!underWay || deps.nowMs() - underWay.at < INTERRUPTED_MS) continue;
    if (!(await deps.ledger.status()).writable || !(await isLeader())) return;
    await executeErasure(deps, address, null, { actor, reason, requestId: randomUUID(), atMs: deps.nowMs() });
  }
}
