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
  readWholeBody,
} from '#node/cluster/peer/link/peer-route.ts';
import { findHandler, type Method, type Request, type Result } from '#node/platform/ipc/port.ts';
import { isSpoolId } from '#node/storage/spool/spool-id.ts';
import {
  BODY_BYTES_MAX,
  COPIES_BYTES_MAX,
  COPIES_HEADER,
  COPIES_MAX,
  EPOCH_HEADER,
  OWNED_HEADER,
  SHADOW_REQUESTS,
  type ShadowPort,
  SIZE_HEADER,
  STATUS_IN_LOCAL_SPOOL,
  STATUSES_HEADER,
} from '../protocol/shadow-protocol.ts';
import type { Adoption } from './adoption.ts';
import { AdoptionQueries, type AdoptionQueriesPorts, UNAVAILABLE } from './adoption-queries.ts';
import { type CopyBody, CopyError } from './copy-store.ts';
import { BEFORE_ALL_EPOCHS } from './owner-journal.ts';
import type { StandbyTakeover } from './standby-takeover.ts';
import type { TakeoverPromises } from './takeover-promises.ts';

export interface CopyRoutesPorts extends AdoptionQueriesPorts {
  readonly standby: Pick<StandbyTakeover, 'respond' | 'recordContact'>;
  readonly promises: TakeoverPromises;
  readonly adoption: Pick<Adoption, 'adoptByIds'>;
  /** The message is in the local spool, or may turn out to be. */
  readonly isInLocalSpool: (id: string) => boolean;
  /** Called when another gateway was restored from a backup and has therefore lost copies of our messages. */
  readonly onRestored: () => void;
}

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
  const handlers = createHandlers(ports);
  return [
    { method: 'PUT', prefix: 'shadow', handle: (request) => putCopy(ports, request) },
    { method: 'POST', prefix: 'shadow', handle: (request) => dispatchCall(ports, handlers, request) },
  ];
}

async function dispatchCall(
  ports: CopyRoutesPorts,
  handlers: ShadowHandlers,
  request: PeerRequest,
): Promise<PeerReply> {
  const [method = ''] = request.path;
  if (method === 'copies') return putBatch(ports, request);
  const schema = findHandler<z.ZodType<{ epoch: number }>>(SHADOW_REQUESTS, method);
  const handle = findHandler<(query: unknown, request: PeerRequest) => Promise<unknown>>(handlers, method);
  if (!schema || !handle) return { status: 404 };
  const bytes = await readWholeBody(request.body, BODY_BYTES_MAX);
  if (bytes === null) return { status: 413 };
  const query = schema.safeParse(parseJsonOrNull(bytes.toString('utf8')));
  if (!query.success) return { status: 400 };
  const rejection = FENCED_METHODS.has(method) ? checkEpoch(ports, request.from, query.data.epoch) : null;
  if (rejection !== null) return rejection;
  const result = await handle(query.data, request);
  if (result === UNAVAILABLE) return { status: 503 };
  return result === undefined ? { status: 204 } : jsonReply(result);
}

function checkEpoch({ standby, takeover }: CopyRoutesPorts, owner: string, epoch: number): PeerReply | null {
  standby.recordContact(owner);
  const state = takeover.findNewerClaim(owner, epoch);
  return state === null ? null : jsonReply(state, 409);
}

async function putCopy(ports: CopyRoutesPorts, request: PeerRequest): Promise<PeerReply> {
  const [id = ''] = request.path;
  const epoch = parseNumberHeader(request, EPOCH_HEADER);
  const sizeBytes = parseNumberHeader(request, SIZE_HEADER);
  if (!isSpoolId(id) || epoch === null || sizeBytes === null) return { status: 400 };
  const rejection = checkEpoch(ports, request.from, epoch);
  if (rejection !== null) return rejection;
  const journal = ports.getOwnerJournal(request.from);
  if (request.headers[OWNED_HEADER] === '1' && !ports.isInLocalSpool(id) && !journal.unclaimed.has(id))
    await journal.recordReturned(id);
  return {
    status: await storeCopy(ports, { owner: request.from, epoch, id, body: request.body, sizeBytes }),
  };
}

async function putBatch(ports: CopyRoutesPorts, request: PeerRequest): Promise<PeerReply> {
  const epoch = parseNumberHeader(request, EPOCH_HEADER);
  const copies = parseCopiesHeader(request);
  if (epoch === null || copies === null) return { status: 400 };
  const rejection = checkEpoch(ports, request.from, epoch);
  if (rejection !== null) return rejection;
  const totalBytes = copies.at(-1)!.end;
  const bodyPromise = readWholeBody(request.body, totalBytes).catch(() => null);
  const statuses = copies.map(({ id, start, end }) => {
    const bytes = bodyPromise.then((body) =>
      body?.length === totalBytes ? body.subarray(start, end) : null,
    );
    return storeCopy(ports, { owner: request.from, epoch, id, body: bytes, sizeBytes: end - start });
  });
  return { status: 204, headers: { [STATUSES_HEADER]: (await Promise.all(statuses)).join(',') } };
}

interface IncomingCopy {
  readonly owner: string;
  readonly epoch: number;
  readonly id: string;
  readonly body: CopyBody;
  readonly sizeBytes: number;
}

/** Stores one copy and returns its HTTP status. */
async function storeCopy(
  ports: CopyRoutesPorts,
  { owner, epoch, id, body, sizeBytes }: IncomingCopy,
): Promise<number> {
  if (ports.isInLocalSpool(id) || ports.getOwnerJournal(owner).getAdopter(id) === ports.self())
    return STATUS_IN_LOCAL_SPOOL;
  if (!ports.takeover.admitCopy(owner)) return 503;
  try {
    await ports.store.put(owner, epoch, id, body, sizeBytes);
  } catch (error) {
    if (!(error instanceof CopyError)) throw error;
    return error.code === 'full' ? 507 : 400;
  }
  return 204;
}

function createHandlers(ports: CopyRoutesPorts): ShadowHandlers {
  const { store, getOwnerJournal, takeover, promises, adoption } = ports;
  const queries = new AdoptionQueries(ports);
  return {
    async discard({ ids }, { from }) {
      const journal = getOwnerJournal(from);
      // A discard issued before a takeover may arrive after it. Messages adopted here no longer belong to the owner.
      const unadopted = ids.filter((id) => journal.getAdopter(id) !== ports.self());
      await store.discard(from, unadopted);
      journal.forgetProgress(unadopted);
    },
    async progress({ progress }, { from }) {
      await getOwnerJournal(from).addProgress(progress);
    },
    /** Lists the requester's copies that are stored here. */
    async held({ epoch }, { from, path }) {
      if (path[1] === 'all') {
        ports.onRestored();
        return { ids: store.listEpochs(from).flatMap(({ ids }) => [...ids]) };
      }
      await discardObsoleteCopies(ports, from, epoch);
      const current = store.listEpochs(from).find((copies) => copies.epoch === epoch);
      return { ids: [...(current?.ids ?? [])] };
    },
    async 'not-claimed'({ forMs }, { from }) {
      if (takeover.isClaiming(from)) return { promised: false };
      promises.grant(from, forMs);
      return { promised: true };
    },
    adopted: (query, { from }) => queries.listAdopted(from, query),
    grant: (query, { from, path }) => queries.grant(from, query, Number(path[1]) || BEFORE_ALL_EPOCHS),
    'taken-over': (query) => queries.listTakenOver(query),
    take: async ({ ids }, { from }) => ({ taken: await adoption.adoptByIds(from, ids) }),
    unclaimed: (query, { from }) => ports.standby.respond(from, query),
  };
}

/**
 * Discards earlier copies once the owner has settled under this epoch. Any message not reported to it as adopted is
 * its own or done.
 */
async function discardObsoleteCopies(
  { store, getOwnerJournal }: CopyRoutesPorts,
  owner: string,
  epoch: number,
): Promise<void> {
  const journal = getOwnerJournal(owner);
  for (const stored of store.listEpochs(owner)) {
    if (stored.epoch >= epoch) continue;
    const unadopted = [...stored.ids].filter((id) => journal.getAdopter(id) === null);
    await store.discard(owner, unadopted);
  }
}

function parseNumberHeader({ headers }: PeerRequest, name: string): number | null {
  const text = headers[name];
  return typeof text === 'string' && /^\d{1,15}$/.test(text) ? Number(text) : null;
}

/** The offsets of the copies in the body; null if the header is malformed or exceeds the limits. */
function parseCopiesHeader({ headers }: PeerRequest): { id: string; start: number; end: number }[] | null {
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
