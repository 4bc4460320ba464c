/**
 * This gateway's steps in an upgrade (domain/cluster/upgrade.ts). Each poll does whatever is due and returns the step's
 * state. All state is in the log or the installer, so the new version continues where the old one stopped.
 */
import type { DrainMode, Upgrade, UpgradeMode } from '#domain/cluster/upgrade.ts';
import {
  type ClusterSurvey,
  checkVersionAvailable,
  chooseDrainMode,
  describeObstacle,
  findUpgradeObstacles,
} from './gateway-facts.ts';
import type { Installer } from './installer.ts';

export type StepOutcome =
  /** `mode` says how this gateway is drained and installed. */
  | { readonly kind: 'done'; readonly mode?: UpgradeMode }
  /** Becomes a failure if it persists. */
  | { readonly kind: 'waiting'; readonly reason: string }
  /** Another party is working on the step, and will finish it or time out. */
  | { readonly kind: 'in-progress'; readonly reason: string }
  | { readonly kind: 'failed'; readonly reason: string };

export interface StepPorts {
  /** This gateway's id. */
  readonly node: string;
  readonly version: string;
  readonly installer: Installer;
  /** The current state of all members. */
  surveyCluster(): Promise<ClusterSurvey>;
  /** Starts the drain if necessary. Returns `done` once no message is in progress here. */
  drain(mode: DrainMode, upgrade: Upgrade): Promise<StepOutcome>;
  /** What is wrong with this gateway, or empty. */
  healthProblem(): Promise<string>;
  /** Why it accepts no mail. Empty if it does, or if an operator has stopped it. */
  mailRefusalReason(): Promise<string>;
}

export const DONE: StepOutcome = { kind: 'done' };
const waitOrDone = (reason: string): StepOutcome => (reason === '' ? DONE : { kind: 'waiting', reason });

export async function runUpgradeStep(upgrade: Upgrade, ports: StepPorts): Promise<StepOutcome> {
  const { step, way: mode, version } = upgrade;
  if (step === 'wait' || mode === null) return chooseMode(upgrade, ports);
  switch (step) {
    case 'drain': {
      const drained = await ports.drain(mode.drain, upgrade);
      if (drained.kind !== 'done') return drained;
      const ready = await chooseMode(upgrade, ports); // Check again, because the drain takes time.
      return ready.kind === 'done' && ready.mode
        ? { kind: 'done', mode: { ...ready.mode, drain: mode.drain } }
        : ready;
    }
    case 'install':
      return mode.byHand ? awaitManualInstall(version, mode, ports) : install(upgrade, mode, ports);
    case 'check':
      if (ports.version !== version) return versionMismatch(ports.version, version);
      return waitOrDone(await ports.healthProblem());
    case 'accept':
      return waitOrDone((await ports.healthProblem()) || (await ports.mailRefusalReason()));
  }
}

async function chooseMode({ version, withoutDrain }: Upgrade, ports: StepPorts): Promise<StepOutcome> {
  const survey = await ports.surveyCluster();
  const thisMember = survey.members.find(({ node }) => node === ports.node);
  if (!thisMember?.facts) return { kind: 'failed', reason: 'it is no longer a member of the cluster' };
  const obstacles = findUpgradeObstacles(survey);
  if (obstacles.length > 0) return waitOrDone(obstacles.map(describeObstacle).join('; '));
  const versionProblem = checkVersionAvailable(thisMember, version);
  if (versionProblem !== '') return { kind: 'failed', reason: describeObstacle(versionProblem) };
  const drain = ports.version === version ? 'none' : chooseDrainMode(thisMember, survey, withoutDrain);
  return { kind: 'done', mode: { drain, byHand: thisMember.facts.offers === null, from: ports.version } };
}

const versionMismatch = (runningVersion: string, targetVersion: string): StepOutcome => ({
  kind: 'failed',
  reason: `it runs version ${runningVersion}, not ${targetVersion}`,
});

/** The operator may arrive hours later, and is asked to install only while all other members are up. */
async function awaitManualInstall(
  targetVersion: string,
  { from }: UpgradeMode,
  ports: StepPorts,
): Promise<StepOutcome> {
  if (ports.version === targetVersion) return DONE;
  if (ports.version !== from) return versionMismatch(ports.version, targetVersion);
  const survey = await ports.surveyCluster();
  const others = survey.members.filter(({ node }) => node !== ports.node);
  const obstacles = findUpgradeObstacles({ ...survey, members: others });
  if (obstacles.length > 0)
    return waitOrDone(`do not install yet: ${obstacles.map(describeObstacle).join('; ')}`);
  return { kind: 'in-progress', reason: '' };
}

async function install(
  { version, at }: Upgrade,
  { from }: UpgradeMode,
  ports: StepPorts,
): Promise<StepOutcome> {
  if (from === version) return DONE;
  const lastInstallation = await ports.installer.getLastInstallation();
  // Both times come from this machine's clock.
  if (lastInstallation?.version === version && lastInstallation.startedAtMs >= at) {
    if (lastInstallation.status === 'running') return { kind: 'in-progress', reason: '' };
    if (lastInstallation.status === 'failed')
      return { kind: 'failed', reason: `apt has failed: ${lastInstallation.problem}` };
    return waitOrDone(
      ports.version === version ? '' : `the package is installed, and version ${ports.version} still runs`,
    );
  }
  if (ports.version === version) return DONE;
  const obstacles = findUpgradeObstacles(await ports.surveyCluster()); // This process may have been down since the last check.
  if (obstacles.length > 0) return waitOrDone(obstacles.map(describeObstacle).join('; '));
  await ports.installer.install(version);
  return { kind: 'in-progress', reason: '' };
}
