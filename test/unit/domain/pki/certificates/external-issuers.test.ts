/** External CAs that issue certificates for users, and the life cycle of a request to one. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Decider } from '#domain/kernel/decider.ts';
import {
  type ExternalIssuerCommand,
  type ExternalIssuers,
  externalIssuersDecider,
  findIssuerForAddress,
} from '#domain/pki/certificates/external-issuers.ts';
import {
  type ExternalRequest,
  type ExternalRequestCommand,
  externalRequestDecider,
} from '#domain/pki/certificates/external-request.ts';

const url = 'https://ca.example/.well-known/est';
type SetIssuer = Extract<ExternalIssuerCommand, { type: 'SetExternalIssuer' }>;
const set = (fields: Partial<SetIssuer> = {}): SetIssuer => ({
  type: 'SetExternalIssuer',
  domain: '*',
  protocol: 'est',
  url,
  user: null,
  trust: null,
  at: 1,
  ...fields,
});

/** Returns the state and the number of events. */
function stateAfter<C, E extends { readonly type: string }, S>(
  decider: Decider<C, E, S, string>,
  ...commands: readonly C[]
): [S, number] {
  let state = decider.initialState;
  let count = 0;
  for (const command of commands) {
    const decision = decider.decide(command, state);
    assert.ok(decision.kind === 'accepted', JSON.stringify(decision));
    count += decision.events.length;
    for (const event of decision.events) state = decider.evolve(state, event);
  }
  return [state, count];
}
const issuers = (...commands: readonly ExternalIssuerCommand[]): [ExternalIssuers, number] =>
  stateAfter(externalIssuersDecider, ...commands);

describe('an external issuer', () => {
  it('is for one mail domain, or for all others', () => {
    const [both] = issuers(set(), set({ domain: 'example.org', url: `${url}/own` }));
    assert.equal(findIssuerForAddress(both, 'a@Example.org')?.url, `${url}/own`);
    assert.equal(findIssuerForAddress(both, 'a@sub.example.org')?.url, url);
    const [first] = issuers(set({ domain: 'example.org' }));
    assert.equal(findIssuerForAddress(first, 'a@example.com'), null);
  });

  it('is recorded once when it is set twice, and can be removed', () => {
    assert.equal(issuers(set(), set())[1], 1);
    assert.deepEqual(issuers(set(), { type: 'RemoveExternalIssuer', domain: '*', at: 2 })[0], []);
  });

  it('needs schema 2 only if older gateways cannot use it', () => {
    const getSchema = (fields: Partial<SetIssuer>) => {
      const decision = externalIssuersDecider.decide(set(fields), []);
      return decision.kind === 'accepted'
        ? externalIssuersDecider.minSchemaVersion?.(decision.events[0]!)
        : null;
    };
    assert.equal(getSchema({ product: undefined, group: undefined }), 1);
    assert.equal(getSchema({ protocol: 'swisssign', product: 'pma-1' }), 2);
    assert.equal(getSchema({ protocol: 'scep', url: 'http://ca.example/scep', fingerprint: 'ab' }), 2);
    assert.equal(getSchema({ protocol: 'swisssign' }), null);
  });

  it('is rejected if its password would be sent unencrypted, or is missing', () => {
    for (const wrong of ['http://ca.example/est', 'https://a:b@ca.example/est', 'https://ca.example/?a']) {
      const decision = externalIssuersDecider.decide(set({ url: wrong }), []);
      assert.deepEqual(decision, { kind: 'refused', refusal: 'malformed' });
    }
    const remove = { type: 'RemoveExternalIssuer', domain: '*', at: 2 } as const;
    assert.deepEqual(externalIssuersDecider.decide(remove, []), { kind: 'refused', refusal: 'unknown' });
  });
});

describe('a request to an external issuer', () => {
  const begin = { type: 'RequestExternally', keyId: 'k', request: 'cGtjczEw', issuer: url, at: 1 } as const;
  const complete = { type: 'CompleteExternalRequest', certificate: 'ab', notAfter: 9, at: 3 } as const;
  const state = (...commands: readonly ExternalRequestCommand[]): ExternalRequest =>
    stateAfter(externalRequestDecider, ...commands)[0];

  it('stays pending with the same bytes until there is a response', () => {
    const defer = {
      type: 'DeferExternalRequest',
      askAt: 7,
      why: '',
      resume: 'x',
      expectedResume: '',
      at: 2,
    } as const;
    const { request, keyId, issuer } = begin;
    const waiting = {
      status: 'waiting',
      request,
      keyId,
      issuer,
      renews: null,
      since: 1,
      askAt: 7,
      why: '',
      resume: 'x',
    };
    assert.deepEqual(state(begin, defer), waiting);
    assert.deepEqual(state(begin, defer, complete), {
      status: 'answered',
      certificate: 'ab',
      notAfter: 9,
      issuer: url,
    });
  });

  it('remembers the certificate that it renews, even after a rejection', () => {
    const refuse = { type: 'RefuseExternalRequest', why: 'no', at: 4 } as const;
    const next = state(begin, complete, begin, refuse, begin);
    assert.equal(next.status === 'waiting' && next.renews, 'ab');
    const elsewhere = state(begin, complete, { ...begin, issuer: 'https://other.example/est' });
    assert.equal(elsewhere.status === 'waiting' && elsewhere.renews, null);
  });

  it("is completed once: a second gateway's response is rejected", () => {
    const decision = externalRequestDecider.decide(complete, state(begin, complete));
    assert.deepEqual(decision, { kind: 'refused', refusal: 'none-is-waiting' });
  });
});
