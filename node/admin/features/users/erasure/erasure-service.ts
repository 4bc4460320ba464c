/** Erasure in the admin server: its preconditions, its approval and its proof. */

import { addressKey } from '#domain/formats/address/address.ts';
import type { Identity } from '#domain/users/erasure/data-subject.ts';
import { isPseudonym } from '#domain/users/erasure/pseudonym.ts';
import { createErasureProof } from '#node/admin/audit/erasure-proof.ts';
import { withApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { checkLogFormatFor } from '#node/admin/server/api/downgrade-guard.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { ErasureRecord } from '#projections/erasures.ts';
import { buildPreview, distinctNames, type ErasureDeps, type ErasurePreview } from './erasure-preview.ts';
import { type EraseDeps, executeErasure } from './execute-erasure.ts';

export interface ErasureRow {
  /** In the list, the pseudonym, unless an earlier version did the erasure. */
  readonly address: string;
  /** The statement's position in the event log; null while the erasure is in progress. */
  readonly position: string | null;
  readonly atMs: number;
  readonly actor: string;
  readonly reason: string;
}

export type ErasureService = ReturnType<typeof erasureService>;

export function erasureService(deps: ErasureDeps) {
  const { erasures } = deps.models;
  return {
    preview: ({ address }: { address: string }): Promise<ErasurePreview> =>
      buildPreview(deps, address).then(({ preview }) => preview, throwRefusal),
    /** `confirm` must repeat the address. Fails while messages are pending, unless `despiteWaiting` is set. */
    async erase(
      request: { address: string; confirm: string; despiteWaiting: boolean },
      actor: Actor,
    ): Promise<ErasureRow> {
      const { preview, identity } = await buildPreview(deps, request.address).catch(throwRefusal);
      const { address, isPossible, waiting, remains } = preview;
      if (addressKey(request.confirm) !== address)
        throw new AdminRefusal('not-allowed', 'erasure.notConfirmed', { address });
      if (!isPossible) throw new AdminRefusal('unknown', 'erasure.noData');
      if (!request.despiteWaiting) requireNoPendingMail(waiting);
      checkLogFormatFor(deps, 'PseudonymChosen');
      await withApproval(deps, { kind: 'erase-person', about: approvalDetails(identity) }, actor, () =>
        executeErasure(deps, address, remains, actor).catch(throwRefusal),
      );
      return { ...toRow(erasures.findLatest(address)!), address };
    },
    /** Newest first. */
    list: async (): Promise<readonly ErasureRow[]> =>
      erasures
        .all()
        .sort((a, b) => Number(b.position - a.position))
        .map(toRow),
    /**
     * The signed statement of the latest erasure of an address or pseudonym, or of the one at `position`, as a text file.
     * It shows the address only if the caller gave it.
     */
    async proof({ address: input, position }: { address: string; position: string | null }): Promise<string> {
      const address = addressKey(parseAddressInput(input));
      const completed = erasures.listByAddress(address).filter((record) => record.inProgress === null);
      const erasure = completed.findLast(
        (record) => position === null || String(record.position) === position,
      );
      if (!erasure) throw new AdminRefusal('unknown', 'erasure.noStatement');
      const proof = await createErasureProof(deps.ledger, erasure.position, address).catch(throwRefusal);
      if (proof === null) throw new AdminRefusal('not-allowed', 'erasure.statementRedacted');
      return proof;
    },
  };
}

/** The requester may have chosen the aliases and names, which are removed from the whole log, so the approval covers them. */
function approvalDetails({ address, aliases, uniqueNames }: Identity): Record<string, string> {
  const names = distinctNames(uniqueNames);
  return {
    address,
    ...(aliases.length > 0 && { aliases: aliases.toSorted().join(', ') }),
    ...(names.length > 0 && { names: names.join('; ') }),
  };
}

const toRow = ({ address, atMs, actor, reason, inProgress, position }: ErasureRecord): ErasureRow => ({
  address,
  atMs,
  actor,
  reason,
  position: inProgress ? null : String(position),
});

function requireNoPendingMail({ mails: messageCount, silent }: ErasurePreview['waiting']): void {
  if (messageCount > 0) throw new AdminRefusal('not-allowed', 'erasure.mailPending', { count: messageCount });
  if (silent.length > 0)
    throw new AdminRefusal('not-allowed', 'erasure.mailMayBePending', { gateways: silent });
}

/**
 * What new records of searches and exports show instead of an erased address; null for any other. An external user may
 * get mail again, and an auditor must still be able to tell who searched for it.
 */
export function findErasedPlaceholder(
  { erasures, users }: EraseDeps['models'],
  address: string,
): string | null {
  if (users.findEnrolled(address) !== null || isPseudonym(address)) return null;
  return erasures.listPseudonyms(address).at(-1) ?? (erasures.findLatest(address) && '(erased address)');
}
