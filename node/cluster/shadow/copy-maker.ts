/**
 * Makes the copy of a mail: gets it onto the disk of another gateway, its holder.
 *
 * Shape:  id, size, octets (asked for again at each attempt) → the node that has it on stable storage; null when none
 *         took it in time; `deposed` when this gateway's spool was taken over meanwhile, so that a copy made before may be
 *         adopted by its holder. A gateway that may have it without having said so is told to discard it.
 * Time:   one holder has HOLDER_MS, all together COPY_MS, both longer for a large mail (timing.ts). Where a copy is
 *         only preferred, a holder that has been silent for COPY_MS is not waited for until it responds again.
 * Errors: never rejects but with what `body` throws. `deposed` is told when a holder says that the epoch is over.
 */
import type { Readable } from 'node:stream';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { type CopyRequest, copyRequests } from './copy-requests.ts';
import { holdersFor } from './holder-choice.ts';
import { claimedAnswerSchema, STILL_HERE } from './shadow-protocol.ts';
import { COPY_BYTES_PER_MS, COPY_MS, HOLDER_MS, REJECTED_MS, REST_MS } from './timing.ts';

const PAUSE_MS = 100; // Between two rounds through the holders.
const POSTPONED_MAX = 100_000;
const MS = 1_000_000n;

export interface CopyMakerPorts {
  readonly client: Pick<PeerClient, 'request'>;
  readonly view: () => ClusterView | null;
  /** Own epoch; null while it is not known or is being renewed. */
  readonly epoch: () => number | null;
  readonly nowNs: () => bigint;
  /** Whether a copy there is safe now. */
  readonly mayHold: (node: string) => boolean;
  /** The copy may be there and is not wanted. */
  readonly discard: (node: string, spoolId: string) => void;
  /** It was asked to, and has not answered yet. */
  readonly isDiscarding: (node: string, spoolId: string) => boolean;
  /** It has discards to answer. They are repeated until it does, so this also tells when a silent holder is back. */
  readonly owesAnswer: (node: string) => boolean;
  readonly onDeposed: (epoch: number, owner: string) => void;
}

export type CopyResult = { readonly holder: string | null } | 'deposed';

/**
 * `require` and `prefer`: a sender waits, and holders are tried until the time is over; with `prefer` only while one of them
 * may still take the copy. `repair`: the message was accepted earlier, and each responsive holder is tried once.
 */
type CopyPurpose = 'require' | 'prefer' | 'repair';

export interface CopyMaker {
  copy(
    spoolId: string,
    sizeBytes: number,
    body: () => Uint8Array | Readable,
    purpose: CopyPurpose,
  ): Promise<CopyResult>;
  /** True when there is anyone to ask now. */
  canCopy(): boolean;
}

export function copyMaker(ports: CopyMakerPorts): CopyMaker {
  const { nowNs } = ports;
  const request = copyRequests(ports.client);
  const restingUntil = new Map<string, bigint>();
  const rejectsUntil = new Map<string, bigint>();
  const silentSince = new Map<string, bigint>();
  /** By `<node> <spoolId>`: messages that the holder still had in its own spool. */
  const postponed = new Map<string, { untilNs: bigint; waitMs: number }>();
  const after = (ms: number): bigint => nowNs() + BigInt(ms) * MS;
  const isPostponed = (node: string, spoolId: string): boolean =>
    nowNs() < (postponed.get(`${node} ${spoolId}`)?.untilNs ?? 0n);
  const isResting = (node: string): boolean => nowNs() < (restingUntil.get(node) ?? 0n);

  function isWorthAsking(node: string, purpose: CopyPurpose): boolean {
    if (!ports.owesAnswer(node)) silentSince.delete(node);
    if (purpose === 'require') return true;
    if (nowNs() < (rejectsUntil.get(node) ?? 0n)) return false;
    const sinceNs = silentSince.get(node);
    return sinceNs === undefined || (purpose === 'prefer' && nowNs() - sinceNs < BigInt(COPY_MS) * MS);
  }

  function candidates(purpose: CopyPurpose): string[] {
    const view = ports.view();
    if (view === null) return [];
    return holdersFor(view, isResting).filter((node) => ports.mayHold(node) && isWorthAsking(node, purpose));
  }

  async function put(
    copy: Omit<CopyRequest, 'epoch' | 'body'>,
    body: () => Uint8Array | Readable,
  ): Promise<'copied' | 'rejected' | 'still-there' | 'failed' | 'silent' | 'deposed'> {
    const epoch = ports.epoch();
    if (epoch === null) return 'rejected';
    try {
      const response = await request({ ...copy, epoch, body: body() });
      if (response.status === 204) return ports.epoch() === epoch ? 'copied' : 'deposed';
      if (response.status === STILL_HERE) return 'still-there';
      if (response.status === 409) {
        const state = claimedAnswerSchema.safeParse(JSON.parse(response.body.toString('utf8')));
        if (state.success) ports.onDeposed(state.data.epoch, state.data.owner);
      }
      return response.status === 500 ? 'failed' : 'rejected'; // A fault there can come after the copy.
    } catch (error) {
      if (!isPeerError(error)) throw error;
      return 'silent';
    }
  }

  function postpone(key: string): void {
    if (postponed.size >= POSTPONED_MAX) postponed.clear();
    const waitMs = Math.min(2 * (postponed.get(key)?.waitMs ?? REJECTED_MS / 2), REST_MS);
    postponed.set(key, { untilNs: after(waitMs), waitMs });
  }

  return {
    canCopy: () => candidates('repair').length > 0,
    async copy(spoolId, sizeBytes, body, purpose) {
      const forSizeMs = Math.ceil(sizeBytes / COPY_BYTES_PER_MS);
      const endNs = after(COPY_MS + forSizeMs);
      const leftMs = (): number => Number((endNs - nowNs()) / MS);
      const request = new Set<string>();
      while (leftMs() > 0) {
        const holders = candidates(purpose).filter((one) => !isPostponed(one, spoolId));
        const node = holders.find((one) => !request.has(one) && !ports.isDiscarding(one, spoolId));
        if (node === undefined) {
          if (purpose === 'repair' || (purpose === 'prefer' && holders.length === 0)) break;
          request.clear();
          await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
          continue;
        }
        request.add(node);
        const beganNs = nowNs();
        const timeoutMs = Math.min(HOLDER_MS + forSizeMs, leftMs());
        const end = await put({ node, spoolId, sizeBytes, timeoutMs, isOwned: purpose === 'repair' }, body);
        if (end === 'copied' && ports.mayHold(node)) {
          for (const failures of [restingUntil, rejectsUntil, silentSince]) failures.delete(node);
          postponed.delete(`${node} ${spoolId}`);
          return { holder: node };
        }
        if (end === 'deposed') return end;
        if (end === 'still-there') {
          postpone(`${node} ${spoolId}`);
          continue;
        }
        if (end !== 'rejected') ports.discard(node, spoolId);
        restingUntil.set(node, after(REST_MS));
        if (end !== 'silent') rejectsUntil.set(node, after(REJECTED_MS));
        else if (!silentSince.has(node)) silentSince.set(node, beganNs);
      }
      return { holder: null };
    },
  };
}

/** By its name: any error of a transport that says what happened by a word. */
function isPeerError(error: unknown): boolean {
  return error instanceof Error && error.name === 'PeerError';
}
