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
const day = 86_400_000;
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
const strong = { type: 'ChooseProfile', address, profile: 'strong', capabilities: [gcm], at: day } as const;
const chosen: PartnerEvent = { ...strong, type: 'PartnerProfileChosen' };

describe('the message format for a partner', () => {
  const opaque = { ...chosen, form: { signForm: 'opaque' } } as const;
  it('is recorded with the profile, and stays when only the profile changes', () => {
    given(chosen)
      .when({ ...strong, form: { signForm: 'opaque' } })
      .records(opaque);
    given(opaque).when(strong).records();
    given(opaque)
      .when({ ...strong, profile: 'compatible', capabilities: [cbc] })
      .records({ ...opaque, profile: 'compatible', capabilities: [cbc] });
  });
  it('is left to the rules again when an operator resets it', () => {
    given(opaque)
      .when({ ...strong, form: {} })
      .records(chosen);
  });
});

describe('a partner who supports post-quantum encryption', () => {
  it('still gets what was announced', () => {
    const profile = { ...chosen, profile: 'post-quantum', capabilities: [pss] } as const;
    const partner = [learntEvent([gcm], day), profile].reduce(
      partnerDecider.evolve,
      partnerDecider.initialState,
    );
    assert.deepEqual(getEffectiveCapabilities(partner), [pss, gcm]);
  });
});

describe("a partner's announcement", () => {
  it('is recorded the first time', () => {
    given()
      .when(learnCommand([gcm, cbc], day))
      .records(learntEvent([gcm, cbc], day));
  });
  it('is not recorded a second time', () => {
    given(learntEvent([gcm, cbc], day))
      .when(learnCommand([gcm, cbc], 2 * day))
      .recordsNothing();
  });
  it('is replaced by a later list', () => {
    given(learntEvent([cbc], day))
      .when(learnCommand([gcm, cbc], 9 * day))
      .records(learntEvent([gcm, cbc], 9 * day));
  });
  it('shrinks immediately to the intersection of both lists', () => {
    given(learntEvent([gcm, cbc], day))
      .when(learnCommand([cbc], 2 * day))
      .records(learntEvent([cbc], 2 * day));
  });
  it('does not flap when two clients sign in turn', () => {
    given(learntEvent([gcm, cbc], day), learntEvent([cbc], 2 * day))
      .when(learnCommand([gcm, cbc], 3 * day))
      .recordsNothing();
  });
  it('is not rolled back by a replayed old message', () => {
    given(learntEvent([gcm], 9 * day))
      .when(learnCommand([cbc], 20 * day, 8 * day))
      .recordsNothing();
  });
  it('cannot be dated in the future, where nothing could replace it', () => {
    given()
      .when(learnCommand([gcm], day, 900 * day))
      .records(learntEvent([gcm], day, day));
  });
});

describe("an operator's profile", () => {
  it('is recorded once', () => {
    given().when(strong).records(chosen);
    given(chosen).when(strong).recordsNothing();
    given()
      .when({ ...strong, profile: 'automatic', capabilities: [] })
      .recordsNothing();
  });
  it('overrides the announcement until it is removed', () => {
    assert.deepEqual(getEffectiveCapabilities(given(learntEvent([cbc], day), chosen).state()), [gcm]);
    const back: PartnerEvent = { ...chosen, profile: 'automatic', capabilities: [] };
    assert.deepEqual(getEffectiveCapabilities(given(learntEvent([cbc], day), chosen, back).state()), [cbc]);
  });
  it('is refused if it has too many capabilities', () => {
    given()
      .when({ ...strong, capabilities: new Array<Capability>(65).fill(pss) })
      .refuses('malformed');
  });
  it('is absent for an unknown address, which has no capabilities', () =>
    assert.equal(getEffectiveCapabilities(given().state()), null));
});
