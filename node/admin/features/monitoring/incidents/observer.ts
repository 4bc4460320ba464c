/** Turns samples of a gateway's state, taken every second, into observations. Pure, except that it mutates the state it is given. */
import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import { DAY_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import {
  endTime,
  isDuring,
  isUndecided,
  type Observation,
  type ObservationKind,
  observationSchema,
} from './observations.ts';

/** Longer than an election, or the pause after a single failed probe. */
const OUTAGE_MS_MIN = 3500;
const RECONFIGURATION_MS = MINUTE_MS; // etcd may restart for this long after the change is recorded.
const RETENTION_MS = 30 * DAY_MS; // A gateway that returns within this time learns that its outage was reported.
const DECIDED_MAX = 300;

export const observerStateSchema = z.object({
  observations: z.array(observationSchema).default([]),
  /** The members that have ever responded. One that has joined but not started yet has not failed. */
  knownMembers: z.array(z.string()).default([]),
  cluster: z.object({ id: z.string(), generation: z.number() }).nullable().default(null),
  adopted: z.number().nullable().default(null),
  holdsAddress: z.boolean().default(false),
});
export type ObserverState = z.infer<typeof observerStateSchema>;

export interface ClusterSample {
  readonly id: string;
  readonly generation: number;
  readonly hasMajority: boolean;
  /** The other members. `isResponsive` is null if that is unknown. */
  readonly members: readonly {
    readonly node: string;
    readonly name: string;
    readonly isWitness: boolean;
    readonly isResponsive: boolean | null;
  }[];
  /** The messages that `peer` has adopted since it started; null if unknown. */
  readonly adopted: number | null;
  /** Another gateway is handing over its messages. */
  readonly isHandover: boolean;
  readonly wasReconfigured: boolean;
  readonly isInMaintenance: boolean;
  readonly holdsAddress: boolean;
}

export interface Sample {
  readonly downtimes: readonly Pick<Observation, 'id' | 'kind' | 'subject' | 'sinceMs' | 'untilMs'>[];
  /** Null on a gateway that is not in a cluster. */
  readonly cluster: ClusterSample | null;
}

type Condition = readonly [kind: ObservationKind, subject: string];

const CONDITION_KINDS: readonly ObservationKind[] = [
  'unreachable',
  'witness-unreachable',
  'no-majority',
  'maintenance',
];

export class Observer {
  readonly #gateway: string;
  readonly #state: ObserverState;
  /** For each condition that has not yet lasted OUTAGE_MS_MIN: when it was first seen. */
  #firstSeen = new Map<string, number>();

  constructor(gateway: string, state: ObserverState) {
    this.#gateway = gateway;
    this.#state = state;
  }

  applySample({ downtimes, cluster }: Sample, nowMs: number): void {
    this.#applyDowntimes(downtimes);
    if (cluster) this.#updateKnownMembers(cluster);
    this.#applyConditions(cluster ? this.#listConditions(cluster) : [], nowMs);
    if (cluster) this.#applyEvents(cluster, nowMs);
    const logged = new Set(downtimes.map(({ id }) => id));
    this.#closeUnlogged(logged);
    this.#prune(logged, nowMs);
  }

  #add(fields: Pick<Observation, 'kind' | 'sinceMs' | 'untilMs'> & Partial<Observation>): void {
    this.#state.observations.push(
      observationSchema.parse({ id: randomUUID(), gateway: this.#gateway, subject: '', ...fields }),
    );
  }

  #findOpen([kind, subject]: Condition): Observation | undefined {
    return this.#state.observations.find(
      (item) => item.untilMs === null && item.kind === kind && item.subject === subject,
    );
  }

  #updateKnownMembers({ members }: ClusterSample): void {
    this.#state.knownMembers = members
      .filter(({ node, isResponsive }) => isResponsive || this.#state.knownMembers.includes(node))
      .map(({ node }) => node);
  }

  #listConditions({ members, hasMajority, isInMaintenance }: ClusterSample): Condition[] {
    const conditions: Condition[] = [];
    for (const { node, name, isWitness, isResponsive } of members) {
      const condition: Condition = [isWitness ? 'witness-unreachable' : 'unreachable', name];
      const isDown = isResponsive === null ? this.#findOpen(condition) !== undefined : !isResponsive;
      if (isDown && this.#state.knownMembers.includes(node)) conditions.push(condition);
    }
    if (!hasMajority) conditions.push(['no-majority', '']);
    if (isInMaintenance) conditions.push(['maintenance', '']);
    return conditions;
  }

  #applyConditions(conditions: readonly Condition[], nowMs: number): void {
    const continuing = conditions.map((condition) => this.#findOpen(condition));
    for (const item of this.#state.observations)
      if (item.untilMs === null && CONDITION_KINDS.includes(item.kind) && !continuing.includes(item))
        item.untilMs = nowMs;
    const seenBefore = this.#firstSeen;
    this.#firstSeen = new Map();
    for (const [kind, subject] of conditions.filter((condition) => !this.#findOpen(condition))) {
      const key = `${kind} ${subject}`;
      const sinceMs = seenBefore.get(key) ?? nowMs;
      if (kind !== 'maintenance' && nowMs - sinceMs < OUTAGE_MS_MIN) this.#firstSeen.set(key, sinceMs);
      else this.#add({ kind, subject, sinceMs, untilMs: null });
    }
  }

  #applyTakeover({ adopted, isHandover }: ClusterSample, nowMs: number): void {
    if (adopted === null) return;
    const before = this.#state.adopted ?? adopted;
    const messages = adopted < before ? adopted : adopted - before; // The count starts again with `peer`.
    this.#state.adopted = adopted;
    if (messages === 0 || isHandover) return;
    const running = this.#state.observations.findLast(({ kind }) => kind === 'takeover');
    if (running && !running.isDecided && isDuring(nowMs, running)) {
      running.messages += messages;
      running.untilMs = nowMs;
    } else this.#add({ kind: 'takeover', messages, sinceMs: nowMs, untilMs: nowMs });
  }

  #applyEvents(sample: ClusterSample, nowMs: number): void {
    const { id, generation, holdsAddress, wasReconfigured } = sample;
    const now = { sinceMs: nowMs, untilMs: nowMs };
    if (this.#state.cluster?.id === id && generation > this.#state.cluster.generation)
      this.#add({ kind: 'recovery', subject: `${generation} ${id}`, ...now });
    if (this.#state.cluster?.id !== id || generation > this.#state.cluster.generation)
      this.#state.cluster = { id, generation };
    if (holdsAddress && !this.#state.holdsAddress) this.#add({ kind: 'address', ...now });
    this.#state.holdsAddress = holdsAddress;
    if (wasReconfigured)
      this.#add({ kind: 'reconfiguration', sinceMs: nowMs, untilMs: nowMs + RECONFIGURATION_MS });
    this.#applyTakeover(sample, nowMs);
  }

  #applyDowntimes(downtimes: Sample['downtimes']): void {
    const byId = new Map(this.#state.observations.map((item) => [item.id, item]));
    for (const downtime of downtimes) {
      const known = byId.get(downtime.id);
      if (known) known.untilMs = downtime.untilMs;
      else this.#add(downtime);
    }
  }

  /** Ends the downtimes that the supervisor's log no longer has, as happens after a restore. */
  #closeUnlogged(logged: ReadonlySet<string>): void {
    for (const item of this.#state.observations)
      if (!CONDITION_KINDS.includes(item.kind) && !logged.has(item.id)) item.untilMs ??= item.sinceMs;
  }

  #prune(logged: ReadonlySet<string>, nowMs: number): void {
    const recent = this.#state.observations.filter((item) => endTime(item) > nowMs - RETENTION_MS);
    const retained = new Set(recent.slice(-DECIDED_MAX));
    // A downtime that is still in the supervisor's log would be added, and reported, again.
    this.#state.observations = this.#state.observations.filter(
      (item) => retained.has(item) || logged.has(item.id) || item.untilMs === null || isUndecided(item),
    );
  }
}
