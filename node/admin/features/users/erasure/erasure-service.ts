/** Erasure for the admin server: what has to be true before it begins, its proof, and the end of one that broke off. */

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
import type { QueueService } from '#node/admin/features/mail/queue/queue-types.ts';
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels, throwRefusal } from '#node/admin/server/api/service-deps.ts';
import type { ErasureRecord } from '#projections/erasures.ts';
import { type EraseDeps, executeErasure } from './erase.ts';
import { findPersonalData } from './find-personal-data.ts';

export interface ErasurePreview {
  /** Canonical, in lower case. */
  readonly address: string;
  /** False: nothing is held that can be erased. */
  readonly isPossible: boolean;
  readonly goes: readonly { readonly kind: ErasedKind; readonly count: number }[];
  readonly remains: readonly Remaining[];
  readonly follows: readonly Consequence[];
  /** Of the same person, as far as lists know: each is erased by itself. */
  readonly otherAddresses: readonly string[];
  /** Mails from or to it that are queued or held, and gateways that did not say what they have. */
  readonly waiting: { readonly mails: number; readonly silent: readonly string[] };
}

export interface ErasureRow {
  readonly address: string;
  /** Of the statement in the log; null while it is under way. */
  readonly position: string | null;
  readonly atMs: number;
  readonly actor: string;
  readonly reason: string;
}

const INTERRUPTED_MS = 60_000; // Until then the gateway that began it is thought to be at work.

interface ErasureDeps extends EraseDeps {
  readonly queue: Pick<QueueService, 'heldEverywhere' | 'queuedEverywhere'>;
}

export type ErasureService = ReturnType<typeof erasureService>;

export function erasureService(deps: ErasureDeps) {
  const { erasures } = deps.models;
  return {
    preview: ({ address }: { address: string }): Promise<ErasurePreview> =>
      previewOf(deps, address).catch(throwRefusal),
    /** `confirm`: the address once more. Refused while mail waits, unless `despiteWaiting`. */
    async erase(
      request: { address: string; confirm: string; despiteWaiting: boolean },
      by: Actor,
    ): Promise<ErasureRow> {
      const { address, isPossible, waiting, remains } = await previewOf(deps, request.address).catch(
        throwRefusal,
      );
      if (addressKey(request.confirm) !== address)
        throw new AdminRefusal('not-allowed', `Nothing was erased. To confirm, type the address: ${address}`);
      if (!isPossible) throw new AdminRefusal('unknown', 'There is no erasable data for this address.');
      if (!request.despiteWaiting) refuseWaiting(waiting);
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
    /** The signed statement of the last erasure of the address, or of that at `position`, as a text file. */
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
    waitingOf(deps, address),
  ]);
  const { directory } = deps.models;
  const { present, former } = directory.addressesOfAccount(address);
  const others = new Set([...directory.addressesOf(address), ...present, ...former].map(addressKey));
  others.delete(address);
  const mayWait = waiting.mails + waiting.silent.length > 0;
  return {
    ...{ address, waiting, goes: countsOf(goes), follows: consequencesOf(goes), otherAddresses: [...others] },
    isPossible: hasErasableData({ goes, remains }) || Boolean(deps.models.erasures.lastOf(address)?.underWay),
    remains: mayWait ? [...remains, { kind: 'waiting-mail', count: waiting.mails, names: [] }] : remains,
  };
}

function consequencesOf(goes: Erasable): Consequence[] {
  const follows: [Consequence, unknown][] = [
    ['old-mail', goes['private-key']],
    ['no-seat', goes.seat],
    ['no-key', goes.certificate ?? goes['openpgp-key'] ?? goes.assignment],
    ['old-letters', goes['pdf-password'] ?? goes.mailbox],
  ];
  return follows.flatMap(([consequence, cause]) => (cause ? [consequence] : []));
}

async function waitingOf({ queue }: ErasureDeps, address: string): Promise<ErasurePreview['waiting']> {
  const lists = await Promise.all([
    queue.heldEverywhere(heldQuerySchema.parse({ search: address })),
    queue.queuedEverywhere(queuedQuerySchema.parse({ search: address })),
  ]);
  const isTheirs = ({ sender, recipients }: { sender: string; recipients: readonly string[] }): boolean =>
    [sender, ...recipients].map(addressKey).includes(address);
  // The queue lists some quarantined messages too.
  const heldIds = new Set(lists[0].rows.map(({ holdId }) => holdId));
  let mails = -lists[1].rows.filter(
    (row) => isTheirs(row) && (heldIds.has(row.queueId) || (row.isUnprocessed && row.nextAttemptMs === null)),
  ).length;
  // The search also finds longer addresses. What it did not list is counted.
  for (const { rows, total } of lists) mails += total - rows.filter((row) => !isTheirs(row)).length;
  return { mails, silent: [...new Set(lists.flatMap(({ silent }) => silent))] };
}

function refuseWaiting({ mails, silent }: ErasurePreview['waiting']): void {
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

/** Finishes erasures that broke off, in the name of who began them. */
export async function finishErasures(deps: EraseDeps, leads: () => Promise<boolean>): Promise<void> {
  for (const { address, actor, reason, underWay } of deps.models.erasures.all()) {
    if (!underWay || deps.nowMs() - underWay.at < INTERRUPTED_MS) continue;
    if (!(await deps.ledger.status()).writable || !(await leads())) return;
    await executeErasure(deps, address, null, { actor, reason, requestId: randomUUID(), atMs: deps.nowMs() });
  }
}
