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
import { createObserver, observerStateSchema, type Sample } from './observer.ts';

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
    /** Those that the caller lacks, or has in an earlier revision. */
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

export type IncidentTracker = ReturnType<typeof createIncidentTracker>;

export function createIncidentTracker(deps: TrackerDeps) {
  const { settings, layout, log, models, nowMs, gateways, peerProxy } = deps;
  const self = settings.node;
  const state = readJsonFile(layout.incidents, stateSchema) ?? stateSchema.parse({});
  const applySample = createObserver(self, state);
  let saved = JSON.stringify(state);
  let isSaveFailing = false;
  let hasSampled = false;
  /** Nothing is sent before the first review, because another gateway may have sent this one's incidents while it was away. */
  let hasReviewed = false;

  /** A failure is not fatal: incidents must be reported with a full disk too. */
  function save(): void {
    const text = JSON.stringify(state);
    if (text === saved) return;
    try {
      writeDurable(layout.incidents, text);
      saved = text;
      isSaveFailing = false;
    } catch (error) {
      if (!isSaveFailing) log.error({ error: (error as Error).message }, 'cannot save the incidents');
      isSaveFailing = true;
    }
  }

  async function observe(signal: AbortSignal): Promise<void> {
    const sample = await deps.takeSample();
    if (sample === null || signal.aborted) return;
    applySample(sample, nowMs());
    hasSampled = true;
    save();
  }

  /** Also copies the other gateways' incidents. */
  async function surveyGateways(withObservations: boolean): Promise<Survey> {
    const revisions = Object.fromEntries(state.incidents.map(({ id, revision }) => [id, revision]));
    const responses = await gateways.queryAll(async (node, isOutdated) => {
      const response = await sendRequest(peerProxy, node, INCIDENTS, { revisions, withObservations });
      if (response === null) return isOutdated ? [] : null; // An earlier version makes no observations.
      mergeIncidents(state.incidents, response.incidents);
      if (response.observations === null) return null;
      const offsetMs = nowMs() - response.nowMs;
      return response.observations.map((item) => ({
        ...item,
        sinceMs: item.sinceMs + offsetMs,
        untilMs: item.untilMs === null ? null : item.untilMs + offsetMs,
      }));
    });
    return {
      observations: [...state.observations, ...responses.flatMap(({ response }) => response ?? [])],
      gateways: [self, ...responses.map(({ name }) => name)],
      silent: responses.flatMap(({ name, response }) => (response === null ? [name] : [])),
      isCrashReported: (id) => state.incidents.some(({ crashIds }) => crashIds.includes(id)),
    };
  }

  function decideOwn(survey: Survey): void {
    const waitMsMax = settings.alarms.raiseAfterMs + WAIT_MARGIN_MS;
    for (const own of state.observations) {
      const decision = isUndecided(own) ? decide(own, survey, nowMs(), waitMsMax) : null;
      if (decision === null) continue;
      const { group, finding } = decision;
      for (const item of group) {
        item.isDecided = true;
        item.isNotified ||= finding !== null;
      }
      if (finding === null) continue;
      log.warn({ alarm: finding.alert.code, incident: finding.key }, 'incident');
      addIncident(state.incidents, finding, {
        sender: self,
        channels: models.alertChannels.all(),
        nowMs: nowMs(),
      });
    }
  }

  /** The first gateway by name sends what a removed gateway could not. */
  function adoptOrphans({ gateways: names }: Survey): void {
    if (names.some((name) => name < self)) return;
    for (const incident of state.incidents) {
      if (incident.pending.length === 0 || names.includes(incident.sender)) continue;
      incident.sender = self;
      incident.revision += 1;
    }
  }

  async function review(signal: AbortSignal): Promise<void> {
    // A removed gateway cannot ask what the others have reported until it rejoins.
    if (!gateways.isMember) return;
    const hasUndecided = state.observations.some((item) => isUndecided(item) && item.untilMs !== null);
    const survey = await surveyGateways(hasUndecided);
    if (signal.aborted) return;
    for (const incident of state.incidents) if (incident.sender === self) correctDueTime(incident, nowMs());
    if (hasUndecided) decideOwn(survey);
    adoptOrphans(survey);
    const channels = models.alertChannels.all().map(({ name }) => name);
    for (const incident of state.incidents)
      if (incident.sender === self) dropPending(incident, (name) => !channels.includes(name));
    state.incidents = retainIncidents(state.incidents, nowMs());
    hasReviewed = true;
    save();
  }

  const jobs: Job[] = [
    {
      name: 'watch for incidents',
      intervalMs: SAMPLE_INTERVAL_MS,
      run: observe,
      runAtStart: true,
      detached: true,
    },
    { name: 'review incidents', intervalMs: REVIEW_INTERVAL_MS, run: review, detached: true },
  ];

  return {
    jobs,
    peerHandlers: [
      peerHandler(INCIDENTS, ({ revisions, withObservations }) => ({
        nowMs: nowMs(),
        observations: withObservations && hasSampled ? state.observations : null,
        incidents: state.incidents.filter(({ id, revision }) => revision > (revisions[id] ?? -1)),
      })),
      peerHandler(INCIDENTS_SENT, ({ incidents }) => {
        mergeIncidents(state.incidents, incidents);
        save();
        return true;
      }),
    ],
    /** Takes the lasting alerts that channels are notified of. Their outages are not reported again. */
    noteSentAlerts(alerts: readonly SentAlert[]): void {
      for (const item of state.observations)
        item.isNotified ||= alerts.some((alert) => isReportedBy(item, alert));
      save();
    },
    /** What this gateway has to send to the channel now. */
    listDue: (channel: string): Incident[] =>
      state.incidents.filter(
        ({ sender, pending, dueAtMs }) =>
          hasReviewed &&
          gateways.isMember &&
          sender === self &&
          pending.includes(channel) &&
          (dueAtMs ?? 0) <= nowMs(),
      ),
    async markSent(incidents: Incident[], channel: string): Promise<void> {
      if (incidents.length === 0) return;
      for (const incident of incidents) dropPending(incident, (name) => name === channel);
      save();
      await gateways.queryAll((node) => sendRequest(peerProxy, node, INCIDENTS_SENT, { incidents }));
    },
    history: (): readonly Incident[] => state.incidents,
  };
}
