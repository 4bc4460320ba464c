/**
 * PDF encryption for the admin server. Reads from the read models, changes through deciders, and gets passwords only
 * from `keys`. A pair is one sender and one recipient, who share a PDF password.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { pdfAccessDecider, pdfAccessStream } from '#domain/partners/pdf/pdf-access.ts';
import {
  currentPassword,
  isAnySender,
  type PdfPair,
  type PdfPasswordOrigin,
  pdfPairDecider,
  pdfPairStream,
} from '#domain/partners/pdf/pdf-pair.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import {
  type Actor,
  AdminRefusal,
  type Page,
  type PageRequest,
} from '#node/admin/server/api/admin-request.ts';
import { refusal } from '#node/admin/server/api/decider-refusals.ts';
import { matchesSearch, paginate } from '#node/admin/server/api/list-rows.ts';
import {
  lacksMajority,
  type OfflineActionDeps,
  performOrJournal,
  requireMajority,
} from '#node/admin/server/api/offline-actions.ts';
import {
  type AbsenceCheck,
  type AccountModels,
  type OfflineViewDeps,
  requireCompleteView,
  withOfflineChanges,
} from '#node/admin/server/api/offline-view.ts';
import { perform } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { eventId } from '#node/storage/ledger/execute.ts';
import { createSettingsOperations } from './pdf-settings.ts';

/** `none`: reset, so the next PDF creates a new password. `invited`: a message is waiting for the recipient to choose one. */
export type PdfPasswordState = 'in-force' | 'expired' | 'none' | 'invited';

export interface PdfPairRow {
  /** `*` for a recipient's password that applies to all of our senders. */
  readonly sender: string;
  readonly recipient: string;
  readonly state: PdfPasswordState;
  /** The origin of the newest password; null if there has been none. */
  readonly origin: PdfPasswordOrigin | null;
  readonly sinceMs: number | null;
  /** Null if it never expires. */
  readonly expiresAtMs: number | null;
  /** Number of passwords so far. */
  readonly passwords: number;
  /** When the recipient's lockout after incorrect passwords ends; null if not locked. */
  readonly lockedUntilMs: number | null;
  readonly lastLoginMs: number | null;
  /** When the open invitation expires, if there is one. */
  readonly invitedUntilMs: number | null;
}

export interface PdfPairDetail extends PdfPairRow {
  readonly language: string | null;
  /** Newest first. Pass `number` to `show`. */
  readonly history: readonly {
    readonly number: number;
    readonly origin: PdfPasswordOrigin;
    readonly sinceMs: number;
    readonly untilMs: number | null;
    readonly expiresAtMs: number | null;
    /** Whether the password has been delivered. */
    readonly handedOver: boolean;
  }[];
}

export interface PdfStatistics {
  readonly pairs: number;
  readonly byState: Readonly<Record<PdfPasswordState, number>>;
  readonly byOrigin: Readonly<Record<PdfPasswordOrigin, number>>;
  readonly lockedAccounts: number;
  readonly openInvitations: number;
  /** New passwords on each of the last 30 days (UTC), oldest first. */
  readonly perDay: readonly { readonly dayMs: number; readonly passwords: number }[];
}

export interface PairAddresses {
  readonly sender: string;
  readonly recipient: string;
}

interface PairsView extends Pick<AccountModels, 'pdf'> {
  readonly nowMs: number;
}

export type PdfService = ReturnType<typeof pdfService>;

export function pdfService(deps: OfflineActionDeps & OfflineViewDeps) {
  return {
    ...createSettingsOperations(deps),
    /** With `address`, only the pairs in which it is the sender or the recipient. */
    async pairs(request: PageRequest & { address?: string | undefined }): Promise<Page<PdfPairRow>> {
      const addressFilter =
        request.address === undefined ? null : addressKey(parseAddressInput(request.address));
      const matchingRows = listRows(await loadView(deps))
        .filter(
          ({ sender, recipient }) =>
            addressFilter === null || sender === addressFilter || recipient === addressFilter,
        )
        .filter((row) => matchesSearch(request.search, row.sender, row.recipient))
        .sort((a, b) => (b.sinceMs ?? Infinity) - (a.sinceMs ?? Infinity));
      return paginate(matchingRows, request);
    },
    async pair(request: PairAddresses & AbsenceCheck): Promise<PdfPairDetail | null> {
      const { sender, recipient } = normalisePair(request);
      const view = await loadView(deps);
      const pair = listPairs(view).find(
        (candidate) => candidate.sender === sender && candidate.recipient === recipient,
      );
      if (pair) return toDetail(view, pair);
      await requireCompleteView(deps, request).catch((error: Error) => {
        rejectMissingSender(view, { sender, recipient });
        throw error;
      });
      return null;
    },
    /** Reveals the password after recording the access and its reason. */
    async show(
      { number, ...addresses }: PairAddresses & { number: number },
      actor: Actor,
    ): Promise<{ readonly password: string }> {
      const { sender, recipient } = await requirePair(deps, addresses, ({ passwords }) =>
        passwords.some(({ version }) => version === number),
      );
      const stream = pdfPairStream(sender, recipient);
      const command = { type: 'ShowPdfPassword', password: number } as const;
      await performOrJournal(deps, pdfPairDecider, stream, command, actor);
      // `keys` reads the stream in the same way, and so gives the event the same version.
      const events = await deps.ledger.offline.readStream(stream).catch(throwRefusal);
      const shownId = eventId(actor.requestId, 0);
      const shownVersion = events.findIndex(({ id }) => id === shownId) + 1;
      return { password: await deps.keys.showPdfPassword({ stream, shownVersion }).catch(throwRefusal) };
    },
    /** The next PDF creates a new password. */
    async reset(addresses: PairAddresses, actor: Actor) {
      // The log lacks a password that was made offline, and would deny that it exists.
      await requireMajority(deps, 'offline.pdfReset');
      const { sender, recipient } = await requirePair(deps, addresses);
      const command = { type: 'VoidPdfPassword', by: 'operator' } as const;
      await perform(deps, pdfPairDecider, pdfPairStream(sender, recipient), command, actor);
    },
    /** Sends the password to the sender again. */
    async resendNotice(addresses: PairAddresses, actor: Actor) {
      const { sender, recipient } = await requirePair(deps, addresses);
      await performOrJournal(
        deps,
        pdfPairDecider,
        pdfPairStream(sender, recipient),
        { type: 'RequestPdfNotice' },
        actor,
      );
    },
    async unlock(addresses: PairAddresses, actor: Actor) {
      const { sender, recipient } = await requirePair(deps, addresses);
      const command = { type: 'UnlockPdfAccount' } as const;
      await performOrJournal(deps, pdfAccessDecider, pdfAccessStream(sender, recipient), command, actor);
    },
    async statistics() {
      const view = await loadView(deps);
      return computeStatistics(listRows(view), listPairs(view), view.nowMs);
    },
  };
}

const normalisePair = ({ sender, recipient }: PairAddresses): PairAddresses => ({
  sender: isAnySender(sender) ? sender : addressKey(parseAddressInput(sender)),
  recipient: addressKey(parseAddressInput(recipient)),
});

const loadView = async (deps: OfflineViewDeps): Promise<PairsView> => ({
  pdf: (await withOfflineChanges(deps)).pdf,
  nowMs: deps.nowMs(),
});

/** `isKnown` tells whether the pair has what the caller needs. */
async function requirePair(
  deps: OfflineActionDeps & OfflineViewDeps,
  addresses: PairAddresses,
  isKnown = (pair: PdfPair): boolean => pair.version > 0,
): Promise<PairAddresses> {
  const { sender, recipient } = normalisePair(addresses);
  if (isKnown(deps.models.pdf.getPair(sender, recipient))) return { sender, recipient };
  const view = await loadView(deps);
  const pair = view.pdf.getPair(sender, recipient);
  if (!isKnown(pair)) {
    if (pair.version === 0) rejectMissingSender(view, { sender, recipient });
    await requireCompleteView(deps, { confirmAbsence: true });
    throw pair.version > 0 ? refusal('no-password') : new AdminRefusal('unknown', 'pdf.noPairPassword');
  }
  if (!(await lacksMajority(deps))) throw new AdminRefusal('not-writable', 'offline.notMerged');
  return { sender, recipient };
}

/** For a pair that was not found. Throws if the sender is `*` although the recipient has passwords for specific senders. */
function rejectMissingSender(view: PairsView, { sender, recipient }: PairAddresses): void {
  if (
    isAnySender(sender) &&
    listPairs(view).some((pair) => pair.recipient === recipient && !isAnySender(pair.sender))
  )
    throw new AdminRefusal('unknown', 'pdf.senderNeeded');
}

/** Includes pairs that have only an invitation so far. */
function listPairs({ pdf }: PairsView): PdfPair[] {
  const invited = [...pdf.openInvitations()].filter(
    ({ sender, recipient }) => pdf.getPair(sender, recipient).passwords.length === 0,
  );
  return [
    ...pdf.pairs(),
    ...invited.map(({ sender, recipient }) => ({
      ...pdfPairDecider.initialState,
      sender: addressKey(sender),
      recipient: addressKey(recipient),
    })),
  ];
}

const listRows = (view: PairsView): PdfPairRow[] => listPairs(view).map((pair) => toRow(view, pair));

function toRow({ pdf, nowMs }: PairsView, pair: PdfPair): PdfPairRow {
  const { sender, recipient, passwords } = pair;
  const newest = passwords.at(-1);
  const access = pdf.getAccess(sender, recipient);
  const invitation = pdf.getInvitation(sender, recipient);
  const invitedUntilMs = invitation.status === 'open' ? invitation.expiresAt : null;
  return {
    sender,
    recipient,
    state: getPasswordState(pair, invitedUntilMs !== null, nowMs),
    origin: newest?.origin ?? null,
    sinceMs: newest?.since ?? null,
    expiresAtMs: newest?.expiresAt ?? null,
    passwords: passwords.length,
    lockedUntilMs: access.lockedUntil > nowMs ? access.lockedUntil : null,
    lastLoginMs: access.lastLogin,
    invitedUntilMs,
  };
}

function getPasswordState(pair: PdfPair, isInvited: boolean, nowMs: number): PdfPasswordState {
  if (currentPassword(pair, nowMs)) return 'in-force';
  if (isInvited) return 'invited';
  // A password that is no longer current, but was neither replaced nor reset, has expired.
  return pair.passwords.at(-1)?.until === null ? 'expired' : 'none';
}

function toDetail(view: PairsView, pair: PdfPair): PdfPairDetail {
  const history = pair.passwords.map(({ version, origin, since, until, expiresAt, handedOver }) => {
    return { number: version, origin, sinceMs: since, untilMs: until, expiresAtMs: expiresAt, handedOver };
  });
  return { ...toRow(view, pair), language: pair.language, history: history.reverse() };
}

const STATISTICS_DAYS = 30;

function computeStatistics(
  rows: readonly PdfPairRow[],
  pairs: readonly PdfPair[],
  nowMs: number,
): PdfStatistics {
  const byState = { 'in-force': 0, expired: 0, none: 0, invited: 0 };
  const byOrigin = { made: 0, stated: 0, chosen: 0, imported: 0 };
  for (const { state, origin } of rows) {
    byState[state] += 1;
    if (origin) byOrigin[origin] += 1;
  }
  return {
    pairs: rows.length,
    byState,
    byOrigin,
    lockedAccounts: rows.filter((row) => row.lockedUntilMs !== null).length,
    openInvitations: rows.filter((row) => row.invitedUntilMs !== null).length,
    perDay: countPasswordsPerDay(pairs, nowMs),
  };
}

function countPasswordsPerDay(pairs: readonly PdfPair[], nowMs: number): PdfStatistics['perDay'] {
  const firstDay = Math.floor(nowMs / DAY_MS) - STATISTICS_DAYS + 1;
  const perDay = Array.from({ length: STATISTICS_DAYS }, (_, i) => ({
    dayMs: (firstDay + i) * DAY_MS,
    passwords: 0,
  }));
  for (const { passwords } of pairs) {
    for (const { since } of passwords) {
      const day = perDay[Math.floor(since / DAY_MS) - firstDay];
      if (day) day.passwords += 1;
    }
  }
  return perDay;
}
