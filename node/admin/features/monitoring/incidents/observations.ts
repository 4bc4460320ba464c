/** What one gateway has noticed about an outage. Several observations, on several gateways, make up one incident. Pure. */
import { z } from 'zod';

/** How far apart two gateways' times for one event can be. */
export const TOLERANCE_MS = 10_000;

export const observationSchema = z.object({
  id: z.string(),
  /** The name of the gateway that made it. */
  gateway: z.string(),
  kind: z.enum([
    // From the supervisor (node/host/supervisor/downtime-log.ts).
    'crash',
    'stop',
    'process-crash',
    'process-stop',
    /** Another gateway does not respond. */
    'unreachable',
    'witness-unreachable',
    'no-majority',
    'takeover',
    /** The service address has arrived. */
    'address',
    'recovery',
    /** An operator or a drill has taken the gateway out of service. */
    'maintenance',
    /** The cluster's members, roles or keys have changed. */
    'reconfiguration',
  ]),
  /** The name of a process or another member, or the generation that a recovery began and the cluster's ID. */
  subject: z.string(),
  sinceMs: z.number(),
  /** Null while it lasts. */
  untilMs: z.number().nullable(),
  /** The number of messages in a takeover. */
  messages: z.number().default(0),
  /** It has become an incident, or needs none. */
  isDecided: z.boolean().default(false),
  /** The channels have been sent an alert or an incident about it. */
  isNotified: z.boolean().default(false),
});
export type Observation = z.infer<typeof observationSchema>;
export type ObservationKind = Observation['kind'];

/** Planned events are not incidents. They are recorded because they explain other observations. */
const PLANNED_KINDS: readonly ObservationKind[] = ['stop', 'process-stop', 'maintenance', 'reconfiguration'];

export const isPlanned = ({ kind }: Observation): boolean => PLANNED_KINDS.includes(kind);

export const isUndecided = (observation: Observation): boolean =>
  !observation.isDecided && !isPlanned(observation);

export const endTime = ({ untilMs }: Observation): number => untilMs ?? Number.POSITIVE_INFINITY;

export const isDuring = (atMs: number, period: Observation): boolean =>
  atMs >= period.sinceMs - TOLERANCE_MS && atMs <= endTime(period) + TOLERANCE_MS;

export const overlaps = (a: Observation, b: Observation): boolean =>
  isDuring(a.sinceMs, b) || isDuring(b.sinceMs, a);

/** The alerts that say the same as an observation of this kind. */
const OUTAGE_ALERTS = ['gateway-gone', 'one-copy', 'no-second-copy', 'pair-apart', 'no-majority', 'cut-off'];
const LASTING_ALERTS: Partial<Record<ObservationKind, readonly string[]>> = {
  'process-crash': ['process-down'],
  unreachable: OUTAGE_ALERTS,
  'witness-unreachable': ['witness-gone', ...OUTAGE_ALERTS],
  'no-majority': ['pair-apart', 'no-majority', 'cut-off', 'log-not-writable'],
};

export interface SentAlert {
  readonly code: string;
  readonly facts: Readonly<Record<string, string | number>>;
  readonly sinceMs: number;
}

/** An alert that began earlier is about another outage, even if this one prolongs it. */
export function isReportedBy(observation: Observation, { code, facts, sinceMs }: SentAlert): boolean {
  const { kind, subject } = observation;
  const names = String(facts.name ?? facts.names).split(', ');
  return (
    (LASTING_ALERTS[kind]?.includes(code) ?? false) &&
    isDuring(sinceMs, observation) &&
    (subject === '' || names.includes(subject))
  );
}
