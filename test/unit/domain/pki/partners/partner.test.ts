/** A partner's announced capabilities are recorded once and never from an old message. An operator's choice overrides them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type Capability,
  getEffectiveCapabilities,
  type PartnerEvent,
  partnerDecider,
} from '#domain/pki/partners/partner.ts';
import { specification } from '#test/unit/domain/specification.ts';

const { given } = specification(partnerDecider);
const DAY_MS = 86_400_000;
const address = 'Bob@partner.example';
const gcm: Capability = { oid: '2.16.840.1.101.3.4.1.46', parameters: null };
const cbc: Capability = { oid: '2.16.840.1.101.3.4.1.42', parameters: null };
const pss: Capability = { oid: '1.2.840.113549.1.1.10', parameters: null };

const learnCommand = (capabilities: readonly Capability[], at: number, signedAt = at) =>
  ({ type: 'LearnCapabilities', address, capabilities, certificate: 'aa', signedAt, at }) as const;
const learntEvent = (capabilities: readonly Capability[], at: number, signedAt = at): PartnerEvent => ({
  type: 'PartnerCapabilitiesLearnt',
  address,
  capabilities,
  certificate: 'aa',
  signedAt,
  at,
});
const chooseStrong = {
  type: 'ChooseProfile',
  address,
  profile: 'strong',
  capabilities: [gcm],
  at: DAY_MS,
} as const;
const chosen: PartnerEvent = { ...chooseStrong, type: 'PartnerProfileChosen' };

describe('the message format for a partner', () => {
  const opaque = { ...chosen, form: { signForm: 'opaque' } } as const;
  it('is recorded with the profile, and stays when only the profile changes', () => {
    given(chosen)
      .when({ ...chooseStrong, form: { signForm: 'opaque' } })
      .records(opaque);
    given(opaque).when(chooseStrong).recordsNothing();
    given(opaque)
      .when({ ...chooseStrong, profile: 'compatible', capabilities: [cbc] })
      .records({ ...opaque, profile: 'compatible', capabilities: [cbc] });
  });
  it('is removed when an operator resets it', () => {
    given(opaque)
      .when({ ...chooseStrong, form: {} })
      .records(chosen);
  });
});

describe('a partner who supports post-quantum encryption', () => {
  it('keeps the announced capabilities, after those of the post-quantum profile', () => {
    const profile = { ...chosen, profile: 'post-quantum', capabilities: [pss] } as const;
    const partner = [learntEvent([gcm], DAY_MS), profile].reduce(
      partnerDecider.evolve,
      partnerDecider.initialState,
    );
    assert.deepEqual(getEffectiveCapabilities(partner), [pss, gcm]);
  });
});

describe("a partner's announcement", () => {
  it('is recorded the first time', () => {
    given()
      .when(learnCommand([gcm, cbc], DAY_MS))
      .records(learntEvent([gcm, cbc], DAY_MS));
  });
  it('is not recorded a second time', () => {
    given(learntEvent([gcm, cbc], DAY_MS))
      .when(learnCommand([gcm, cbc], 2 * DAY_MS))
      .recordsNothing();
  });
  it('is replaced by a later list', () => {
    given(learntEvent([cbc], DAY_MS))
      .when(learnCommand([gcm, cbc], 9 * DAY_MS))
      .records(learntEvent([gcm, cbc], 9 * DAY_MS));
  });
  it('shrinks immediately to the intersection of both lists', () => {
    given(learntEvent([gcm, cbc], DAY_MS))
      .when(learnCommand([cbc], 2 * DAY_MS))
      .records(learntEvent([cbc], 2 * DAY_MS));
  });
  it('does not flap when two clients sign in turn', () => {
    given(learntEvent([gcm, cbc], DAY_MS), learntEvent([cbc], 2 * DAY_MS))
      .when(learnCommand([gcm, cbc], 3 * DAY_MS))
      .recordsNothing();
  });
  it('is not rolled back by a replayed old message', () => {
    given(learntEvent([gcm], 9 * DAY_MS))
      .when(learnCommand([cbc], 20 * DAY_MS, 8 * DAY_MS))
      .recordsNothing();
  });
  it('cannot be dated in the future, where nothing could replace it', () => {
    given()
      .when(learnCommand([gcm], DAY_MS, 900 * DAY_MS))
      .records(learntEvent([gcm], DAY_MS, DAY_MS));
  });
});

describe("an operator's profile", () => {
  it('is recorded once', () => {
    given().when(chooseStrong).records(chosen);
    given(chosen).when(chooseStrong).recordsNothing();
    given()
      .when({ ...chooseStrong, profile: 'automatic', capabilities: [] })
      .recordsNothing();
  });
  it('overrides the announcement until it is removed', () => {
    assert.deepEqual(getEffectiveCapabilities(given(learntEvent([cbc], DAY_MS), chosen).state()), [gcm]);
    const resetToAutomatic: PartnerEvent = { ...chosen, profile: 'automatic', capabilities: [] };
    assert.deepEqual(
      getEffectiveCapabilities(given(learntEvent([cbc], DAY_MS), chosen, resetToAutomatic).state()),
      [cbc],
    );
  });
  it('is refused if it has too many capabilities', () => {
    given()
      .when({ ...chooseStrong, capabilities: new Array<Capability>(65).fill(pss) })
      .refuses('malformed');
  });
  it('is absent for an unknown address, which has no capabilities', () =>
    assert.equal(getEffectiveCapabilities(given().state()), null));
});
