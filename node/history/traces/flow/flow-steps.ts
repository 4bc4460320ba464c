/** Mail flow over time, as exchanged between gateways and shown in charts. Pure. */

import { z } from 'zod';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { PROTECTION_KINDS, type ProtectionKind } from '#node/storage/trace/protection-label.ts';
import type { FlowCounts } from './flow-counts.ts';

const STEPS_MAX = 31;
export const RETENTION_HOURS = 32 * 24; // Covers the longest chart in any time zone.

export const FLOW_RANGES = ['24h', '7d', '30d'] as const;
export type FlowRange = (typeof FLOW_RANGES)[number];

/** As many columns as are distinguishable on a phone. */
const STEPS: Readonly<Record<FlowRange, { readonly stepHours: number; readonly steps: number }>> = {
  '24h': { stepHours: 1, steps: 24 },
  '7d': { stepHours: 6, steps: 28 },
  '30d': { stepHours: 24, steps: 30 },
};

export const flowQuerySchema = z.strictObject({
  ask: z.literal('flow'),
  /** Hours since the Unix epoch. */
  firstHour: z.number().int(),
  stepHours: z.number().int().min(1).max(24),
  steps: z.number().int().min(1).max(STEPS_MAX),
});
export type FlowQuery = z.infer<typeof flowQuerySchema>;

/** `queueAgeMs` is the highest observed age of the oldest queued message; null if it was not sampled. */
const stepSchema = z.object({ counts: z.record(z.string(), z.number()), queueAgeMs: z.number().nullable() });
export type FlowStep = z.infer<typeof stepSchema>;
export const flowStepsSchema = z.array(stepSchema).max(STEPS_MAX);

/** By hours since the Unix epoch. */
export type FlowHours = Readonly<Record<string, FlowStep>>;

export interface FlowRow {
  readonly fromMs: number;
  /** Accepted messages, by origin. */
  readonly fromInside: number;
  readonly fromOutside: number;
  /** Connections, commands and messages rejected during the SMTP session. */
  readonly refused: number;
  /** Delivery attempts, by outcome. */
  readonly delivered: number;
  readonly deferred: number;
  readonly bounced: number;
  /** External recipients by protection on departure; `incoming` counts internal recipients by protection on arrival. */
  readonly outgoing: Readonly<Record<ProtectionKind, number>>;
  readonly incoming: Readonly<Record<ProtectionKind, number>>;
  readonly queueAgeMs: number | null;
}

/** The last step is the current one. Steps start on the hour, and days at the full hour nearest the reader's midnight. */
export function createFlowQuery(range: FlowRange, nowMs: number, utcOffsetMinutes: number): FlowQuery {
  const { stepHours, steps } = STEPS[range];
  const utcOffsetHours = Math.round(utcOffsetMinutes / 60);
  const lastStepHour =
    Math.floor((nowMs / HOUR_MS + utcOffsetHours) / stepHours) * stepHours - utcOffsetHours;
  return { ask: 'flow', firstHour: lastStepHour - (steps - 1) * stepHours, stepHours, steps };
}

/** Merges the counts of several hours or gateways. */
function mergeStep(parts: readonly (FlowStep | undefined)[]): FlowStep {
  const counts: FlowCounts = {};
  let queueAgeMs: number | null = null;
  for (const part of parts) {
    for (const [key, count] of Object.entries(part?.counts ?? {})) counts[key] = (counts[key] ?? 0) + count;
    if (part && part.queueAgeMs !== null) queueAgeMs = Math.max(queueAgeMs ?? 0, part.queueAgeMs);
  }
  return { counts, queueAgeMs };
}

export function buildSteps(hours: FlowHours, { firstHour, stepHours, steps }: FlowQuery): FlowStep[] {
  return Array.from({ length: steps }, (_, step) =>
    mergeStep(Array.from({ length: stepHours }, (__, hour) => hours[firstHour + step * stepHours + hour])),
  );
}

export function toFlowRows(query: FlowQuery, gateways: readonly (readonly FlowStep[])[]): FlowRow[] {
  return Array.from({ length: query.steps }, (_, step): FlowRow => {
    const { counts, queueAgeMs } = mergeStep(gateways.map((steps) => steps[step]));
    const getCount = (key: string): number => counts[key] ?? 0;
    const byProtection = (direction: string) =>
      Object.fromEntries(
        PROTECTION_KINDS.map((protection) => [
          protection,
          getCount(`decided ${direction} ${protection} passed`),
        ]),
      );
    return {
      fromMs: (query.firstHour + step * query.stepHours) * HOUR_MS,
      fromInside: getCount('received inside'),
      fromOutside: getCount('received outside'),
      refused: getCount('refused'),
      delivered: getCount('sent delivered'),
      deferred: getCount('sent deferred'),
      bounced: getCount('sent bounced'),
      outgoing: byProtection('outgoing') as FlowRow['outgoing'],
      incoming: byProtection('incoming') as FlowRow['incoming'],
      queueAgeMs,
    };
  });
}
