/**
 * The steps of this gateway in an upgrade (domain/cluster/upgrade.ts). Each look does what is due and says how the step stands. All that
 * counts is in the log or with the installer, so the new version goes on where the old one was stopped.
 */
import type { DrainMode, Upgrade, UpgradeMode } from '#domain/cluster/upgrade.ts';
import { drainModeOf, lacksVersion, obstaclesIn, type Survey } from './gateway-facts.ts';
import type { Installer } from './installer.ts';

export type StepOutcome =
  | { readonly kind: 'done'; readonly way?: UpgradeMode }
  /** It becomes a fault when it lasts. */
  | { readonly kind: 'waits'; readonly why: string }
  /** Somebody else is at work, and ends it or has a limit. */
  | { readonly kind: 'goes-on'; readonly why: string }
  | { readonly kind: 'fault'; readonly why: string };

export interface StepPorts {
  /** Of this gateway. */
  readonly node: string;
  readonly version: string;
  readonly installer: Installer;
  survey(): Promise<Survey>;
  /** Begins the drain unless it has begun; `done` when no mail is being worked on here. */
  drain(way: DrainMode, upgrade: Upgrade): Promise<StepOutcome>;
  /** What is wrong with this gateway; empty: nothing. */
  unwell(): Promise<string>;
  /** Why it accepts no mail although no operator has said so; empty: it does, or one has. */
  refusesMail(): Promise<string>;
}

export const DONE: StepOutcome = { kind: 'done' };
const waitsFor = (reason: string): StepOutcome => (reason === '' ? DONE : { kind: 'waits', why: reason });

/** Rejects as its ports do. */
export async function upgradeSteps(upgrade: Upgrade, ports: StepPorts): Promise<StepOutcome> {
  const { step, way, version } = upgrade;
  if (step === 'wait' || way === null) return chooseWay(upgrade, ports);
  switch (step) {
    case 'drain': {
      const drained = await ports.drain(way.drain, upgrade);
      if (drained.kind !== 'done') return drained;
      const ready = await chooseWay(upgrade, ports); // The drain has taken its time.
      return ready.kind === 'done' && ready.way
        ? { kind: 'done', way: { ...ready.way, drain: way.drain } }
        : ready;
    }
    case 'install':
      return way.byHand ? installedByHand(version, way, ports) : install(upgrade, way, ports);
    case 'check':
      if (ports.version !== version) return otherVersion(ports.version, version);
      return waitsFor(await ports.unwell());
    case 'accept':
      return waitsFor((await ports.unwell()) || (await ports.refusesMail()));
  }
}

async function chooseWay({ version, withoutDrain }: Upgrade, ports: StepPorts): Promise<StepOutcome> {
  const survey = await ports.survey();
  const own = survey.members.find(({ node }) => node === ports.node);
  if (!own?.facts) return { kind: 'fault', why: 'it is no member of the cluster any more' };
  const obstacles = obstaclesIn(survey);
  if (obstacles.length > 0) return waitsFor(obstacles.join('; '));
  const lack = lacksVersion(own, version);
  if (lack !== '') return { kind: 'fault', why: lack };
  const drain = ports.version === version ? 'none' : drainModeOf(own, survey, withoutDrain);
  return { kind: 'done', way: { drain, byHand: own.facts.offers === null, from: ports.version } };
}

const otherVersion = (runs: string, wanted: string): StepOutcome => ({
  kind: 'fault',
  why: `it runs version ${runs}, not ${wanted}`,
});

/** The operator may come hours later, and is told to install only while no other member is away. */
async function installedByHand(
  wanted: string,
  { from }: UpgradeMode,
  ports: StepPorts,
): Promise<StepOutcome> {
  if (ports.version === wanted) return DONE;
  if (ports.version !== from) return otherVersion(ports.version, wanted);
  const survey = await ports.survey();
  const others = survey.members.filter(({ node }) => node !== ports.node);
  const obstacles = obstaclesIn({ ...survey, members: others });
  if (obstacles.length > 0) return waitsFor(`do not install yet: ${obstacles.join('; ')}`);
  return { kind: 'goes-on', why: '' };
}

async function install(
  { version, at }: Upgrade,
  { from }: UpgradeMode,
  ports: StepPorts,
): Promise<StepOutcome> {
  if (from === version) return DONE;
  const last = await ports.installer.last();
  // Both times are of this machine's clock.
  if (last?.version === version && last.begunAtMs >= at) {
    if (last.end === 'running') return { kind: 'goes-on', why: '' };
    if (last.end === 'failed') return { kind: 'fault', why: `apt has failed: ${last.problem}` };
    return waitsFor(
      ports.version === version ? '' : `the package is installed, and version ${ports.version} still runs`,
    );
  }
  if (ports.version === version) return DONE;
  const obstacles = obstaclesIn(await ports.survey()); // This process may have been away since they were looked for.
  if (obstacles.length > 0) return waitsFor(obstacles.join('; '));
  await ports.installer.install(version);
  return { kind: 'goes-on', why: '' };
}
