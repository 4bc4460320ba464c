/**
 * The erasure of all data about one address. It begins with a list of what to erase, so that any gateway can finish an
 * interrupted erasure, and ends with a statement of what was erased and what remains.
 *
 * Stream `erasure/<address>`. Each item is erased in its own stream, and its secrets by deleting data keys. The log is
 * then redacted, which moves this stream to `erasure/<pseudonym>`, where the statement is recorded.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import { accept, type Decider, type Instant, type Timed } from '#domain/kernel/decider.ts';
import type { Pseudonym } from './pseudonym.ts';

export const erasureStream = (address: string): string => `erasure/${addressKey(address)}`;

/**
 * In order of erasure, starting with the kinds that could create more of the others. The names are stored in the log
 * and must not change.
 */
export const ERASED_KINDS = [
  'seat',
  'request',
  'deputy',
  'upload-link',
  'assignment',
  'own-certificate',
  'certificate',
  'openpgp-key',
  'private-key',
  'profile',
  'pdf-password',
  'mailbox',
  'phone-number',
  'list-row',
  'data-key',
] as const;
export type ErasedKind = (typeof ERASED_KINDS)[number];

/** The ids to erase for each kind. Empty kinds are omitted. */
export type Erasable = { readonly [Kind in ErasedKind]?: readonly string[] };

/** What an erasure cannot or must not remove. The last two occur only in erasures by earlier versions. */
export type RemainingKind =
  | 'log'
  | 'backups'
  | 'traces'
  | 'memory'
  | 'cluster'
  | 'webmail-servers'
  | 'waiting-mail'
  | 'hsm-key'
  | 'exported-key'
  | 'shared-key'
  | 'blocked-key'
  | 'foreign-certificate'
  | 'external-revocation'
  | 'partner-password'
  | 'directory'
  | 'rules'
  | 'settings'
  | 'other-address'
  | 'namesake'
  | 'newer-data'
  | 'decisions'
  | 'mailbox-lock';

export interface RemainingData {
  readonly kind: RemainingKind;
  /** The number of items; 0 if not counted. */
  readonly count: number;
  /** The names of lists, of the streams of settings, or of keys in an HSM. */
  readonly names: readonly string[];
}

interface Findings {
  readonly address: string;
  /** The items to erase. */
  readonly goes: Erasable;
  /** The items that cannot or must not be erased. */
  readonly remains: readonly RemainingData[];
}

export type ErasureCommand = Timed<
  /** Also used to add items found while the erasure is in progress, which keeps its first pseudonym. */
  | ({ type: 'BeginErasure'; pseudonym: Pseudonym } & Findings)
  | { type: 'EndErasure'; statement: readonly string[] }
>;

export type AddressErased = Timed<{
  type: 'AddressErased';
  /** The pseudonym, or the address itself in schema 1. */
  address: string;
  /** Lines of English, signed with the event, that form the proof of erasure. */
  statement: readonly string[];
  /** Shows which address the statement is about, to someone who knows that address. Requires schema 2. */
  of?: { readonly salt: string; readonly digest: string };
}>;

export type ErasureEvent = Timed<
  ({ type: 'ErasureBegun' } & Findings) | ({ type: 'PseudonymChosen' } & Pseudonym) | AddressErased
>;

export interface ErasureInProgress extends Findings {
  /** When something was last found. */
  readonly at: Instant;
  /** Null if an earlier version began the erasure. */
  readonly pseudonym: Pseudonym | null;
}

/** The state is null unless an erasure is in progress. */
export const erasureDecider: Decider<ErasureCommand, ErasureEvent, ErasureInProgress | null> = {
  initialState: null,
  schemas: { ErasureBegun: 1, PseudonymChosen: 1, AddressErased: 2 },
  minSchemaVersion: (event) => (event.type === 'AddressErased' && event.of ? 2 : 1),

  decide(command, state) {
    const { at } = command;
    if (command.type === 'EndErasure') {
      if (!state?.pseudonym) return accept();
      const { pseudonym: address, salt, digests } = state.pseudonym;
      const proof = { salt, digest: digests[0]! };
      return accept({ type: 'AddressErased', address, statement: command.statement, of: proof, at });
    }
    const { address, remains, pseudonym } = command;
    const toErase = command.goes;
    const begun = { type: 'ErasureBegun', address, goes: toErase, remains, at } as const;
    if (!state?.pseudonym) return accept<ErasureEvent>(begun, { type: 'PseudonymChosen', ...pseudonym, at });
    return countErasable(toErase).length === 0 ? accept() : accept(begun);
  },

  evolve(before, event) {
    if (event.type === 'AddressErased') return null;
    if (event.type === 'PseudonymChosen') {
      const { pseudonym, salt, digests } = event;
      return before && { ...before, pseudonym: { pseudonym, salt, digests } };
    }
    const { address, at } = event;
    // Keep the earliest findings, which are the most complete: an erased key is no longer detected as shared.
    const remains = mergeRemaining(before?.remains ?? [], event.remains);
    const toErase = mergeErasable(before?.goes ?? {}, event.goes);
    return { address, at, remains, goes: toErase, pseudonym: before?.pseudonym ?? null };
  },
};

/** One item for each kind, with the first count and all names. */
export function mergeRemaining(...lists: (readonly RemainingData[])[]): RemainingData[] {
  return [...Map.groupBy(lists.flat(), ({ kind }) => kind).values()].map((items) => ({
    ...items[0]!,
    names: [...new Set(items.flatMap(({ names }) => names))],
  }));
}

function mergeErasable(a: Erasable, b: Erasable): Erasable {
  const merged = ERASED_KINDS.map(
    (kind) => [kind, [...new Set([...(a[kind] ?? []), ...(b[kind] ?? [])])]] as const,
  );
  return Object.fromEntries(merged.filter(([, ids]) => ids.length > 0));
}

export function countErasable(toErase: Erasable): { readonly kind: ErasedKind; readonly count: number }[] {
  return ERASED_KINDS.map((kind) => ({ kind, count: toErase[kind]?.length ?? 0 })).filter(
    ({ count }) => count > 0,
  );
}
