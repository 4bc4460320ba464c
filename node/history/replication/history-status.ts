/** Says how many copies each gateway's history has. Pure. */
import type { HistorySurvey, Holding, SurveyedHistory } from './history-survey.ts';
import { chooseHolders } from './placement.ts';

/** The traces, decision records, report counts and pending CAs of one gateway. */
export interface HistoryCopiesRow {
  /** For a history that a restore has ended, the node id followed by `@` and the time of the restore. */
  readonly node: string;
  readonly name: string;
  /** `outdated`: it runs a release that does not replicate history. `former`: it was removed, or restored from a backup. */
  readonly state: 'running' | 'unreachable' | 'outdated' | 'former';
  /** The names of the responding gateways that have this history, including its own. A copy may be a few seconds behind. */
  readonly holders: readonly string[];
  /** The last change that a complete copy on another gateway includes; null if there is no such copy. */
  readonly copiedUntilMs: number | null;
}

export interface HistoryStatus {
  /** Every history is on at least two running gateways, so any one gateway can be removed or lost. */
  readonly isRedundant: boolean;
  /** In addition, nothing is waiting to be copied. Rarely true while mail is flowing. */
  readonly isUpToDate: boolean;
  /** Empty on a standalone gateway. */
  readonly rows: readonly HistoryCopiesRow[];
}

const NODE_SUFFIX = /-[0-9a-f]{8}$/;

/** Whether the holding has everything that the newest one has. */
export const matchesNewest = (holding: Holding, { holdings: [newest] }: SurveyedHistory): boolean =>
  holding.version === newest?.version && holding.isComplete === newest.isComplete;

function toRow(history: SurveyedHistory): HistoryCopiesRow {
  const { owner, nodes, endedBy, holdings } = history;
  const node = owner?.node ?? nodes.at(-1)!;
  const state = describeState(owner);
  const isCurrent = (holding: Holding): boolean =>
    state === 'running'
      ? holding.isComplete && (holding.isFollowing || matchesNewest(holding, history))
      : matchesNewest(holding, history) && (holding.isComplete || state === 'former');
  const newestCopy = holdings.find(({ isOriginal, isComplete }) => !isOriginal && isComplete);
  return {
    node: endedBy ? `${node}@${new Date(endedBy.atMs).toISOString()}` : node,
    name: owner?.name ?? node.replace(NODE_SUFFIX, ''),
    state,
    holders:
      state === 'outdated'
        ? [owner!.name]
        : holdings
            .filter(isCurrent)
            .map(({ gateway }) => gateway.name)
            .sort(),
    copiedUntilMs: newestCopy?.version ?? null,
  };
}

function describeState(owner: SurveyedHistory['owner']): HistoryCopiesRow['state'] {
  if (owner === null) return 'former';
  if (owner.isOutdated) return 'outdated';
  return owner.inventory ? 'running' : 'unreachable';
}

export function describeHistory({ gateways, histories }: HistorySurvey): HistoryStatus {
  const isMember = gateways.some(({ isSelf, inventory }) => isSelf && inventory?.own);
  const withoutHistory = gateways
    .filter((gateway) => !histories.some(({ owner }) => owner === gateway))
    .map(
      (owner): SurveyedHistory => ({
        origin: owner.node,
        nodes: [owner.node],
        owner,
        endedBy: null,
        holdings: [],
      }),
    );
  const rows = (isMember ? [...histories, ...withoutHistory] : [])
    .map(toRow)
    .sort((a, b) => a.node.localeCompare(b.node));
  const isRedundant = isMember && rows.every(({ holders }) => holders.length >= 2);
  const responding = gateways.filter(({ inventory }) => inventory !== null);
  const isPlaced = (history: SurveyedHistory): boolean =>
    chooseHolders(history, responding).every((holder) =>
      history.holdings.some((holding) => holding.gateway === holder && matchesNewest(holding, history)),
    );
  return { isRedundant, isUpToDate: isRedundant && histories.every(isPlaced), rows };
}

/** The names of the gateways whose history lacks a second copy although a running gateway could hold it. */
export function listUncopied(survey: HistorySurvey): string[] {
  if (survey.gateways.filter(({ inventory }) => inventory !== null).length < 2) return [];
  const names = describeHistory(survey)
    .rows.filter(({ state, holders }) => state !== 'outdated' && holders.length === 1)
    .map(({ name }) => name);
  return [...new Set(names)];
}

/**
 * Whether other gateways have every history that this one has. Its own may still grow, for example by rejected
 * connections, so changes after `sinceMs` are not waited for. Neither are gateways that can never take a copy: the
 * operator was warned of that.
 */
export function isHandedOver({ gateways, histories }: HistorySurvey, sinceMs: number): boolean {
  const others = gateways.filter(({ isSelf }) => !isSelf);
  if (others.length > 0 && others.every(({ isOutdated }) => isOutdated)) return true;
  return histories.every((history) => {
    const [newest] = history.holdings;
    if (!newest?.gateway.isSelf || history.owner?.isOutdated) return true;
    const isRecent = ({ isComplete, isFollowing, version }: Holding): boolean =>
      newest.isOriginal && isComplete && isFollowing && version >= sinceMs;
    return history.holdings.some(
      (holding) => !holding.gateway.isSelf && (matchesNewest(holding, history) || isRecent(holding)),
    );
  });
}
