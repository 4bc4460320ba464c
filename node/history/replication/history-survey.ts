/** Finds out which gateway has which history. */
import { z } from 'zod';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import {
  definePeerRequest,
  type PeerHandler,
  peerHandler,
  sendRequest,
} from '#node/cluster/requests/gateway-requests.ts';
import type { ListHistoryCopies } from '#node/cluster/requests/history-copies.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';
import type { Restore } from '#node/storage/history/own-history.ts';
import { type HistorySummary, historySummarySchema, type LocalHistory } from './local-history.ts';

const inventorySchema = z.object({
  own: historySummarySchema.nullable(),
  copies: z.array(historySummarySchema),
  /** Its disk has no room for copies. */
  isFull: z.boolean().optional(),
});

const INVENTORY = definePeerRequest('history-inventory', z.object({}), inventorySchema);

export interface SurveyedGateway {
  readonly node: string;
  readonly name: string;
  readonly site: string;
  readonly isSelf: boolean;
  /** Null if it does not respond. */
  readonly inventory: z.infer<typeof inventorySchema> | null;
  /** It is up, but runs a release that does not replicate history. */
  readonly isOutdated: boolean;
}

/** One instance of a history: the original or a copy. */
export interface Holding extends HistorySummary {
  readonly gateway: SurveyedGateway;
  readonly isOriginal: boolean;
}

export interface SurveyedHistory {
  readonly origin: string;
  readonly nodes: readonly string[];
  /** The member whose history it is; null for a former member, and if a restore has ended the history. */
  readonly owner: SurveyedGateway | null;
  readonly endedBy: Restore | null;
  /** The original first, then the newest copy. */
  readonly holdings: readonly Holding[];
}

export interface HistorySurvey {
  /** All members except witnesses. */
  readonly gateways: readonly SurveyedGateway[];
  readonly histories: readonly SurveyedHistory[];
}

export interface SurveyPorts {
  readonly local: Pick<LocalHistory, 'own' | 'copies'>;
  readonly gateways: Pick<OtherGateways, 'self' | 'queryAll'>;
  readonly peerProxy: Pick<PeerProxyClient, 'adminRequest'>;
  readonly findSite: (node: string) => string;
  readonly hasDiskSpace: () => boolean;
}

export interface HistorySurveyor {
  survey(timeoutMs?: number): Promise<HistorySurvey>;
  readonly listCopies: ListHistoryCopies;
  readonly peerHandler: PeerHandler;
}

export function createHistorySurveyor({
  local,
  gateways,
  peerProxy,
  findSite,
  hasDiskSpace,
}: SurveyPorts): HistorySurveyor {
  const readInventory = () => ({ own: local.own(), copies: local.copies(), isFull: !hasDiskSpace() });

  async function survey(timeoutMs?: number): Promise<HistorySurvey> {
    const responses = await gateways.queryAll(async (node, isOutdated) => {
      const inventory = await sendRequest(peerProxy, node, INVENTORY, {}, timeoutMs);
      return { inventory, isOutdated: isOutdated && inventory === null };
    });
    const surveyed = [
      { ...gateways.self(), isSelf: true, inventory: readInventory(), isOutdated: false },
      ...responses.map(({ response, ...gateway }) => ({
        ...gateway,
        isSelf: false,
        ...(response ?? { inventory: null, isOutdated: false }),
      })),
    ].map((gateway) => ({ ...gateway, site: findSite(gateway.node) }));
    return { gateways: surveyed, histories: groupByOrigin(surveyed) };
  }

  return {
    survey,
    async listCopies() {
      const { histories } = await survey();
      return histories.flatMap(({ origin, nodes, endedBy, holdings }) =>
        holdings
          .filter(({ isOriginal }) => !isOriginal)
          .map(({ gateway, version, isFinal }) => {
            const holder = gateway.isSelf ? null : gateway.node;
            return { origin, nodes, endedBy, holder, untilMs: version, isFinal };
          }),
      );
    },
    peerHandler: peerHandler(INVENTORY, readInventory),
  };
}

const byRecency = (a: Holding, b: Holding): number =>
  Number(b.isOriginal) - Number(a.isOriginal) ||
  Number(b.isComplete) - Number(a.isComplete) ||
  b.version - a.version ||
  Number(b.isFinal) - Number(a.isFinal) ||
  Number(b.gateway.isSelf) - Number(a.gateway.isSelf);

function groupByOrigin(gateways: readonly SurveyedGateway[]): SurveyedHistory[] {
  const all = gateways.flatMap((gateway): Holding[] => {
    const { own = null, copies = [] } = gateway.inventory ?? {};
    return [
      ...(own ? [{ ...own, gateway, isOriginal: true }] : []),
      ...copies.map((copy) => ({ ...copy, gateway, isOriginal: false })),
    ];
  });
  return [...Map.groupBy(all.sort(byRecency), ({ origin }) => origin)].map(([origin, holdings]) => {
    const { nodes, isOriginal } = holdings[0]!;
    const endedBy = isOriginal ? null : findEndingRestore(holdings, all);
    const member = gateways.find(({ node }) => nodes.includes(node)) ?? null;
    return { origin, nodes, owner: endedBy ? null : member, endedBy, holdings };
  });
}

/** The first restore of the history's gateway after the history began. The same backup may be restored repeatedly. */
function findEndingRestore(holdings: readonly Holding[], all: readonly Holding[]): Restore | null {
  const { nodes, restore } = holdings[0]!;
  const [first = null] = all
    .filter((holding) => holding.nodes.some((node) => nodes.includes(node)))
    .flatMap((holding) => [holding.restore ?? [], holding.endedBy ?? []].flat())
    .filter(({ atMs }) => atMs > (restore?.atMs ?? 0))
    .sort((a, b) => a.atMs - b.atMs);
  return first;
}
