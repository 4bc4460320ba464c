/**
 * Keeps this gateway's copies of other gateways' history up to date, and serves the transfers of the others
 * (docs/development/adr/0037-history-replication-and-retention.md).
 *
 * Each poll surveys the cluster, and pulls every history that belongs on this gateway from its origin or, failing that,
 * from the newest copy. Data passes only between gateways that have applied the same erasures.
 */
import { z } from 'zod';
import type { Lock } from '#domain/kernel/lock.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import {
  HISTORY_HANDOVER,
  handoverRequestSchema,
  handoverStateSchema,
} from '#node/cluster/membership/member/history-handover.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import {
  definePeerRequest,
  type PeerHandler,
  peerHandler,
  sendRequest,
} from '#node/cluster/requests/gateway-requests.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { HistoryPart, Transfer } from './history-part.ts';
import { isHandedOver, listUncopied, matchesNewest } from './history-status.ts';
import type { HistorySurvey, Holding, SurveyedGateway, SurveyedHistory } from './history-survey.ts';
import { historySummarySchema, type LocalHistory, originSchema } from './local-history.ts';
import { chooseHolders } from './placement.ts';

const ABSENCE_MS = MINUTE_MS; // A gateway that only restarts is back before its copies are made elsewhere.
const REQUEST_TIMEOUT_MS = 30_000; // The source may first have to index a backlog.
const UNCOPIED_MS_MAX = 10 * MINUTE_MS; // A new gateway needs some time for its first copies.
const SAVE_INTERVAL_MS = 10_000;

const READ = definePeerRequest(
  'history-read',
  z.object({
    part: z.string(),
    origin: originSchema.nullable(),
    /** The caller's copy, if it reads the gateway's own history. */
    copy: historySummarySchema.pick({ origin: true, version: true, mark: true }).optional(),
    request: z.unknown(),
  }),
  z.object({ erasures: z.string().nullable(), response: z.unknown(), isEnded: z.boolean().optional() }),
);
const HANDOVER = definePeerRequest(HISTORY_HANDOVER, handoverRequestSchema, handoverStateSchema);

export interface ReplicatorPorts {
  readonly local: LocalHistory;
  readonly survey: () => Promise<HistorySurvey>;
  /** By their names in the protocol, in the order of transfer. */
  readonly parts: ReadonlyMap<string, HistoryPart>;
  readonly peerProxy: Pick<PeerProxyClient, 'adminRequest'>;
  /** Identifies the erasures that have been applied to this gateway's files. Null while one is being applied. */
  readonly appliedErasures: () => string | null;
  /** Shared with erasures and retention. */
  readonly removalLock: Lock;
  /** False if the remaining disk space is needed for mail. */
  readonly hasDiskSpace: () => boolean;
  /** Asks for a restart of `web`. */
  readonly restart: () => void;
  readonly log: Pick<Log, 'warn'>;
}

export class HistoryReplicator {
  readonly #ports: ReplicatorPorts;
  /** By origin. They run concurrently, so that a long first transfer does not delay the others. */
  readonly #transfers = new Map<string, Promise<void>>();
  readonly #lastErrors = new Map<string, string>();
  /** When each gateway last responded, or was first surveyed. */
  readonly #seenAt = new Map<string, number>();
  /** Since when each history has had only one copy, by its gateway's name. */
  #uncopiedSince = new Map<string, number>();
  /** Shows a gateway that waits for the handover that the transfers are advancing. */
  #servedRequests = 0;
  #restartRequestedAt = Number.NEGATIVE_INFINITY;

  constructor(ports: ReplicatorPorts) {
    this.#ports = ports;
  }

  get peerHandlers(): PeerHandler[] {
    const { local, parts, appliedErasures, survey } = this.#ports;
    return [
      peerHandler(READ, async ({ part, origin, copy, request }) => {
        if (copy && !local.checkContinues(copy)) {
          this.#restartIfEnded();
          return { erasures: null, response: null, isEnded: true };
        }
        const erasures = appliedErasures();
        const source = parts.get(part);
        if (!source) throw Object.assign(new Error('not understood'), { code: 'malformed' });
        const response = await source.respond(origin, request);
        this.#servedRequests += 1;
        return { erasures: erasures === appliedErasures() ? erasures : null, response };
      }),
      peerHandler(HANDOVER, async ({ sinceMs }) => ({
        isDone: isHandedOver(await survey(), sinceMs),
        progress: this.#servedRequests,
      })),
    ];
  }

  /** Starts the transfers that are due. They end when `signal` is aborted. */
  async poll(signal: AbortSignal): Promise<void> {
    const surveyedAt = performance.now();
    const transferring = new Set(this.#transfers.keys());
    const survey = await this.#ports.survey();
    const { gateways, histories } = survey;
    this.#uncopiedSince = new Map(
      listUncopied(survey).map((name) => [name, this.#uncopiedSince.get(name) ?? surveyedAt]),
    );
    const available = gateways.filter((gateway) => this.#isAvailable(gateway));
    for (const history of histories) {
      const { origin, owner, holdings } = history;
      if (owner?.isSelf || signal.aborted) continue;
      const source = holdings[0]!;
      const copy = holdings.find(({ gateway }) => gateway.isSelf);
      if (copy) this.#trackOrigin(history, copy);
      if (transferring.has(origin)) continue; // The survey may not show its result yet.
      if (copy && matchesNewest(copy, history)) {
        if (source.isOriginal) this.#ports.local.markUpToDate(origin, surveyedAt);
      } else if (chooseHolders(history, available).some(({ isSelf }) => isSelf)) {
        this.#startTransfer(source, surveyedAt, signal);
      }
    }
  }

  /** The names of the gateways whose history has lacked a second copy for too long. */
  listOverdue(): string[] {
    return [...this.#uncopiedSince].flatMap(([name, since]) =>
      performance.now() - since > UNCOPIED_MS_MAX ? [name] : [],
    );
  }

  /** Resolves when the transfers in progress have ended. */
  async idle(): Promise<void> {
    await Promise.all(this.#transfers.values());
  }

  #restartIfEnded(): void {
    const { local, log, restart } = this.#ports;
    if (!local.isEnded || performance.now() - this.#restartRequestedAt < MINUTE_MS) return;
    this.#restartRequestedAt = performance.now();
    log.warn('the data folder has gone back to an earlier state; web must restart to begin a new history');
    restart();
  }

  #isAvailable({ node, inventory, isOutdated }: SurveyedGateway): boolean {
    if (inventory !== null || !this.#seenAt.has(node)) this.#seenAt.set(node, performance.now());
    return !isOutdated && performance.now() - this.#seenAt.get(node)! < ABSENCE_MS;
  }

  /** Records the origin's node ids, its restore, and whether the copy was up to date when the origin went away. */
  #trackOrigin(history: SurveyedHistory, copy: Holding): void {
    const { origin, nodes, owner, endedBy, holdings } = history;
    const isRunning = owner !== null && (owner.inventory !== null || owner.isOutdated);
    const isFinal =
      !isRunning &&
      holdings.some(
        ({ version, isFinal, isFollowing }) => version === copy.version && (isFinal || isFollowing),
      );
    if (isFinal !== copy.isFinal || nodes.length > copy.nodes.length || endedBy?.atMs !== copy.endedBy?.atMs)
      this.#ports.local.updateCopy(origin, { isFinal, nodes: [...nodes], endedBy });
  }

  #startTransfer(source: Holding, surveyedAt: number, signal: AbortSignal): void {
    const { origin } = source;
    const transfer = this.#pull(source, signal)
      .then(() => {
        if (source.isOriginal) this.#ports.local.markUpToDate(origin, surveyedAt);
        this.#lastErrors.delete(origin);
      })
      .catch(({ message }: Error) => {
        if (!signal.aborted && this.#lastErrors.get(origin) !== message)
          this.#ports.log.warn(
            { origin, source: source.gateway.name, error: message },
            'cannot copy history; will retry',
          );
        this.#lastErrors.set(origin, message);
      })
      .finally(() => this.#transfers.delete(origin));
    this.#transfers.set(origin, transfer);
  }

  async #pull(source: Holding, signal: AbortSignal): Promise<void> {
    const { local, parts } = this.#ports;
    const { origin, nodes, version, mark, isComplete, isFinal, restore, endedBy } = source;
    if (!source.isOriginal) this.#prepareForCopy(source);
    const before = local.getCopy(origin);
    const cursors = { ...before.cursors };
    if (nodes.join() !== before.nodes.join() || endedBy?.atMs !== before.endedBy?.atMs)
      local.updateCopy(origin, { nodes, restore, endedBy });
    let savedAt = performance.now();
    for (const [name, part] of parts) {
      const key = `${source.gateway.node} ${name}`;
      await part.pull({
        origin,
        cursor: cursors[key] ?? '',
        ...this.#connect(source, name, signal),
        saveCursor(cursor) {
          cursors[key] = cursor;
          if (performance.now() - savedAt < SAVE_INTERVAL_MS) return;
          local.updateCopy(origin, { cursors: { ...cursors } });
          savedAt = performance.now();
        },
      });
    }
    signal.throwIfAborted();
    local.updateCopy(origin, { cursors, version, mark, isComplete, isFinal });
  }

  /** Prepares to pull from another copy, which may be incomplete, or older than the data from an interrupted transfer. */
  #prepareForCopy({ origin, gateway, version, isComplete }: Holding): void {
    const { local } = this.#ports;
    const before = local.getCopy(origin);
    // Two unfinished first transfers would otherwise have the same version.
    if (!isComplete && before.version >= version) local.updateCopy(origin, { version: version - 1 });
    // The other sources must send again whatever this one overwrites.
    const cursors = Object.entries(before.cursors);
    const kept = cursors.filter(([key]) => key.startsWith(`${gateway.node} `));
    if (kept.length < cursors.length) local.updateCopy(origin, { cursors: Object.fromEntries(kept) });
  }

  #connect(source: Holding, part: string, signal: AbortSignal): Pick<Transfer, 'request' | 'store'> {
    const { local, peerProxy, appliedErasures, removalLock, hasDiskSpace } = this.#ports;
    const { version, mark } = local.getCopy(source.origin);
    const copy = source.isOriginal ? { origin: source.origin, version, mark } : undefined;
    const origin = source.isOriginal ? null : source.origin;
    let sourceErasures: string | null = null;
    return {
      async request(request, schema) {
        signal.throwIfAborted();
        if (!hasDiskSpace()) throw new Error('the disk is nearly full');
        const params = { part, origin, copy, request };
        const result = await sendRequest(peerProxy, source.gateway.node, READ, params, REQUEST_TIMEOUT_MS);
        if (result === null) throw new Error('the source does not respond');
        if (result.isEnded) throw new Error('the source has gone back to an earlier state');
        sourceErasures = result.erasures;
        return schema.parse(result.response);
      },
      store: (write) =>
        removalLock.run(() => {
          signal.throwIfAborted();
          if (sourceErasures === null || sourceErasures !== appliedErasures())
            throw new Error('one of the gateways has yet to apply an erasure');
          return write();
        }),
    };
  }
}
