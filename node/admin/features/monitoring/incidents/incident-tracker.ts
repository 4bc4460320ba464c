/**
 * Finds this gateway's incidents, and exchanges observations and incidents with the other gateways.
 *
 * Both are kept in a local file rather than the event log, because most incidents happen while the log is read-only.
 */
import { z } from 'zod';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { definePeerRequest, peerHandler, sendRequest } from '#node/cluster/requests/gateway-requests.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';
import { readJsonFile } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { decide, type Survey } from './correlate.ts';
import {
  addIncident,
  correctDueTime,
  dropPending,
  type Incident,
  incidentSchema,
  mergeIncidents,
  retainIncidents,
} from './incident-history.ts';
import { isReportedBy, isUndecided, observationSchema, type SentAlert } from './observations.ts';
import { Observer, observerStateSchema, type Sample } from './observer.ts';

const SAMPLE_INTERVAL_MS = 1000;
const REVIEW_INTERVAL_MS = 5000;
const WAIT_MARGIN_MS = MINUTE_MS; // A lease must expire and a poll pass before the delay of a lasting alert begins.

const stateSchema = observerStateSchema.extend({ incidents: z.array(incidentSchema).default([]) });

/** Skips the entries of a later version that this one cannot read. */
const readableItems = <Item>(schema: z.ZodType<Item>) =>
  z.array(z.unknown()).transform((items) => items.flatMap((item) => schema.safeParse(item).data ?? []));

const INCIDENTS = definePeerRequest(
  'incidents',
  z.object({ revisions: z.record(z.string(), z.number()), withObservations: z.boolean() }),
  z.object({
    nowMs: z.number(),
    /** Null if they were not requested, or the gateway has just started and does not know why it was down. */
    observations: readableItems(observationSchema).nullable(),
    /** The incidents that the caller lacks, or has in an earlier revision. */
    incidents: readableItems(incidentSchema),
  }),
);

/** Tells the others at once what has been sent, so that they do not send it again if this gateway is lost. */
const INCIDENTS_SENT = definePeerRequest(
  'incidents-sent',
  z.object({ incidents: readableItems(incidentSchema) }),
  z.boolean(),
);

interface TrackerDeps extends Pick<ServiceDeps, 'settings' | 'layout' | 'log' | 'models' | 'nowMs'> {
  readonly gateways: Pick<OtherGateways, 'queryAll' | 'isMember'>;
  readonly peerProxy: Pick<PeerProxyClient, 'adminRequest'>;
  /** Resolves to null while the gateway's state is unknown. */
  takeSample(): Promise<Sample | null>;
}

export class IncidentTracker {
  readonly #deps: TrackerDeps;
  readonly #self: string;
  readonly #state: z.infer<typeof stateSchema>;
  readonly #observer: Observer;
  #savedText: string;
  #isSaveFailing = false;
  #hasSampled = false;
  /** Nothing is sent before the first review, because another gateway may have sent this one's incidents while it was away. */
  #hasReviewed = false;

  readonly jobs: Job[] = [
    {
      name: 'watch for incidents',
      intervalMs: SAMPLE_INTERVAL_MS,
      run: (signal) => this.#observe(signal),
      runAtStart: true,
      detached: true,
    },
    {
      name: 'review incidents',
      intervalMs: REVIEW_INTERVAL_MS,
      run: (signal) => this.#review(signal),
      detached: true,
    },
  ];

  readonly peerHandlers = [
    peerHandler(INCIDENTS, ({ revisions, withObservations }) => ({
      nowMs: this.#deps.nowMs(),
      observations: withObservations && this.#hasSampled ? this.#state.observations : null,
      incidents: this.#state.incidents.filter(({ id, revision }) => revision > (revisions[id] ?? -1)),
    })),
    peerHandler(INCIDENTS_SENT, ({ incidents }) => {
      mergeIncidents(this.#state.incidents, incidents);
      this.#save();
      return true;
    }),
  ];

  constructor(deps: TrackerDeps) {
    this.#deps = deps;
    this.#self = deps.settings.node;
    this.#state = readJsonFile(deps.layout.incidents, stateSchema) ?? stateSchema.parse({});
    this.#observer = new Observer(this.#self, this.#state);
    this.#savedText = JSON.stringify(this.#state);
  }

  /** Takes the lasting alerts that channels are notified of. Their outages are not reported again. */
  noteSentAlerts(alerts: readonly SentAlert[]): void {
    for (const item of this.#state.observations)
      item.isNotified ||= alerts.some((alert) => isReportedBy(item, alert));
    this.#save();
  }

  /** What this gateway has to send to the channel now. */
  listDue(channel: string): Incident[] {
    return this.#state.incidents.filter(
      ({ sender, pending, dueAtMs }) =>
        this.#hasReviewed &&
        this.#deps.gateways.isMember &&
        sender === this.#self &&
        pending.includes(channel) &&
        (dueAtMs ?? 0) <= this.#deps.nowMs(),
    );
  }

  async markSent(incidents: Incident[], channel: string): Promise<void> {
    if (incidents.length === 0) return;
    for (const incident of incidents) dropPending(incident, (name) => name === channel);
    this.#save();
    await this.#deps.gateways.queryAll((node) =>
      sendRequest(this.#deps.peerProxy, node, INCIDENTS_SENT, { incidents }),
    );
  }

  history(): readonly Incident[] {
    return this.#state.incidents;
  }

  /** A failure is not fatal: incidents must be reported with a full disk too. */
  #save(): void {
    const text = JSON.stringify(this.#state);
    if (text === this.#savedText) return;
    try {
      writeDurable(this.#deps.layout.incidents, text);
      this.#savedText = text;
      this.#isSaveFailing = false;
    } catch (error) {
      if (!this.#isSaveFailing)
        this.#deps.log.error({ error: (error as Error).message }, 'cannot save the incidents');
      this.#isSaveFailing = true;
    }
  }

  async #observe(signal: AbortSignal): Promise<void> {
    const sample = await this.#deps.takeSample();
    if (sample === null || signal.aborted) return;
    this.#observer.applySample(sample, this.#deps.nowMs());
    this.#hasSampled = true;
    this.#save();
  }

  /** Also copies the other gateways' incidents. */
  async #surveyGateways(withObservations: boolean): Promise<Survey> {
    const revisions = Object.fromEntries(this.#state.incidents.map(({ id, revision }) => [id, revision]));
    const responses = await this.#deps.gateways.queryAll(async (node, isOutdated) => {
      const response = await sendRequest(this.#deps.peerProxy, node, INCIDENTS, {
        revisions,
        withObservations,
      });
      if (response === null) return isOutdated ? [] : null; // An earlier version makes no observations.
      mergeIncidents(this.#state.incidents, response.incidents);
      if (response.observations === null) return null;
      const offsetMs = this.#deps.nowMs() - response.nowMs;
      return response.observations.map((item) => ({
        ...item,
        sinceMs: item.sinceMs + offsetMs,
        untilMs: item.untilMs === null ? null : item.untilMs + offsetMs,
      }));
    });
    return {
      observations: [...this.#state.observations, ...responses.flatMap(({ response }) => response ?? [])],
      gateways: [this.#self, ...responses.map(({ name }) => name)],
      silent: responses.flatMap(({ name, response }) => (response === null ? [name] : [])),
      isCrashReported: (id) => this.#state.incidents.some(({ crashIds }) => crashIds.includes(id)),
    };
  }

  #decideOwn(survey: Survey): void {
    const waitMsMax = this.#deps.settings.alarms.raiseAfterMs + WAIT_MARGIN_MS;
    for (const own of this.#state.observations) {
      const decision = isUndecided(own) ? decide(own, survey, this.#deps.nowMs(), waitMsMax) : null;
      if (decision === null) continue;
      const { group, finding } = decision;
      for (const item of group) {
        item.isDecided = true;
        item.isNotified ||= finding !== null;
      }
      if (finding === null) continue;
      this.#deps.log.warn({ alarm: finding.alert.code, incident: finding.key }, 'incident');
      addIncident(this.#state.incidents, finding, {
        sender: this.#self,
        channels: this.#deps.models.alertChannels.all(),
        nowMs: this.#deps.nowMs(),
      });
    }
  }

  /** The first gateway by name sends what a removed gateway could not. */
  #adoptOrphans({ gateways: names }: Survey): void {
    if (names.some((name) => name < this.#self)) return;
    for (const incident of this.#state.incidents) {
      if (incident.pending.length === 0 || names.includes(incident.sender)) continue;
      incident.sender = this.#self;
      incident.revision += 1;
    }
  }

  async #review(signal: AbortSignal): Promise<void> {
    // A removed gateway cannot ask what the others have reported until it rejoins.
    if (!this.#deps.gateways.isMember) return;
    const hasUndecided = this.#state.observations.some((item) => isUndecided(item) && item.untilMs !== null);
    const survey = await this.#surveyGateways(hasUndecided);
    if (signal.aborted) return;
    for (const incident of this.#state.incidents)
      if (incident.sender === this.#self) correctDueTime(incident, this.#deps.nowMs());
    if (hasUndecided) this.#decideOwn(survey);
    this.#adoptOrphans(survey);
    const channels = this.#deps.models.alertChannels.all().map(({ name }) => name);
    for (const incident of this.#state.incidents)
      if (incident.sender === this.#self) dropPending(incident, (name) => !channels.includes(name));
    this.#state.incidents = retainIncidents(this.#state.incidents, this.#deps.nowMs());
    this.#hasReviewed = true;
    this.#save();
  }
}
