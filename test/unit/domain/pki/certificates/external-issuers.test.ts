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
const setIssuer = (fields: Partial<SetIssuer> = {}): SetIssuer => ({
  type: 'SetExternalIssuer',
  domain: '*',
  protocol: 'est',
  url,
  user: null,
  trust: null,
  at: 1,
  ...fields,
});

function runCommands<C, E extends { readonly type: string }, S>(
  decider: Decider<C, E, S, string>,
  ...commands: readonly C[]
): { state: S; eventCount: number } {
  let state = decider.initialState;
  let eventCount = 0;
  for (const command of commands) {
    const decision = decider.decide(command, state);
    assert.ok(decision.kind === 'accepted', JSON.stringify(decision));
    eventCount += decision.events.length;
    for (const event of decision.events) state = decider.evolve(state, event);
  }
  return { state, eventCount };
}
const issuersAfter = (
  ...commands: readonly ExternalIssuerCommand[]
): { state: ExternalIssuers; eventCount: number } => runCommands(externalIssuersDecider, ...commands);

describe('an external issuer', () => {
  it('is for one mail domain, or for all others', () => {
    const { state: withDefault } = issuersAfter(
      setIssuer(),
      setIssuer({ domain: 'example.org', url: `${url}/own` }),
    );
    assert.equal(findIssuerForAddress(withDefault, 'a@Example.org')?.url, `${url}/own`);
    assert.equal(findIssuerForAddress(withDefault, 'a@sub.example.org')?.url, url);
    const { state: withoutDefault } = issuersAfter(setIssuer({ domain: 'example.org' }));
    assert.equal(findIssuerForAddress(withoutDefault, 'a@example.com'), null);
  });

  it('is recorded once when it is set twice, and can be removed', () => {
    assert.equal(issuersAfter(setIssuer(), setIssuer()).eventCount, 1);
    assert.deepEqual(
      issuersAfter(setIssuer(), { type: 'RemoveExternalIssuer', domain: '*', at: 2 }).state,
      [],
    );
  });

  it('needs schema 2 only if older gateways cannot use it', () => {
    const getSchema = (fields: Partial<SetIssuer>) => {
      const decision = externalIssuersDecider.decide(setIssuer(fields), []);
      return decision.kind === 'accepted'
        ? externalIssuersDecider.minSchemaVersion?.(decision.events[0]!)
        : null;
    };
    assert.equal(getSchema({ product: undefined, group: undefined }), 1);
    assert.equal(getSchema({ protocol: 'swisssign', product: 'pma-1' }), 2);
    assert.equal(getSchema({ protocol: 'scep', url: 'http://ca.example/scep', fingerprint: 'ab' }), 2);
    assert.equal(getSchema({ protocol: 'swisssign' }), null);
  });

  it('is rejected if its URL is unencrypted or has credentials or a query', () => {
    for (const invalidUrl of [
      'http://ca.example/est',
      'https://a:b@ca.example/est',
      'https://ca.example/?a',
    ]) {
      const decision = externalIssuersDecider.decide(setIssuer({ url: invalidUrl }), []);
      assert.deepEqual(decision, { kind: 'refused', refusal: 'malformed' });
    }
  });

  it('cannot be removed if it is unknown', () => {
    const remove = { type: 'RemoveExternalIssuer', domain: '*', at: 2 } as const;
    assert.deepEqual(externalIssuersDecider.decide(remove, []), { kind: 'refused', refusal: 'unknown' });
  });
});

describe('a request to an external issuer', () => {
  const begin = { type: 'RequestExternally', keyId: 'k', request: 'cGtjczEw', issuer: url, at: 1 } as const;
  const complete = { type: 'CompleteExternalRequest', certificate: 'ab', notAfter: 9, at: 3 } as const;
  const requestAfter = (...commands: readonly ExternalRequestCommand[]): ExternalRequest =>
    runCommands(externalRequestDecider, ...commands).state;

  it('keeps its key and CSR while it is deferred, and records the certificate when it is completed', () => {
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
    assert.deepEqual(requestAfter(begin, defer), waiting);
    assert.deepEqual(requestAfter(begin, defer, complete), {
      status: 'answered',
      certificate: 'ab',
      notAfter: 9,
      issuer: url,
    });
  });

  it('remembers the certificate that it renews after a rejection, but not with another issuer', () => {
    const refuse = { type: 'RefuseExternalRequest', why: 'no', at: 4 } as const;
    const next = requestAfter(begin, complete, begin, refuse, begin);
    assert.ok(next.status === 'waiting');
    assert.equal(next.renews, 'ab');
    const elsewhere = requestAfter(begin, complete, { ...begin, issuer: 'https://other.example/est' });
    assert.ok(elsewhere.status === 'waiting');
    assert.equal(elsewhere.renews, null);
  });

  it("is completed once: a second gateway's response is rejected", () => {
    const decision = externalRequestDecider.decide(complete, requestAfter(begin, complete));
    assert.deepEqual(decision, { kind: 'refused', refusal: 'none-is-waiting' });
  });
});
