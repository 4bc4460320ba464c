/** What `sealgate cluster` and its removal commands say about the copies of each gateway's history. */
import type { Output } from '#node/admin/client/api.ts';
import { formatTime, indent, type Lines } from '../core/output.ts';

type History = Output<'cluster.history'>;
type Row = History['rows'][number];

const HISTORY = 'history (traces, decision records, report counts and pending CAs)';

const describeOwner = ({ name, node, state }: Row): string =>
  state === 'former' ? `the former ${name} (${node})` : name;

function describeRisk(row: Row): string {
  const subject = `the history of ${describeOwner(row)}`;
  if (row.state === 'outdated') return `${subject} has only one copy until that gateway is upgraded`;
  return row.holders.length === 0
    ? `${subject} has no complete copy on a running gateway`
    : `${subject} has only one copy, on ${row.holders[0]}`;
}

/** A second copy is not expected while there is only one gateway, or during a rolling upgrade. */
export const hasHistoryProblem = ({ isRedundant, rows }: History): boolean =>
  !isRedundant &&
  rows.filter(({ state }) => state !== 'former').length > 1 &&
  rows.every(({ state }) => state !== 'outdated');

export function formatHistory(history: History): Lines {
  if (history.isRedundant) return `all ${HISTORY} is on at least two gateways`;
  const risks = history.rows.filter(({ holders }) => holders.length < 2).map(describeRisk);
  return indent(hasHistoryProblem(history) ? '!  ' : '   ', risks);
}

interface Removal {
  readonly node: string;
  readonly name: string;
  /** It is running, and will be drained. */
  readonly isDrained: boolean;
}

/** Whether all other gateways run a release that cannot hold a copy. */
function hasOnlyOutdatedPeers(rows: readonly Row[], node: string): boolean {
  const others = rows.filter((row) => row.node !== node && row.state !== 'former');
  return others.length > 0 && others.every(({ state }) => state === 'outdated');
}

/** What happens to the history when this gateway is removed. */
export function historySteps({ rows }: History, { node, name, isDrained }: Removal): Lines {
  const { state, holders = [], copiedUntilMs = null } = rows.find((row) => row.node === node) ?? {};
  if (hasOnlyOutdatedPeers(rows, node)) return [];
  const others = holders.filter((holder) => holder !== name);
  if (isDrained && state !== 'outdated') return `${name} hands its ${HISTORY} over to the others`;
  return (
    others.length > 0 &&
    copiedUntilMs !== null &&
    `its ${HISTORY} is kept on ${others.join(', ')}, up to its last copied change at ${formatTime(copiedUntilMs)}`
  );
}

/** Names the history that would leave the cluster with this gateway. */
export function historyLossWarnings({ rows }: History, { node, name, isDrained }: Removal): string[] {
  const isOutdated = rows.some((row) => row.node === node && row.state === 'outdated');
  if (isOutdated)
    return [
      `!  ${name} runs an earlier release: upgrade it first, or its decision records, report counts and pending CAs are lost`,
    ];
  if (hasOnlyOutdatedPeers(rows, node))
    return [
      `!  the other gateways run an earlier release: upgrade one first, or the ${HISTORY} on ${name} is lost`,
    ];
  if (isDrained) return [];
  const isStoredThere = (row: Row): boolean => row.node === node || row.holders.includes(name);
  const hasOtherHolder = ({ holders }: Row): boolean => holders.some((holder) => holder !== name);
  return rows
    .filter((row) => isStoredThere(row) && !hasOtherHolder(row))
    .map(
      (row) =>
        `!  no other running gateway has all the history of ${describeOwner(row)}; what is only on ${name} is lost`,
    );
}
