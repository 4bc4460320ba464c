/** A cloud mail server: when mail may be routed back to it, and how its secrets are rotated without a gap. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type CloudCertificate,
  type CloudServer,
  type CloudServerCommand,
  type CloudToken,
  cloudServerDecider,
} from '#domain/mail/cloud/cloud-server.ts';
import { cloudSettingsSchema } from '#domain/mail/cloud/cloud-settings.ts';

const { initialState, decide, evolve } = cloudServerDecider;
const at = 1;
const token = (digest: string): CloudToken => ({ digest, sealed: `sealed ${digest}` });
const settings = cloudSettingsSchema.parse({
  kind: 'exchange-online',
  domains: ['contoso.example'],
  tenantId: '11111111-2222-3333-4444-555555555555',
  host: 'contoso-example.mail.protection.outlook.com',
  relayHost: 'contoso-example.mail.protection.outlook.com',
});
const add: CloudServerCommand = {
  type: 'AddCloudServer',
  name: 'contoso',
  settings,
  words: { proof: token('p'), outgoing: token('o'), incoming: token('i') },
  at,
};
const certificate: CloudCertificate = {
  certificate: 'PEM',
  key: 'token',
  names: ['gate.contoso.example'],
  notAfterMs: 9,
};
const setCertificate: CloudServerCommand = { type: 'SetCloudCertificate', certificate, at };
const passTestCommand = (test: 'arrival' | 'bounce-in' | 'bounce-out'): CloudServerCommand => ({
  type: 'PassCloudTest',
  test,
  at,
});
const switchOn: CloudServerCommand = { type: 'SetCloudReturnEnabled', on: true, at };

function stateAfter(...commands: readonly CloudServerCommand[]): CloudServer {
  let state = initialState;
  for (const command of commands) {
    const decision = decide(command, state);
    assert.equal(decision.kind, 'accepted', JSON.stringify([command.type, decision]));
    if (decision.kind === 'accepted') for (const event of decision.events) state = evolve(state, event);
  }
  return state;
}

const refusal = (command: CloudServerCommand, state: CloudServer): string => {
  const decision = decide(command, state);
  return decision.kind === 'refused' ? decision.refusal : 'accepted';
};

describe('routing mail back to a cloud server', () => {
  it('needs a certificate and a successful test message with a null sender', () => {
    assert.equal(refusal(switchOn, stateAfter(add)), 'no-certificate');
    assert.equal(refusal(switchOn, stateAfter(add, setCertificate)), 'not-tested');
    assert.equal(
      refusal(switchOn, stateAfter(add, setCertificate, passTestCommand('arrival'))),
      'not-tested',
    );
    const on = stateAfter(add, setCertificate, passTestCommand('bounce-in'), switchOn);
    assert.ok(on.status === 'active' && on.returns);
  });

  it('for Internet delivery also needs such a test message to the Internet', () => {
    const outwards: CloudServerCommand = {
      type: 'ChangeCloudServer',
      settings: { ...settings, wayOut: 'tenant' },
      at,
    };
    const tested = stateAfter(add, outwards, setCertificate, passTestCommand('bounce-in'));
    assert.equal(refusal(switchOn, tested), 'not-tested');
    assert.equal(
      refusal(outwards, stateAfter(add, setCertificate, passTestCommand('bounce-in'), switchOn)),
      'not-tested',
    );
    stateAfter(
      add,
      outwards,
      setCertificate,
      passTestCommand('bounce-in'),
      passTestCommand('bounce-out'),
      switchOn,
    );
  });

  it('prevents changes to the route, but accepts a renewed certificate with the same name', () => {
    const on = stateAfter(add, setCertificate, passTestCommand('bounce-in'), switchOn);
    const other = { ...settings, host: 'other.mail.protection.outlook.com' };
    assert.equal(refusal({ type: 'ChangeCloudServer', settings: other, at }, on), 'in-use');
    const renewed = { ...certificate, certificate: 'PEM 2' };
    assert.equal(refusal({ type: 'SetCloudCertificate', certificate: renewed, at }, on), 'accepted');
    const foreign = { ...renewed, names: ['other.example'] };
    assert.equal(refusal({ type: 'SetCloudCertificate', certificate: foreign, at }, on), 'in-use');
  });

  it('ignores an issued certificate if the one that it was to replace is gone', () => {
    const issued = { ...certificate, certificate: 'issued' };
    const install = (replaces: string | null): string | undefined => {
      const state = stateAfter(add, setCertificate, {
        type: 'SetCloudCertificate',
        certificate: issued,
        replaces,
        at,
      });
      return state.status === 'active' ? state.certificate?.certificate : undefined;
    };
    assert.equal(install('PEM'), 'issued');
    assert.equal(install('earlier'), 'PEM');
    assert.equal(install(null), 'PEM');
  });

  it('needs a new test after the route has changed', () => {
    const other = { ...settings, host: 'other.mail.protection.outlook.com' };
    const moved = stateAfter(add, setCertificate, passTestCommand('bounce-in'), {
      type: 'ChangeCloudServer',
      settings: other,
      at,
    });
    assert.equal(refusal(switchOn, moved), 'not-tested');
  });
});

describe('a shared secret', () => {
  const change: CloudServerCommand = { type: 'RotateCloudToken', use: 'incoming', word: token('new'), at };
  it('is valid alongside the previous one until that is dropped', () => {
    const changed = stateAfter(add, change);
    assert.ok(changed.status === 'active');
    assert.deepEqual(changed.words.incoming, { now: token('new'), before: token('i') });
    assert.equal(refusal({ ...change, word: token('third') }, changed), 'old-word-counts');
    const dropped = stateAfter(add, change, { type: 'DropOldCloudToken', use: 'incoming', at });
    assert.ok(dropped.status === 'active');
    assert.deepEqual(dropped.words.incoming, { now: token('new'), before: null });
  });
});

describe('a cloud server', () => {
  it('is rejected without proof of the customer, or as a duplicate', () => {
    assert.equal(refusal({ ...add, settings: { ...settings, tenantId: null } }, initialState), 'malformed');
    assert.equal(refusal({ ...add, name: 'No Name' }, initialState), 'malformed');
    assert.equal(refusal(add, stateAfter(add)), 'already-there');
    assert.equal(refusal(switchOn, stateAfter(add, { type: 'RemoveCloudServer', at })), 'unknown');
  });
});
