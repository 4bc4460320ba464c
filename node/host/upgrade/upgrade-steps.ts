/**
 * This gateway's steps in an upgrade (domain/cluster/upgrade.ts). Each poll does whatever is due and returns the step's
 * state. All state is in the log or the installer, so the new version continues where the old one stopped.
 */
import type { DrainMode, Upgrade, UpgradeMode } from '#domain/cluster/upgrade.ts';
import { describeObstacle, drainModeOf, lacksVersion, obstaclesIn, type Survey } from './gateway-facts.ts';
import type { Installer } from './installer.ts';

export type StepOutcome =
  /** `way` says how this gateway is drained and installed. */
  | { readonly kind: 'done'; readonly way?: UpgradeMode }
  /** Becomes a failure if it persists. */
  | { readonly kind: 'waits'; readonly why: string }
  /** Another party is working on the step, and will finish it or time out. */
  | { readonly kind: 'goes-on'; readonly why: string }
  | { readonly kind: 'fault'; readonly why: string };

export interface StepPorts {
  /** This gateway's id. */
  readonly node: string;
  readonly version: string;
  readonly installer: Installer;
  /** The current state of all members. */
  survey(): Promise<Survey>;
  /** Starts the drain if necessary. Returns `done` once no message is in progress here. */
  drain(way: DrainMode, upgrade: Upgrade): Promise<StepOutcome>;
  /** What is wrong with this gateway, or empty. */
  unwell(): Promise<string>;
  /** Why it accepts no mail. Empty if it does, or if an operator has stopped it. */
  refusesMail(): Promise<string>;
}

export const DONE: StepOutcome = { kind: 'done' };
const waitsFor = (reason: string): StepOutcome => (reason === '' ? DONE : { kind: 'waits', why: reason });

export async function upgradeSteps(upgrade: Upgrade, ports: StepPorts): Promise<StepOutcome> {
  const { step, way, version } = upgrade;
  if (step === 'wait' || way === null) return chooseMode(upgrade, ports);
  switch (step) {
    case 'drain': {
      const drained = await ports.drain(way.drain, upgrade);
      if (drained.kind !== 'done') return drained;
      const ready = await chooseMode(upgrade, ports); // Check again, because the drain takes time.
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

async function chooseMode({ version, withoutDrain }: Upgrade, ports: StepPorts): Promise<StepOutcome> {
  const survey = await ports.survey();
  const thisMember = survey.members.find(({ node }) => node === ports.node);
  if (!thisMember?.facts) return { kind: 'fault', why: 'it is no longer a member of the cluster' };
  const obstacles = obstaclesIn(survey);
  if (obstacles.length > 0) return waitsFor(obstacles.map(describeObstacle).join('; '));
  const versionProblem = lacksVersion(thisMember, version);
  if (versionProblem !== '') return { kind: 'fault', why: describeObstacle(versionProblem) };
  const drain = ports.version === version ? 'none' : drainModeOf(thisMember, survey, withoutDrain);
  return { kind: 'done', way: { drain, byHand: thisMember.facts.offers === null, from: ports.version } };
}

const otherVersion = (runningVersion: string, targetVersion: string): StepOutcome => ({
  kind: 'fault',
  why: `it runs version ${runningVersion}, not ${targetVersion}`,
});

/** The operator may arrive hours later, and is asked to install only while all other members are up. */
async function installedByHand(
  targetVersion: string,
  { from }: UpgradeMode,
  ports: StepPorts,
): Promise<StepOutcome> {
  if (ports.version === targetVersion) return DONE;
  if (ports.version !== from) return otherVersion(ports.version, targetVersion);
  const survey = await ports.survey();
  const others = survey.members.filter(({ node }) => node !== ports.node);
  const obstacles = obstaclesIn({ ...survey, members: others });
  if (obstacles.length > 0)
    return waitsFor(`do not install yet: ${obstacles.map(describeObstacle).join('; ')}`);
  return { kind: 'goes-on', why: '' };
}

async function install(
  { version, at }: Upgrade,
  { from }: UpgradeMode,
  ports: StepPorts,
): Promise<StepOutcome> {
  if (from === version) return DONE;
  const last = await ports.installer.last();
  // Both times come from this machine's clock.
  if (last?.version === version && last.begunAtMs >= at) {
    if (last.end === 'running') return { kind: 'goes-on', why: '' };
    if (last.end === 'failed') return { kind: 'fault', why: `apt has failed: ${last.problem}` };
    return waitsFor(
      ports.version === version ? '' : `the package is installed, and version ${ports.version} still runs`,
    );
  }
  if (ports.version === version) return DONE;
  const obstacles = obstaclesIn(await ports.survey()); // This process may have been down since the last check.
  if (obstacles.length > 0) return waitsFor(obstacles.map(describeObstacle).join('; '));
  await ports.installer.install(version);
  return { kind: 'goes-on', why: '' };
}
