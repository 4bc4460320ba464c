/** The rolling upgrade job, with the real decider and simulated gateways. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { GatewayRole } from '#domain/cluster/gateway-role.ts';
import { type Upgrade, type UpgradeCommand, upgradeDecider } from '#domain/cluster/upgrade.ts';
import {
  type ClusterSurvey,
  checkVersionAvailable,
  describeObstacle,
  type GatewayFacts,
  getUpgradeOrder,
  listCommonVersions,
  listOutdatedGateways,
} from '#node/host/upgrade/gateway-facts.ts';
import type { Installation } from '#node/host/upgrade/installer.ts';
import { UpgradeJob, type UpgradeJobPorts } from '#node/host/upgrade/upgrade-job.ts';
import { DONE } from '#node/host/upgrade/upgrade-steps.ts';

const POLL_MS = 2000;
const HEALTHY: GatewayFacts = {
  version: '1.0',
  unwell: '',
  acceptsMail: true,
  isDrained: false,
  makesCopies: true,
  offers: ['2.0'],
  isInstalling: false,
};

class FakeGateway {
  readonly name: string;
  readonly role: GatewayRole;
  facts = { ...HEALTHY };
  isUp = true;
  job = new UpgradeJob();
  last: Installation | null = null;
  /** The effect of the installation on this gateway. */
  onInstall: () => Partial<Installation> = () => this.restartWith('2.0');

  constructor(name: string, role: GatewayRole = 'voter') {
    this.name = name;
    this.role = role;
  }

  restartWith(version: string): Partial<Installation> {
    this.facts.version = version;
    this.job = new UpgradeJob();
    return {};
  }
}

const buildSurvey = (fleet: readonly FakeGateway[]): ClusterSurvey => ({
  members: fleet.map(({ name, role, isUp, facts }) => ({
    node: name,
    name,
    role,
    alive: isUp,
    facts: isUp && role !== 'witness' ? facts : null,
  })),
  pendingOperation: '',
  hasDrainedMember: fleet.some(({ facts }) => facts.isDrained),
});

function startUpgrade(t: TestContext, ...fleet: FakeGateway[]) {
  t.mock.timers.enable({ apis: ['Date'] });
  let upgrade: Upgrade | null = null;
  const actions: string[] = [];
  async function record(command: UpgradeCommand): Promise<void> {
    const decision = upgradeDecider.decide(command, upgrade);
    assert.ok(decision.kind === 'accepted');
    upgrade = decision.events.reduce(upgradeDecider.evolve, upgrade);
  }
  const createPorts = (gateway: FakeGateway): UpgradeJobPorts => ({
    node: gateway.name,
    name: gateway.name,
    version: gateway.facts.version,
    record,
    nowMs: Date.now,
    installer: {
      isAvailable: () => true,
      listVersions: async () => [],
      getLastInstallation: async () => gateway.last,
      async install(version) {
        actions.push(`${gateway.name} installs`);
        gateway.last = {
          version,
          startedAtMs: Date.now(),
          status: 'done',
          problem: '',
          ...gateway.onInstall(),
        };
      },
    },
    surveyCluster: async () => buildSurvey(fleet),
    async drain(method) {
      actions.push(`${gateway.name} ${method}`);
      return DONE;
    },
    healthProblem: async () => gateway.facts.unwell,
    mailRefusalReason: async () =>
      gateway.facts.acceptsMail || gateway.facts.isDrained ? '' : 'it accepts no mail',
    isResponding: async (node) => fleet.some(({ name, isUp }) => name === node && isUp),
  });
  const gateways = getUpgradeOrder(buildSurvey(fleet), '2.0').map(({ node, name }) => ({ node, name }));
  void record({
    type: 'BeginUpgrade',
    version: '2.0',
    gateways,
    patienceMs: 60_000,
    withoutDrain: false,
    at: 0,
  });
  return {
    actions,
    resume: () =>
      record({
        type: 'ResumeUpgrade',
        members: fleet.map(({ name }) => name),
        withoutDrain: false,
        at: Date.now(),
      }),
    /** The state after each gateway has polled this many times. */
    async stateAfter(polls = 100): Promise<string> {
      for (let poll = 0; poll < polls; poll++) {
        t.mock.timers.tick(POLL_MS);
        for (const gateway of fleet)
          if (gateway.isUp && gateway.role !== 'witness')
            await gateway.job.poll(upgrade, createPorts(gateway));
      }
      const { state, done, step, cause } = upgrade!;
      return state === 'complete' ? state : `${state} ${gateways[done]?.name} ${step} ${cause}`.trim();
    },
  };
}

const createPair = (): [FakeGateway, FakeGateway] => [new FakeGateway('a'), new FakeGateway('b')];

describe('rolling upgrades', () => {
  it('handle one gateway at a time, non-voters first, and skip witnesses and gateways that already have the version', async (t) => {
    const upToDate = new FakeGateway('up-to-date');
    upToDate.restartWith('2.0');
    const others = [
      new FakeGateway('w', 'witness'),
      new FakeGateway('s', 'standby'),
      new FakeGateway('f', 'gateway'),
    ];
    const { actions, stateAfter } = startUpgrade(t, new FakeGateway('v'), upToDate, ...others);
    assert.equal(await stateAfter(), 'complete');
    assert.deepEqual(
      actions,
      ['f', 's', 'v'].flatMap((name) => [`${name} hand-over`, `${name} installs`]),
    );
  });

  it('install nothing while a member is down, even one that went down during the drain', async (t) => {
    const witness = new FakeGateway('w', 'witness');
    const { actions, stateAfter, resume } = startUpgrade(t, ...createPair(), witness);
    assert.equal(await stateAfter(1), 'running a drain');
    witness.isUp = false;
    assert.equal(await stateAfter(), 'stopped a drain the witness w is not responding, after 1 min');
    assert.ok(!actions.includes('a installs'));
    witness.isUp = true;
    await resume();
    assert.equal(await stateAfter(), 'complete');
  });

  it("stop with apt's error message, and retry on request", async (t) => {
    const [a, b] = createPair();
    a.onInstall = () => ({ status: 'failed', problem: 'no space left' });
    const { actions, stateAfter, resume } = startUpgrade(t, a, b);
    assert.equal(await stateAfter(), 'stopped a install apt has failed: no space left');
    assert.deepEqual(actions, ['a hand-over', 'a installs']);
    a.onInstall = () => a.restartWith('2.0');
    await resume();
    assert.equal(await stateAfter(), 'complete');
  });

  it('are stopped by the others when a gateway does not come back', async (t) => {
    const [a, b] = createPair();
    a.onInstall = () => {
      a.isUp = false;
      return {};
    };
    assert.equal(
      await startUpgrade(t, a, b).stateAfter(),
      'stopped a install it is not responding to b, after 1 min',
    );
  });

  it('stop if a process of the new version keeps crashing', async (t) => {
    const [a, b] = createPair();
    const { stateAfter } = startUpgrade(t, a, b);
    assert.equal(await stateAfter(4), 'running a check');
    for (let poll = 0; poll < 40; poll++) {
      a.facts.unwell = poll % 2 === 0 ? 'process send: does not answer' : '';
      await stateAfter(1);
    }
    assert.match(await stateAfter(0), /^stopped a check process send/);
  });

  it('stop if the new version accepts no mail', async (t) => {
    const [a, b] = createPair();
    a.facts.acceptsMail = false;
    assert.match(await startUpgrade(t, a, b).stateAfter(), /^stopped a accept it accepts no mail/);
  });

  it('wait indefinitely for a manual installation, and accept no other version', async (t) => {
    const [a, b] = createPair();
    a.facts.offers = null;
    const { stateAfter, resume } = startUpgrade(t, a, b);
    assert.equal(await stateAfter(), 'running a install');
    a.restartWith('1.5');
    assert.equal(await stateAfter(), 'stopped a install it runs version 1.5, not 2.0');
    await resume();
    assert.equal(await stateAfter(), 'running a install');
    a.restartWith('2.0');
    assert.equal(await stateAfter(), 'complete');
  });

  it('request a manual installation only while the other members are up', async (t) => {
    const [a, b] = createPair();
    a.facts.offers = null;
    const { stateAfter } = startUpgrade(t, a, b, new FakeGateway('c'));
    assert.equal(await stateAfter(), 'running a install');
    assert.equal(a.job.waitsFor, '');
    b.isUp = false;
    assert.equal(await stateAfter(1), 'running a install');
    assert.equal(a.job.waitsFor, 'do not install yet: b is not responding');
    assert.match(await stateAfter(), /^stopped a install do not install yet: b is not responding/);
  });

  it('leave a drained gateway as it is, pause the others, and do not drain the last that accepts mail', async (t) => {
    const [a, b] = createPair();
    const c = new FakeGateway('c');
    Object.assign(a.facts, { isDrained: true, acceptsMail: false });
    b.onInstall = () => {
      Object.assign(b.facts, { isDrained: true, acceptsMail: false });
      return b.restartWith('2.0');
    };
    const { actions, stateAfter } = startUpgrade(t, a, b, c);
    assert.equal(await stateAfter(), 'complete');
    assert.deepEqual(
      actions.filter((action) => !action.endsWith('installs')),
      ['a none', 'b pause', 'c none'],
    );
  });

  it('do not allow a manual downgrade', () => {
    const [member] = buildSurvey([new FakeGateway('a')]).members;
    const facts = { ...HEALTHY, version: '1.10.0+5.gabc', offers: null };
    assert.match(describeObstacle(checkVersionAvailable({ ...member!, facts }, '1.9.0')), /which is newer/);
    assert.equal(checkVersionAvailable({ ...member!, facts }, '1.10.0+6.gdef'), '');
    assert.equal(checkVersionAvailable({ ...member!, facts }, '1.10.0+10.gdef'), '');
    assert.match(
      describeObstacle(checkVersionAvailable({ ...member!, facts }, '1.10.0+4.gdef')),
      /which is newer/,
    );
  });

  it('list a gateway with an older version as outdated, but none that is ahead or unresponsive', () => {
    const versions = { a: '1.10.0', b: '1.9.0', c: '1.11.0', d: '' };
    const gateways = Object.entries(versions).map(([name, version]) => ({ name, version }));
    assert.deepEqual(listOutdatedGateways(gateways, '1.10.0'), ['b']);
  });

  it('place a prerelease between earlier releases and its own, in both notations', () => {
    const ascending = [
      '0.1.0+1427.gfaa2ebf6',
      '0.1.0+2331.g8021e532',
      '1.0.0~dev+999.gf',
      '1.0.0~dev+2400.ga',
      '1.0.0-rc.2',
      '1.0.0~rc.10+2500.ga',
      '1.0.0',
      '1.0.1-dev',
    ];
    const gateways = ascending.map((version) => ({ name: version, version }));
    for (const [index, version] of ascending.entries())
      assert.deepEqual(listOutdatedGateways(gateways, version), ascending.slice(0, index));
    assert.deepEqual(listOutdatedGateways(gateways, '1.0.0-dev'), ascending.slice(0, 2));
  });

  it('are offered with the newest version last, even if a gateway is ahead', () => {
    const [a, b] = createPair();
    Object.assign(a.facts, { version: '2.0', offers: ['3.0', '4.0'] });
    b.facts.offers = ['1.5', '2.0', '3.0'];
    assert.deepEqual(listCommonVersions(buildSurvey([a, b])), ['2.0', '3.0']);
  });
});
