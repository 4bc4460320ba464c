/** The specification of a cluster-wide upgrade. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { shouldStayDrained, type UpgradeStep, upgradeDecider } from '#domain/cluster/upgrade.ts';
import { specification } from '../specification.ts';

const { given } = specification(upgradeDecider);
const at = 1;
const a = { node: 'a-1', name: 'a' };
const b = { node: 'b-1', name: 'b' };
const request = { version: '2.0', gateways: [a, b], patienceMs: 60_000, withoutDrain: false, at };
const method = { drain: 'hand-over', byHand: false, from: '1.0' } as const;
const begin = { type: 'BeginUpgrade', ...request } as const;
const begun = { type: 'UpgradeBegun', ...request } as const;
const advance = (revision: number) => ({ type: 'AdvanceUpgrade', revision, way: method, at }) as const;
const stepBegunEvent = (step: UpgradeStep, name = 'a') =>
  ({ type: 'UpgradeStepBegun', name, step, way: method, at }) as const;
const upgradedEvent = (name: string) => ({ type: 'GatewayUpgraded', name, version: '2.0', at }) as const;
const stoppedEvent = (step: UpgradeStep) =>
  ({ type: 'UpgradeStopped', name: 'a', step, cause: 'the check failed', at }) as const;
const resume = (...members: string[]) =>
  ({ type: 'ResumeUpgrade', members, withoutDrain: false, at }) as const;
const resumed = { type: 'UpgradeResumed', gateways: [a, b], withoutDrain: false, at } as const;
const cancelled = { type: 'UpgradeEnded', end: 'called-off', at } as const;

describe('an upgrade', () => {
  it('is recorded once', () => {
    given().when(begin).records(begun);
    given(begun).when(begin).recordsNothing();
  });
  it('is rejected while another is in progress or stopped, and if no gateway needs it', () => {
    given(begun)
      .when({ ...begin, version: '3.0' })
      .refuses('another-upgrade');
    given(begun, stoppedEvent('wait')).when(begin).refuses('another-upgrade');
    given()
      .when({ ...begin, gateways: [] })
      .refuses('nothing-to-upgrade');
  });
  it('proceeds step by step and gateway by gateway, and completes with the last', () => {
    given(begun).when(advance(1)).records(stepBegunEvent('drain'));
    given(begun, stepBegunEvent('accept')).when(advance(2)).records(upgradedEvent('a'));
    given(begun, upgradedEvent('a')).when(advance(2)).records(stepBegunEvent('drain', 'b'));
    given(begun, upgradedEvent('a'), stepBegunEvent('accept', 'b'))
      .when(advance(3))
      .records(upgradedEvent('b'), { type: 'UpgradeEnded', end: 'complete', at });
  });
  it('ignores reports about a past step, including those of an earlier upgrade', () => {
    given(begun, stepBegunEvent('drain')).when(advance(1)).recordsNothing();
    given(begun, stepBegunEvent('drain'))
      .when({ type: 'StopUpgrade', revision: 1, cause: 'the check failed', at })
      .recordsNothing();
    given(begun, cancelled, begun).when(advance(1)).recordsNothing();
  });
  it('stops with the gateway, step and cause, and then does not proceed', () => {
    given(begun, stepBegunEvent('check'))
      .when({ type: 'StopUpgrade', revision: 2, cause: 'the check failed', at })
      .records(stoppedEvent('check'));
    given(begun, stoppedEvent('wait')).when(advance(2)).recordsNothing();
  });
  it('resumes before the installation step, so that the other gateways are checked again', () =>
    given(begun, stepBegunEvent('install'), stoppedEvent('install'))
      .when(resume('a-1', 'b-1'))
      .records({ ...resumed, step: 'drain' }));
  it('continues without a gateway that was removed', () =>
    given(begun, stepBegunEvent('check'), stoppedEvent('check'))
      .when(resume('b-1'))
      .records({ ...resumed, gateways: [b], step: 'wait' }));
  it('cannot be resumed after it is cancelled', () =>
    given(begun, cancelled).when(resume('a-1')).refuses('no-upgrade'));
  it('keeps a faulty gateway drained until it is cancelled', () => {
    assert.equal(
      shouldStayDrained(given(begun, stepBegunEvent('check'), stoppedEvent('check')).state(), 'a-1'),
      true,
    );
    assert.equal(shouldStayDrained(given(begun, stepBegunEvent('check'), cancelled).state(), 'a-1'), false);
  });
});
