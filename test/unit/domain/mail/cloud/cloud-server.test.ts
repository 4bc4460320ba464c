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
    assert.ok(decision.kind === 'accepted', JSON.stringify([command.type, decision]));
    for (const event of decision.events) state = evolve(state, event);
  }
  return state;
}

const outcome = (command: CloudServerCommand, state: CloudServer): string => {
  const decision = decide(command, state);
  return decision.kind === 'refused' ? decision.refusal : 'accepted';
};

describe('routing mail back to a cloud server', () => {
  it('needs a certificate and a successful test message with a null sender', () => {
    assert.equal(outcome(switchOn, stateAfter(add)), 'no-certificate');
    assert.equal(outcome(switchOn, stateAfter(add, setCertificate)), 'not-tested');
    assert.equal(
      outcome(switchOn, stateAfter(add, setCertificate, passTestCommand('arrival'))),
      'not-tested',
    );
    const enabled = stateAfter(add, setCertificate, passTestCommand('bounce-in'), switchOn);
    assert.ok(enabled.status === 'active' && enabled.returns);
  });

  it('needs an outgoing test message too if the tenant delivers to the Internet', () => {
    const deliverThroughTenant: CloudServerCommand = {
      type: 'ChangeCloudServer',
      settings: { ...settings, wayOut: 'tenant' },
      at,
    };
    const inboundTested = stateAfter(add, deliverThroughTenant, setCertificate, passTestCommand('bounce-in'));
    assert.equal(outcome(switchOn, inboundTested), 'not-tested');
    assert.equal(
      outcome(deliverThroughTenant, stateAfter(add, setCertificate, passTestCommand('bounce-in'), switchOn)),
      'not-tested',
    );
    const fullyTested = stateAfter(
      add,
      deliverThroughTenant,
      setCertificate,
      passTestCommand('bounce-in'),
      passTestCommand('bounce-out'),
    );
    assert.equal(outcome(switchOn, fullyTested), 'accepted');
  });

  it('prevents changes to the route, but accepts a renewed certificate with the same name', () => {
    const enabled = stateAfter(add, setCertificate, passTestCommand('bounce-in'), switchOn);
    const otherHost = { ...settings, host: 'other.mail.protection.outlook.com' };
    assert.equal(outcome({ type: 'ChangeCloudServer', settings: otherHost, at }, enabled), 'in-use');
    const renewed = { ...certificate, certificate: 'PEM 2' };
    assert.equal(outcome({ type: 'SetCloudCertificate', certificate: renewed, at }, enabled), 'accepted');
    const foreign = { ...renewed, names: ['other.example'] };
    assert.equal(outcome({ type: 'SetCloudCertificate', certificate: foreign, at }, enabled), 'in-use');
  });

  it('installs an issued certificate only if the one that it replaces is still in use', () => {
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
    const otherHost = { ...settings, host: 'other.mail.protection.outlook.com' };
    const moved = stateAfter(add, setCertificate, passTestCommand('bounce-in'), {
      type: 'ChangeCloudServer',
      settings: otherHost,
      at,
    });
    assert.equal(outcome(switchOn, moved), 'not-tested');
  });
});

describe('a shared secret', () => {
  const rotate: CloudServerCommand = { type: 'RotateCloudToken', use: 'incoming', word: token('new'), at };
  it('is valid alongside the previous one until that is dropped', () => {
    const rotated = stateAfter(add, rotate);
    assert.ok(rotated.status === 'active');
    assert.deepEqual(rotated.words.incoming, { now: token('new'), before: token('i') });
    assert.equal(outcome({ ...rotate, word: token('third') }, rotated), 'old-word-counts');
    const dropped = stateAfter(add, rotate, { type: 'DropOldCloudToken', use: 'incoming', at });
    assert.ok(dropped.status === 'active');
    assert.deepEqual(dropped.words.incoming, { now: token('new'), before: null });
  });
});

describe('a cloud server', () => {
  it('is rejected without a tenant ID, with an invalid name, or as a duplicate', () => {
    assert.equal(outcome({ ...add, settings: { ...settings, tenantId: null } }, initialState), 'malformed');
    assert.equal(outcome({ ...add, name: 'No Name' }, initialState), 'malformed');
    assert.equal(outcome(add, stateAfter(add)), 'already-there');
  });

  it('is unknown after its removal', () => {
    assert.equal(outcome(switchOn, stateAfter(add, { type: 'RemoveCloudServer', at })), 'unknown');
  });
});
