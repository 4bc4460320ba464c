/**
 * Makes the copy of a mail: gets it onto the disk of another gateway, its holder.
 *
 * Shape:  id, size, octets (asked for again at each attempt) → the node that has it on stable storage; null when none
 *         took it in time; `deposed` when this gateway's spool was taken over meanwhile, so that a copy made before may be
 *         adopted by its holder. A gateway that may have it without having said so is told to discard it.
 * Time:   one holder has HOLDER_MS, all together COPY_MS, both longer for a large mail (timing.ts).
 * Errors: never rejects but with what `body` throws. `deposed` is told when a holder says that the epoch is over.
 */
import type { Readable } from 'node:stream';
import type { ClusterView } from '#node/ledger/cluster-port.ts';
import type { PeerClient } from '#node/peer/link/peer-client.ts';
import { copyRequests } from './copy-requests.ts';
import { holdersFor } from './holder-choice.ts';
import { claimedAnswerSchema, WAS_HERE } from './shadow-protocol.ts';
import { COPY_BYTES_PER_MS, COPY_MS, HOLDER_MS, REST_MS } from './timing.ts';

const PAUSE_MS = 100; // Between two rounds through the holders.
const NEVER_MAX = 10_000; // Answers that are remembered; asked again, they are the same.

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
  readonly onDeposed: (epoch: number, owner: string) => void;
}

export type CopyEnd = { readonly holder: string | null } | 'deposed';

export interface CopyMaker {
  /** `patient`: tries until the time is over; otherwise each holder once, and none that failed lately. */
  copy(
    spoolId: string,
    sizeBytes: number,
    body: () => Uint8Array | Readable,
    patient: boolean,
  ): Promise<CopyEnd>;
  /** True when there is anyone to ask now. */
  canCopy(): boolean;
}

export function copyMaker(ports: CopyMakerPorts): CopyMaker {
  const { nowNs } = ports;
  const request = copyRequests(ports.client);
  const restingUntil = new Map<string, bigint>();
  /** `<node> <spoolId>` of mails that were there before. */
  const never = new Set<string>();
  const mayGet = (node: string, spoolId: string): boolean =>
    !never.has(`${node} ${spoolId}`) && !ports.isDiscarding(node, spoolId);
  const isResting = (node: string): boolean => nowNs() < (restingUntil.get(node) ?? 0n);

  function candidates(patient: boolean): string[] {
    const view = ports.view();
    if (view === null) return [];
    const holders = holdersFor(view, isResting).filter(ports.mayHold);
    return patient ? holders : holders.filter((node) => !isResting(node));
  }

  async function put(
    node: string,
    spoolId: string,
    sizeBytes: number,
    body: () => Uint8Array | Readable,
    timeoutMs: number,
  ): Promise<'copied' | 'refused' | 'never' | 'unclear' | 'deposed'> {
    const epoch = ports.epoch();
    if (epoch === null) return 'refused';
    try {
      const answer = await request({ node, epoch, spoolId, sizeBytes, body: body(), timeoutMs });
      if (answer.status === 204) return ports.epoch() === epoch ? 'copied' : 'deposed';
      if (answer.status === WAS_HERE) return 'never';
      if (answer.status === 409) {
        const stand = claimedAnswerSchema.safeParse(JSON.parse(answer.body.toString('utf8')));
        if (stand.success) ports.onDeposed(stand.data.epoch, stand.data.owner);
      }
      return answer.status === 500 ? 'unclear' : 'refused'; // A fault there can come after the copy.
    } catch (error) {
      if (!isPeerError(error)) throw error;
      return 'unclear';
    }
  }

  return {
    canCopy: () => candidates(false).length > 0,
    async copy(spoolId, sizeBytes, body, patient) {
      const forSizeMs = Math.ceil(sizeBytes / COPY_BYTES_PER_MS);
      const endNs = nowNs() + BigInt(COPY_MS + forSizeMs) * 1_000_000n;
      const leftMs = (): number => Number((endNs - nowNs()) / 1_000_000n);
      const asked = new Set<string>();
      while (leftMs() > 0) {
        const node = candidates(patient).find((one) => !asked.has(one) && mayGet(one, spoolId));
        if (node === undefined) {
          if (!patient) return { holder: null };
          asked.clear();
          await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
          continue;
        }
        asked.add(node);
        const timeoutMs = Math.min(HOLDER_MS + forSizeMs, leftMs());
        const end = await put(node, spoolId, sizeBytes, body, timeoutMs);
        if (end === 'copied' && ports.mayHold(node)) {
          restingUntil.delete(node);
          return { holder: node };
        }
        if (end === 'deposed') return end;
        if (end === 'never') {
          if (never.size >= NEVER_MAX) never.clear();
          never.add(`${node} ${spoolId}`);
          continue;
        }
        if (end !== 'refused') ports.discard(node, spoolId);
        restingUntil.set(node, nowNs() + BigInt(REST_MS) * 1_000_000n);
      }
      return { holder: null };
    },
  };
}

/** By its name: any error of a transport that says what happened by a word. */
function isPeerError(error: unknown): boolean {
  return error instanceof Error && error.name === 'PeerError';
}
