/**
 * Decides which incident, if any, an observation stands for, given the observations of all gateways. Pure.
 *
 * One failure is noticed many times: a power loss is a crash on one gateway, and on the other an unreachable member, a
 * lost majority, a takeover and a new address. Only the cause is reported, and it mentions the effects. If several
 * gateways have observed the cause, the first by name reports it, so neither a leader nor a majority is needed.
 */
import type { AlertCode } from '#node/admin/server/api/alert-kinds.ts';
import { type Alert, createAlert } from '#node/admin/server/api/alert-source.ts';
import { getMailFlowRole, PROCESS_NAMES } from '#node/host/supervisor/process-table.ts';
import { endTime, isDuring, isPlanned, type Observation, overlaps, TOLERANCE_MS } from './observations.ts';

const SAME_FAILURE_MS = 30_000; // The last sign of life before a power loss can be this old.
const EFFECT_DELAY_MS_MAX = 90_000; // Except for a takeover, whose delay is a setting.
const ADDRESS_DELAY_MS_MAX = 60_000;

export interface Survey {
  /** The observations of this gateway and of all others that responded, on this gateway's clock. */
  readonly observations: readonly Observation[];
  /** The names of all gateways. */
  readonly gateways: readonly string[];
  /** The names of the gateways that did not respond. */
  readonly silent: readonly string[];
  /** Whether an incident already names the crash that has this observation ID. */
  isCrashReported(id: string): boolean;
}

export interface Finding {
  readonly alert: Alert;
  /** The same for repetitions of the incident. */
  readonly key: string;
  readonly sinceMs: number;
  readonly endedAtMs: number;
  /** The IDs of the observations of the crashed gateways that it names. */
  readonly crashIds: readonly string[];
  /** It goes into the history only, because it was planned or a lasting alert has reported it. */
  readonly isSilent: boolean;
}

export interface Decision {
  /** The observations that this settles. */
  readonly group: readonly Observation[];
  readonly finding: Finding | null;
}

const listNames = (names: readonly string[]): string => [...new Set(names)].sort().join(', ');

const isGatewayDown = ({ kind }: Observation): boolean => kind === 'crash' || kind === 'stop';

const isProcessDown = ({ kind, subject }: Observation, ...names: string[]): boolean =>
  (kind === 'process-crash' || kind === 'process-stop') && names.includes(subject);

/** Whether the observation is of a period in which the gateway takes no part in the cluster. */
const isAbsence = (item: Observation): boolean =>
  isGatewayDown(item) || isProcessDown(item, 'peer', 'ledger');

/** A long outage explains only what happens as it begins or ends. */
function isEffect(effect: Observation, cause: Observation): boolean {
  const { kind, sinceMs } = effect;
  const distanceMs = Math.min(sinceMs - cause.sinceMs, endTime(cause) - sinceMs);
  return isDuring(sinceMs, cause) && (kind === 'takeover' || distanceMs < EFFECT_DELAY_MS_MAX);
}

/** Whether a gateway was unreachable although neither end of the link was down. */
const isLostLink = (item: Observation, { observations }: Survey): boolean =>
  item.kind === 'unreachable' &&
  !observations.some(
    (other) =>
      isAbsence(other) &&
      [item.gateway, item.subject].includes(other.gateway) &&
      isDuring(item.sinceMs, other),
  );

/** A lost majority or witness that no other outage or change explains. */
function isEtcdFailure(item: Observation, { observations }: Survey): boolean {
  if (item.kind !== 'no-majority' && item.kind !== 'witness-unreachable') return false;
  const explains = (other: Observation): boolean =>
    isAbsence(other) ||
    other.kind === 'reconfiguration' ||
    other.kind === (item.kind === 'no-majority' ? 'unreachable' : 'no-majority');
  return !observations.some((other) => explains(other) && isEffect(item, other));
}

const isFailure = (item: Observation, survey: Survey): boolean =>
  item.kind === 'crash' ||
  item.kind === 'process-crash' ||
  isLostLink(item, survey) ||
  isEtcdFailure(item, survey);

/** The parameters of the sentences that describe the effects. */
function describeEffects(causes: readonly Observation[], { observations }: Survey): Alert['facts'] {
  const effects = observations.filter((item) => causes.some((cause) => isEffect(item, cause)));
  const ofKind = (kind: Observation['kind']) => effects.filter((item) => item.kind === kind);
  const takenOver = ofKind('takeover').reduce((sum, { messages }) => sum + messages, 0);
  const failed = causes.flatMap(({ kind, gateway }) => (kind === 'unreachable' ? [] : [gateway]));
  const movedTo = listNames(
    ofKind('address').flatMap(({ gateway }) => (failed.includes(gateway) ? [] : gateway)),
  );
  const withoutMajority = listNames(
    ofKind('no-majority').flatMap(({ gateway }) => (failed.includes(gateway) ? [] : gateway)),
  );
  return {
    ...(withoutMajority !== '' && { withoutMajority }),
    ...(takenOver > 0 && { takenOver }),
    ...(movedTo !== '' && { movedTo }),
  };
}

interface FindingDetails {
  readonly severity: Alert['severity'];
  readonly code: AlertCode;
  readonly facts: Alert['facts'];
  readonly isSilent?: boolean;
}

function toFinding(
  group: readonly Observation[],
  { severity, code, facts, isSilent = false }: FindingDetails,
): Finding {
  return {
    alert: createAlert(facts.withoutMajority ? 'red' : severity, code, facts),
    key: [code, facts.gateway, facts.names].filter(Boolean).join(' '),
    sinceMs: Math.min(...group.map(({ sinceMs }) => sinceMs)),
    endedAtMs: Math.max(...group.map(({ sinceMs, untilMs }) => untilMs ?? sinceMs)),
    crashIds: group.filter(({ kind }) => kind === 'crash').map(({ id }) => id),
    isSilent,
  };
}

/** Returns null if another gateway is to report the group, and has not done so yet. */
function decideOnce(
  own: Observation,
  group: readonly Observation[],
  report: () => Finding | null,
): Decision | null {
  if (group.some(({ isDecided }) => isDecided)) return { group: [own], finding: null };
  const isFirst = group.every(({ gateway, untilMs }) => untilMs === null || own.gateway <= gateway);
  return isFirst ? { group, finding: report() } : null;
}

/** Every crash is named by exactly one incident, even if it overlaps another that has been reported without it. */
function decideCrash(own: Observation, survey: Survey): Decision | null {
  const { observations, isCrashReported } = survey;
  if (isCrashReported(own.id)) return { group: [own], finding: null };
  const isSimultaneous = (other: Observation): boolean =>
    other.kind === 'crash' &&
    !other.isDecided &&
    !isCrashReported(other.id) &&
    other.gateway !== own.gateway &&
    Math.abs(other.sinceMs - own.sinceMs) < SAME_FAILURE_MS &&
    other.sinceMs < endTime(own) &&
    own.sinceMs < endTime(other);
  const simultaneous = observations.filter(isSimultaneous);
  // A second crash of the same gateway is another failure.
  const isFirstOfGateway = (crash: Observation): boolean =>
    crash === simultaneous.find(({ gateway }) => gateway === crash.gateway);
  const group = [own, ...simultaneous.filter(isFirstOfGateway)];
  return decideOnce(own, group, () => toCrashFinding(group, survey));
}

function toCrashFinding(group: readonly Observation[], survey: Survey): Finding {
  const { observations, gateways, silent } = survey;
  const lastMs = Math.max(...group.map(({ sinceMs }) => sinceMs));
  const downtimes = observations.filter(
    (item) => isGatewayDown(item) && item.sinceMs <= lastMs && lastMs <= endTime(item),
  );
  const wasDown = (name: string): boolean => downtimes.some(({ gateway }) => gateway === name);
  const wasNotified = (crash: Observation): boolean =>
    observations.some(
      (item) =>
        item.kind === 'unreachable' &&
        item.subject === crash.gateway &&
        item.isNotified &&
        isDuring(item.sinceMs, crash),
    );
  const names = listNames(group.map(({ gateway }) => gateway));
  const isSilent = group.every(wasNotified);
  if (gateways.length > 1 && gateways.every(wasDown)) {
    const outage = toFinding(group, { severity: 'red', code: 'cluster-outage', facts: { names }, isSilent });
    // It lasts from the last failure until the first gateway is back, which need not be one that crashed.
    return { ...outage, sinceMs: lastMs, endedAtMs: Math.min(outage.endedAtMs, ...downtimes.map(endTime)) };
  }
  const hasSurvivor = gateways.some((name) => !silent.includes(name) && !wasDown(name));
  const facts = { names, ...describeEffects(group, survey) };
  return toFinding(group, {
    severity: hasSurvivor ? 'amber' : 'red',
    code: 'gateway-crashed',
    facts,
    isSilent,
  });
}

/** Some processes exit when `ledger` does, so a crash during a planned stop of `ledger` is not an incident. */
function decideProcessCrash(own: Observation, survey: Survey): Decision {
  const local = survey.observations.filter(({ gateway }) => gateway === own.gateway);
  const followsLedger = local.some(
    (item) =>
      item.kind === 'process-stop' &&
      item.subject === 'ledger' &&
      own.subject !== 'ledger' &&
      item.sinceMs <= own.sinceMs &&
      own.sinceMs <= endTime(item),
  );
  if (followsLedger) return { group: [own], finding: null };
  const group = local.filter(
    (item) =>
      item.kind === 'process-crash' && !item.isDecided && Math.abs(item.sinceMs - own.sinceMs) < TOLERANCE_MS,
  );
  const unreported = group.filter(({ isNotified }) => !isNotified);
  const isLedgerReported = group.some(({ subject, isNotified }) => subject === 'ledger' && isNotified);
  if (unreported.length === 0 || isLedgerReported) return { group, finding: null };
  const names = unreported.map(({ subject }) => subject);
  const stopsMail = PROCESS_NAMES.some(
    (name) => names.includes(name) && getMailFlowRole(name) !== 'auxiliary',
  );
  const repeats = Math.max(...names.map((name) => names.filter((other) => other === name).length));
  const facts = {
    gateway: own.gateway,
    names: listNames(names),
    ...describeEffects(unreported, survey),
    ...(repeats > 1 && { repeats }),
  };
  return {
    group,
    finding: toFinding(unreported, { severity: stopsMail ? 'red' : 'amber', code: 'process-crashed', facts }),
  };
}

/** Whether the outage ended in a recovery of the cluster, which is reported instead. */
const precedesRecovery = (own: Observation, { observations, gateways }: Survey): boolean =>
  !gateways.includes(own.subject) &&
  observations.some((item) => item.kind === 'recovery' && overlaps(own, item));

function decideLostContact(own: Observation, survey: Survey): Decision | null {
  if (!isFailure(own, survey)) return { group: [own], finding: null };
  const pair = [own.gateway, own.subject];
  const isSameOutage = (item: Observation): boolean =>
    Math.abs(item.sinceMs - own.sinceMs) < SAME_FAILURE_MS ||
    (own.kind === 'unreachable' && pair.includes(item.gateway) && pair.includes(item.subject));
  // With no tolerance, because a link can fail again within seconds.
  const isConcurrent = (item: Observation): boolean =>
    item.sinceMs <= endTime(own) && own.sinceMs <= endTime(item);
  const group = survey.observations.filter(
    (item) => item.kind === own.kind && isConcurrent(item) && isSameOutage(item) && isFailure(item, survey),
  );
  return decideOnce(own, group, () => {
    if (group.some(({ isNotified }) => isNotified) || precedesRecovery(own, survey)) return null;
    const effects = describeEffects(group, survey);
    if (own.kind === 'no-majority') {
      const names = listNames(group.map(({ gateway }) => gateway));
      return toFinding(group, { severity: 'red', code: 'majority-lost', facts: { names, ...effects } });
    }
    const names = listNames(group.flatMap(({ gateway, subject }) => [gateway, subject]));
    const facts: Alert['facts'] =
      own.kind === 'unreachable' ? { names } : { names: own.subject, context: 'witness' };
    return toFinding(group, { severity: 'amber', code: 'contact-lost', facts: { ...facts, ...effects } });
  });
}

/** A takeover or a move of the address is an incident of its own only if no failure explains it. */
function decideEffect(own: Observation, survey: Survey): Decision {
  const causes = survey.observations.filter((item) => isEffect(own, item));
  if (causes.some((item) => isFailure(item, survey))) return { group: [own], finding: null };
  // keepalived claims the address only some time after the gateway is ready.
  const followsStart = (item: Observation): boolean =>
    own.kind === 'address' &&
    item.gateway === own.gateway &&
    own.sinceMs >= endTime(item) &&
    own.sinceMs - endTime(item) < ADDRESS_DELAY_MS_MAX;
  const isSilent = [...causes, ...survey.observations.filter(followsStart)].some(isPlanned);
  const finding =
    own.kind === 'takeover'
      ? toFinding([own], {
          severity: 'amber',
          code: 'takeover',
          facts: { names: own.gateway, count: own.messages },
          isSilent,
        })
      : toFinding([own], {
          severity: 'amber',
          code: 'address-moved',
          facts: { names: own.gateway },
          isSilent,
        });
  return { group: [own], finding };
}

function decideRecovery(own: Observation, { observations }: Survey): Decision | null {
  const group = observations.filter(({ kind, subject }) => kind === 'recovery' && subject === own.subject);
  const facts = { generation: Number.parseInt(own.subject, 10) };
  return decideOnce(own, group, () => ({
    ...toFinding([own], { severity: 'red', code: 'cluster-recovered', facts }),
    key: `cluster-recovered ${own.subject}`,
  }));
}

/** Whether everything that may belong to the same incident is known, or a lasting alert has taken its place. */
function isComplete(own: Observation, { observations, silent }: Survey): boolean {
  const isNotified = (kind: Observation['kind'], subject: string): boolean =>
    observations.some(
      (item) => item.untilMs === null && item.isNotified && item.kind === kind && item.subject === subject,
    );
  const isUnresolved = (item: Observation): boolean =>
    item.untilMs === null && !isPlanned(item) && overlaps(own, item) && !isNotified(item.kind, item.subject);
  return silent.every((name) => isNotified('unreachable', name)) && !observations.some(isUnresolved);
}

/**
 * Decides on an observation of this gateway. Returns null if it is too early. `waitMsMax` is how long after its end to
 * wait for other gateways.
 */
export function decide(own: Observation, survey: Survey, nowMs: number, waitMsMax: number): Decision | null {
  const ageMs = nowMs - endTime(own);
  // A machine may boot with a clock that is hours ahead, and then set it back.
  const isInFuture = own.untilMs !== null && ageMs < -waitMsMax;
  const isEarly = ageMs < TOLERANCE_MS || (ageMs < waitMsMax && !isComplete(own, survey));
  if (isEarly && !isInFuture) return null;
  switch (own.kind) {
    case 'crash':
      return decideCrash(own, survey);
    case 'process-crash':
      return decideProcessCrash(own, survey);
    case 'takeover':
    case 'address':
      return decideEffect(own, survey);
    case 'recovery':
      return decideRecovery(own, survey);
    default:
      return decideLostContact(own, survey);
  }
}
