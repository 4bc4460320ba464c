/** The hours of another gateway's mail flow chart, as rows `flow!<hour>` in the copy of its trace index. */
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { type FlowHours, RETENTION_HOURS } from '#node/history/traces/flow/flow-steps.ts';
import type { Row, RowPage } from '#node/storage/trace/change-log.ts';
import type { Store } from './trace-postings.ts';

export const FLOW = 'flow!';

const toKey = (hour: number): string => FLOW + String(Math.max(0, hour)).padStart(8, '0');

/** The cursor is the first hour that may still change. */
export function toFlowRowPage(hours: FlowHours, cursor: string): RowPage {
  const changed = Object.entries(hours)
    .map(([hour, step]) => ({ hour: Number(hour), step }))
    .filter(({ hour, step }) => hour >= Number(cursor) && Object.keys(step.counts).length > 0);
  const newestHour = Math.min(changed.at(-1)?.hour ?? 0, Math.floor(Date.now() / HOUR_MS));
  return {
    rows: changed.map(({ hour, step }): Row => [toKey(hour), JSON.stringify(step)]),
    cursor: String(Math.max(0, newestHour - 1)),
    hasMore: false,
  };
}

/** The hours that begin at or after `sinceMs`. */
export async function readFlowHours(store: Store, sinceMs: number): Promise<FlowHours> {
  const rows = await store.iterator({ gte: toKey(Math.ceil(sinceMs / HOUR_MS)), lt: `${FLOW}\uffff` }).all();
  return Object.fromEntries(rows.map(([key, value]) => [Number(key.slice(FLOW.length)), JSON.parse(value)]));
}

export const pruneFlowHours = (store: Store, nowMs: number): Promise<void> =>
  store.clear({ gt: FLOW, lt: toKey(Math.floor(nowMs / HOUR_MS) - RETENTION_HOURS) });
