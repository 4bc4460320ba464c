/** Connection rules: parsing, matching and their effects. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type ClientConnection, compileRules } from '#domain/mail/connection-rules/compiled-rules.ts';
import {
  type ConnectionPolicyCommand,
  connectionPolicyDecider,
} from '#domain/mail/connection-rules/connection-policy.ts';
import { readConnectionRules } from '#domain/mail/connection-rules/connection-rule.ts';
import { resolveDnsChecks } from '#domain/mail/connection-rules/receive-limits.ts';
import { createPeerMatcher } from '#node/platform/auth/peer-list.ts';

const connection: ClientConnection = {
  peer: '192.0.2.7',
  listener: 'outside',
  localAddress: '198.51.100.1',
  localPort: 25,
};

function parseRules(input: unknown) {
  const parsed = readConnectionRules(input);
  assert.ok('rules' in parsed, JSON.stringify(parsed));
  return parsed.rules;
}
const compile = (input: unknown) => compileRules(parseRules(input), createPeerMatcher);
const listProblems = (input: unknown): string[] => {
  const parsed = readConnectionRules(input);
  return 'problems' in parsed ? parsed.problems.map(({ path, message }) => `${path}: ${message}`) : [];
};

describe('connection rules', () => {
  it('are evaluated in order: the first that matches the peer, listener, local address and port applies', () => {
    const ruleFor = compile([
      { name: 'one', peers: '192.0.2.7', listeners: 'inside' },
      {
        name: 'net',
        peers: ['2001:db8::/32', '192.0.2.0/24'],
        localPorts: 25,
        localAddresses: '198.51.100.0/30',
      },
      { name: 'others' },
    ]);
    assert.equal(ruleFor(connection)?.rule.name, 'net');
    assert.equal(ruleFor({ ...connection, listener: 'inside' })?.rule.name, 'one');
    assert.equal(ruleFor({ ...connection, peer: '2001:db8::5' })?.rule.name, 'net');
    assert.equal(ruleFor({ ...connection, localPort: 587 })?.rule.name, 'others');
    assert.equal(ruleFor({ ...connection, localAddress: '198.51.100.9' })?.rule.name, 'others');
    assert.equal(ruleFor({ ...connection, peer: 'unknown' })?.rule.name, 'others');
    assert.equal(compile([])(connection), null);
  });

  it('restrict senders and recipients', () => {
    const rule = compile([
      {
        name: 'scanner',
        senders: {
          allowed: ['scan@example.org', '.devices.example.org'],
          refused: 'old.devices.example.org',
        },
        recipients: { refused: '/^ceo@/' },
      },
    ])(connection);
    assert.equal(rule?.checkSender('Scan@example.org'), null);
    assert.equal(rule?.checkSender('x@new.devices.example.org'), null);
    assert.equal(rule?.checkSender('x@old.devices.example.org')?.code, 550);
    assert.equal(rule?.checkSender('eve@example.org')?.status, '5.7.1');
    assert.equal(rule?.checkSender(null), null, 'a report has no sender');
    assert.equal(rule?.checkRecipient('ceo@example.org')?.code, 550);
    assert.equal(rule?.checkRecipient('all@example.org'), null);
    const noReports = compile([{ name: 'x', senders: { refused: '<>' } }])(connection);
    assert.equal(noReports?.checkSender(null)?.code, 550);
    assert.equal(noReports?.checkSender('a@example.org'), null);
  });

  it('reject a message with too many Received fields, or with a forbidden relay in one', () => {
    const rule = compile([
      { name: 'x', received: { most: 2, forbidden: ['relay.bad.example', '203.0.113.9'] } },
    ])(connection);
    const line = 'from a.example ([192.0.2.1]) by b.example';
    assert.equal(rule?.checkReceived([line, line]), null);
    assert.equal(rule?.checkReceived([line, line, line])?.status, '5.4.6');
    assert.equal(rule?.checkReceived([line, 'from Relay.Bad.example by c'])?.status, '5.7.1');
  });

  it('disable related SMTP extensions together', () => {
    const rule = compile([{ name: 'x', without: ['bdat', 'DSN'] }])(connection);
    assert.deepEqual([...(rule?.disabledFeatures ?? [])], ['BDAT', 'CHUNKING', 'BINARYMIME', 'DSN']);
  });

  it('are rejected with the location and the reason', () => {
    assert.deepEqual(listProblems(null), []);
    assert.match(
      listProblems([{ name: 'x', peers: '192.0.2.0/99' }]).join(),
      /^0\.peers\.0: an IP address or a range/,
    );
    assert.match(
      listProblems([{ name: 'x', senders: { allowed: ['a b@'] } }]).join(),
      /^0\.senders\.allowed: /,
    );
    assert.match(listProblems([{ name: 'x' }, { name: 'x' }]).join(), /^1\.name: two rules are named 'x'/);
    assert.match(listProblems([{ name: 'x', connects: 'refuse' }]).join(), /unknown key 'connects'/);
    assert.match(listProblems([{ name: 'x', without: ['MAIL'] }]).join(), /'MAIL' is not one of AUTH/);
    assert.match(listProblems([{ name: 'x', received: { forbidden: '/(a+)+/' } }]).join(), /repetition/);
  });

  it('override the global checks, and can disable them', () => {
    assert.deepEqual(
      resolveDnsChecks(
        { peerName: 'off', heloName: 'later' },
        { peerName: 'refuse', senderDomain: 'refuse' },
      ),
      [
        ['senderDomain', 'refuse'],
        ['heloName', 'later'],
      ],
    );
  });
});

describe('the connection policy', () => {
  const stateAfter = (...commands: readonly ConnectionPolicyCommand[]) =>
    commands.reduce((policy, command) => {
      const decision = connectionPolicyDecider.decide(command, policy);
      assert.ok(decision.kind === 'accepted', JSON.stringify(decision));
      return decision.events.reduce(connectionPolicyDecider.evolve, policy);
    }, connectionPolicyDecider.initialState);
  const setRules = (name: string, version: number): ConnectionPolicyCommand => {
    return { type: 'SetConnectionRules', rules: [{ name, connect: 'refuse' }], version, at: 1 };
  };

  it('records a change once, and rejects one based on an outdated state', () => {
    assert.equal(stateAfter(setRules('a', 0), setRules('a', 0)).version, 1);
    const decision = connectionPolicyDecider.decide(setRules('b', 0), stateAfter(setRules('a', 0)));
    assert.deepEqual(decision, { kind: 'refused', refusal: 'list-changed' });
  });

  it('keeps its rules and their version when the limits change', () => {
    const limits: ConnectionPolicyCommand = { type: 'SetReceiveLimits', limits: { recipientsMax: 5 }, at: 1 };
    const policy = stateAfter(setRules('a', 0), limits, limits);
    assert.equal(policy.version, 1);
    assert.deepEqual(policy.limits, { recipientsMax: 5 });
    assert.equal(policy.rules.length, 1);
  });
});
