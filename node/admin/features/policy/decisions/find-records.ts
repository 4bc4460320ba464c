/** Finds a message's decision records on all gateways. */

import { parseDecision } from '#domain/policy/planning/decision-record.ts';
import type { MessageTrace } from '#node/history/traces/model/trace-model.ts';
import type { QueryGateways } from '#node/history/traces/queries/cluster-traces.ts';
import { DECISION_TIMES_MAX } from '#node/history/traces/queries/trace-query.ts';

const FIND_TIMEOUT_MS = 10_000; // Only a few files are opened.
interface FoundRecord {
  readonly record: string;
  readonly atMs: number;
  /** Event log positions of its rule sets. */
  readonly positions: readonly string[];
  readonly gateway: string;
  readonly recipients: readonly string[];
}

export async function findRecords(
  { spoolId, atMs, decision }: MessageTrace,
  queryGateways: QueryGateways,
): Promise<{ records: FoundRecord[]; silent: string[] }> {
  // A quarantined message is decided again on release.
  const actionTimes =
    decision?.recipients.flatMap((recipient) => recipient.acts.map((action) => action.atMs)) ?? [];
  const aroundMs = [...new Set([atMs, decision?.atMs ?? atMs, ...actionTimes])].slice(0, DECISION_TIMES_MAX);
  const responses = await queryGateways({ ask: 'decisions', spoolId, aroundMs }, FIND_TIMEOUT_MS);
  const isStandalone = responses.length === 1;
  const decisionRecords = responses.flatMap(({ name, sources }) =>
    (sources ?? []).flatMap(({ records = [] }) =>
      records.map((record): FoundRecord => {
        const { atMs: decidedMs, ruleBooks, view } = parseDecision(record);
        const recipients = view.recipients.map(({ address }) => address);
        const gateway = isStandalone ? '' : name;
        const positions = [...new Set(ruleBooks.map(({ position }) => position))];
        return { record, atMs: decidedMs, positions, gateway, recipients };
      }),
    ),
  );
  return {
    records: decisionRecords,
    silent: responses.filter(({ sources }) => sources === null).map(({ name }) => name),
  };
}

/** Assigns each recipient to their newest decision, as the trace does. */
export function assignToLatest(records: readonly FoundRecord[]): FoundRecord[] {
  const assigned = new Set<string>();
  return records
    .toSorted((a, b) => b.atMs - a.atMs)
    .map((found) => {
      const recipients = found.recipients.filter((recipient) => !assigned.has(recipient));
      for (const recipient of recipients) assigned.add(recipient);
      return { ...found, recipients };
    });
}
