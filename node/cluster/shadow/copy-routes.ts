/**
 * The holder's routes for requests from message owners (shadow-protocol.ts). A holder is a gateway that stores the
 * second copy of a message accepted by another one, its owner. The epoch increases each time a spool is taken over or
 * handed back.
 *
 * The requester is identified by its certificate and can access only its own copies. A request under an outdated epoch
 * is rejected with 409, naming the gateway that took over.
 */

import type { z } from 'zod';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import {
  jsonReply,
  type PeerReply,
  type PeerRequest,
  type PeerRoute,
  wholeBody,
} from '#node/cluster/peer/link/peer-route.ts';
import { findHandler, type Method, type Request, type Result } from '#node/platform/ipc/port.ts';
import { isSpoolId } from '#node/storage/spool/spool-id.ts';
import type { Adoption } from './adoption.ts';
import { type CopyBody, CopyError, type CopyStore } from './copy-store.ts';
import type { OwnerNotes } from './owner-notes.ts';
import type { TakeoverPromises } from './promises.ts';
import {
  type AdoptedResponse,
  BODY_BYTES_MAX,
  COPIES_BYTES_MAX,
  COPIES_HEADER,
  COPIES_MAX,
  EPOCH_HEADER,
  OWNED_HEADER,
  SHADOW_REQUESTS,
  type ShadowPort,
  SIZE_HEADER,
  STATUSES_HEADER,
  STILL_HERE,
} from './shadow-protocol.ts';
import type { StandbyTakeover } from './standby-takeover.ts';
import type { Takeover } from './takeover.ts';

export interface CopyRoutesPorts {
  readonly self: () => string;
  readonly store: CopyStore;
  readonly notesOf: (owner: string) => OwnerNotes;
  readonly takeover: Takeover;
  readonly standby: Pick<StandbyTakeover, 'respond' | 'heardFrom'>;
  readonly promises: TakeoverPromises;
  readonly adoption: Pick<Adoption, 'take'>;
  /** The message is in the local spool, or may turn out to be. */
  readonly isHere: (id: string) => boolean;
  /** This gateway owns the message and has not finished it. */
  readonly owns: (id: string) => boolean;
  /** Called when another gateway was restored from a backup and has therefore lost copies of our messages. */
  readonly onRestored: () => void;
}

/** A handler returns this for a 503. */
const UNAVAILABLE = Symbol('unavailable');

type Response<Name extends Method<ShadowPort>> = Result<ShadowPort[Name]> | typeof UNAVAILABLE;

type ShadowHandlers = {
  readonly [Name in Method<ShadowPort>]: (
    query: Request<ShadowPort[Name]>,
    request: PeerRequest,
  ) => Promise<Response<Name>>;
};

/** The methods that are rejected under an outdated epoch. */
const FENCED_METHODS: ReadonlySet<string> = new Set<Method<ShadowPort>>([
  'discard',
  'progress',
  'held',
  'not-claimed',
  'take',
]);

export function copyRoutes(ports: CopyRoutesPorts): PeerRoute[] {
  const { store, notesOf, takeover, promises, adoption } = ports;

  function refusal(owner: string, epoch: number): PeerReply | null {
    ports.standby.heardFrom(owner);
    const state = takeover.refusalOf(owner, epoch);
    return state === null ? null : jsonReply(state, 409);
  }

  async function put(request: PeerRequest): Promise<PeerReply> {
    const [id = ''] = request.path;
    const epoch = numberIn(request, EPOCH_HEADER);
    const sizeBytes = numberIn(request, SIZE_HEADER);
    if (!isSpoolId(id) || epoch === null || sizeBytes === null) return { status: 400 };
    const refused = refusal(request.from, epoch);
    if (refused !== null) return refused;
    const notes = notesOf(request.from);
    if (request.headers[OWNED_HEADER] === '1' && !ports.isHere(id) && !notes.unclaimed.has(id))
      await notes.noteBack(id);
    return { status: await storeCopy(request.from, epoch, id, request.body, sizeBytes) };
  }

  async function putAll(request: PeerRequest): Promise<PeerReply> {
    const epoch = numberIn(request, EPOCH_HEADER);
    const copies = copiesIn(request);
    if (epoch === null || copies === null) return { status: 400 };
    const refused = refusal(request.from, epoch);
    if (refused !== null) return refused;
    const totalBytes = copies.at(-1)!.end;
    const whole = wholeBody(request.body, totalBytes).catch(() => null);
    const storing = copies.map(({ id, start, end }) => {
      const bytes = whole.then((all) => (all?.length === totalBytes ? all.subarray(start, end) : null));
      return storeCopy(request.from, epoch, id, bytes, end - start);
    });
    return { status: 204, headers: { [STATUSES_HEADER]: (await Promise.all(storing)).join(',') } };
  }

  /** Stores one copy and returns its HTTP status. */
  async function storeCopy(
    owner: string,
    epoch: number,
    id: string,
    body: CopyBody,
    size: number,
  ): Promise<number> {
    if (ports.isHere(id) || notesOf(owner).adopterOf(id) === ports.self()) return STILL_HERE;
    if (!takeover.admitCopy(owner)) return 503;
    try {
      await store.put(owner, epoch, id, body, size);
    } catch (error) {
      if (!(error instanceof CopyError)) throw error;
      return error.code === 'full' ? 507 : 400;
    }
    return 204;
  }

  /** Owners that have returned and asked what was adopted, with their epoch at that time. No more of their messages are granted. */
  const returnEpochs = new Map<string, number>();

  /**
   * Handles a returning owner's query. Every copy here from before its new epoch counts as adopted, even if it has not
   * been moved yet. That is recorded before responding, because the owner drops those messages.
   */
  async function adoptedOf(
    owner: string,
    { since, epoch, ids }: Request<ShadowPort['adopted']>,
  ): Promise<AdoptedResponse> {
    const notes = notesOf(owner);
    returnEpochs.set(owner, epoch);
    const held = new Set<string>();
    for (const one of store.epochsOf(owner)) if (one.epoch < epoch) for (const id of one.ids) held.add(id);
    const heldIds = ids.filter((id) => held.has(id));
    await notes.noteAdopted(heldIds, epoch, ports.self());
    const adopted = notes.adoptedSince(since, ids);
    const byNode = Map.groupBy(adopted, (id) => notes.adopterOf(id) ?? '');
    byNode.delete(ports.self());
    const granted = [...byNode].map(([node, theirs]) => ({ node, ids: theirs }));
    return { ids: adopted, claimants: notes.claimantsSince(since), granted };
  }

  /** Responds with 503 unless this gateway currently decides about these messages. */
  async function grantTo(
    holder: string,
    { of, epoch, ids }: Request<ShadowPort['grant']>,
    copyEpoch: number,
  ): Promise<Response<'grant'>> {
    const state = takeover.stateOf(of);
    const isMine = state !== null && state.owner === ports.self() && state.epoch === epoch;
    if (!isMine || (returnEpochs.get(of) ?? 0) > epoch) return UNAVAILABLE;
    const notes = notesOf(of);
    const held = new Set<string>();
    for (const one of store.epochsOf(of)) for (const id of one.ids) held.add(id);
    const granted = ids.filter(
      (id) => !held.has(id) && (notes.adopterOf(id, copyEpoch) ?? holder) === holder,
    );
    await notes.noteAdopted(granted, epoch, holder, copyEpoch);
    const given = new Set(granted);
    return { granted, taken: ids.filter((id) => !given.has(id)) };
  }

  /** Responds with 503 until the takeover has processed all local copies of these messages. */
  async function takenOver({
    of,
    since,
    ids,
  }: Request<ShadowPort['taken-over']>): Promise<Response<'taken-over'>> {
    const isHeld = (id: string): boolean => store.epochsOf(of).some((one) => one.ids.has(id));
    if (ids.some(isHeld)) return UNAVAILABLE;
    // The gateway that first took a message over may since have been removed, along with its notes.
    const notes = notesOf(of);
    const taken = ids.filter(
      (id) => notes.adopterOf(id, since) !== null || notes.unclaimed.has(id) || ports.owns(id),
    );
    return { taken };
  }

  /**
   * Discards earlier copies once the owner has settled under this epoch. Any message not reported to it as adopted is
   * its own or done.
   */
  async function discardObsoleteCopies(owner: string, epoch: number): Promise<void> {
    const notes = notesOf(owner);
    for (const one of store.epochsOf(owner)) {
      if (one.epoch >= epoch) continue;
      const unadopted = [...one.ids].filter((id) => notes.adopterOf(id) === null);
      await store.discard(owner, unadopted);
    }
  }

  const handlers: ShadowHandlers = {
    async discard({ ids }, { from }) {
      const notes = notesOf(from);
      // A discard issued before a takeover may arrive after it. Messages adopted here no longer belong to the owner.
      const theirs = ids.filter((id) => notes.adopterOf(id) !== ports.self());
      await store.discard(from, theirs);
      notes.forgetProgress(theirs);
    },
    async progress({ progress }, { from }) {
      await notesOf(from).addProgress(progress);
    },
    async held({ epoch }, { from, path }) {
      if (path[1] === 'all') {
        ports.onRestored();
        return { ids: store.epochsOf(from).flatMap(({ ids }) => [...ids]) };
      }
      await discardObsoleteCopies(from, epoch);
      const held = store.epochsOf(from).find((copies) => copies.epoch === epoch);
      return { ids: [...(held?.ids ?? [])] };
    },
    async 'not-claimed'({ forMs }, { from }) {
      if (takeover.isClaiming(from)) return { promised: false };
      promises.give(from, forMs);
      return { promised: true };
    },
    adopted: (query, { from }) => adoptedOf(from, query),
    grant: (query, { from, path }) => grantTo(from, query, Number(path[1]) || -1),
    'taken-over': takenOver,
    take: async ({ ids }, { from }) => ({ taken: await adoption.take(from, ids) }),
    unclaimed: (query, { from }) => ports.standby.respond(from, query),
  };

  async function post(request: PeerRequest): Promise<PeerReply> {
    const [method = ''] = request.path;
    if (method === 'copies') return putAll(request);
    const schema = findHandler<z.ZodType<{ epoch: number }>>(SHADOW_REQUESTS, method);
    const handle = findHandler<(query: unknown, request: PeerRequest) => Promise<unknown>>(handlers, method);
    if (!schema || !handle) return { status: 404 };
    const bytes = await wholeBody(request.body, BODY_BYTES_MAX);
    if (bytes === null) return { status: 413 };
    const query = schema.safeParse(parseJsonOrNull(bytes.toString('utf8')));
    if (!query.success) return { status: 400 };
    const refused = FENCED_METHODS.has(method) ? refusal(request.from, query.data.epoch) : null;
    if (refused !== null) return refused;
    const result = await handle(query.data, request);
    if (result === UNAVAILABLE) return { status: 503 };
    return result === undefined ? { status: 204 } : jsonReply(result);
  }

  return [
    { method: 'PUT', prefix: 'shadow', handle: put },
    { method: 'POST', prefix: 'shadow', handle: post },
  ];
}

function numberIn({ headers }: PeerRequest, name: string): number | null {
  const text = headers[name];
  return typeof text === 'string' && /^\d{1,15}$/.test(text) ? Number(text) : null;
}

/** The offsets of the copies in the body; null if the header is malformed or exceeds the limits. */
function copiesIn({ headers }: PeerRequest): { id: string; start: number; end: number }[] | null {
  const copies = [];
  let start = 0;
  for (const entry of String(headers[COPIES_HEADER]).split(',')) {
    const [, id = '', size = ''] = /^(\S+) (\d{1,7})$/.exec(entry) ?? [];
    if (!isSpoolId(id)) return null;
    copies.push({ id, start, end: start + Number(size) });
    start += Number(size);
  }
  return copies.length <= COPIES_MAX && start <= COPIES_BYTES_MAX ? copies : null;
}
