/** Waits until a gateway that has just joined could take over from the others. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { DrillNote } from '#domain/admin/system/drill-report.ts';
import { nullIfFailed } from '#node/admin/client/admin-client.ts';
import type { Api } from '#node/admin/client/api.ts';
import { describeNote } from '#node/admin/features/system/drill/drill-texts.ts';

const POLL_MS = 2000;
/** A gateway that hears no VRRP advertisement takes the address only after several seconds. */
const STABLE_MS = 8000;
/** How long to wait while nothing improves. */
const STALL_MS_MAX = 90_000;
const TWO_HOLDERS_MS_MAX = 20_000;
/** These notes and alerts prevent a drill, but are resolved by the operator's next steps and not by waiting. */
const MANUAL_OBSTACLES = [
  'no-address',
  'route-failed',
  'no-smtp',
  'nothing',
  'running',
  'webmail-without-tls',
  'keys-pending',
  'hsm-key-single',
  'hsm-key-lost',
];

interface Readiness {
  /** Why the gateway is not ready. */
  readonly problems: string[];
  /** What prevents a drill until the operator has taken the next steps. */
  readonly laterProblems: string[];
}

const notReady = (...problems: string[]): Readiness => ({ problems, laterProblems: [] });
const needsOperator = ({ code, params }: DrillNote): boolean =>
  MANUAL_OBSTACLES.includes(params.alert ?? code);

const VRRP_PROBLEM =
  'More than one gateway holds the service address, so VRRP does not pass between them. Allow IP protocol 112 in both directions.';

/** The drill's plan comes last, because it connects to the mail servers. */
async function checkReadiness(api: Api): Promise<Readiness> {
  const { writable, reason } = await api.cluster.status.query();
  if (!writable) return notReady(reason || 'The cluster cannot make changes yet.');
  const { addresses, gateways } = await api.serviceAddress.status.query();
  const countHolders = (address: string): number =>
    gateways.filter(({ state }) => state?.held.includes(address)).length;
  if (addresses.some((address) => countHolders(address) > 1)) return notReady(VRRP_PROBLEM);
  const unready = gateways.find(({ state }) => state?.isManaged && state.standing !== 'ready');
  if (addresses.length > 0 && unready)
    return notReady(`${unready.name} cannot take the service address. See: sealgate cluster address`);
  const { obstacles } = await api.drill.plan.query({ skip: [] });
  return {
    problems: obstacles.filter((note) => !needsOperator(note)).map(describeNote),
    laterProblems: obstacles.filter(needsOperator).map(describeNote),
  };
}

/** Resolves once the gateway has stayed ready for `STABLE_MS`, or its problems have stopped changing. */
export async function awaitReadiness(api: Api): Promise<Readiness> {
  const seenStates = new Set<string>();
  let lastProgressAtMs = performance.now();
  let previousState: string | null = null;
  let unchangedSinceMs = lastProgressAtMs;
  for (; ; await sleep(POLL_MS)) {
    const readiness =
      (await checkReadiness(api).catch(nullIfFailed)) ??
      notReady('The gateway does not respond. See: journalctl -u sealgate');
    const state = readiness.problems.join();
    const nowMs = performance.now();
    if (state !== previousState) unchangedSinceMs = nowMs;
    if (!seenStates.has(state)) lastProgressAtMs = nowMs;
    seenStates.add(state);
    previousState = state;
    const isReady = state === '';
    if (isReady && nowMs - unchangedSinceMs >= STABLE_MS) return readiness;
    if (state === VRRP_PROBLEM && nowMs - unchangedSinceMs >= TWO_HOLDERS_MS_MAX) return readiness;
    if (!isReady && nowMs - lastProgressAtMs >= STALL_MS_MAX) return readiness;
  }
}
