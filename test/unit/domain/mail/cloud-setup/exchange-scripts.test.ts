/**
 * The Exchange Online scripts: what they create in a tenant, that they are idempotent, and that the undo script removes
 * exactly what the setup script created. They run in a simulation (powershell.ts), not in PowerShell or a real tenant.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { exchangeScript } from '#domain/mail/cloud-setup/exchange-script.ts';
import type { ExchangeSetup } from '#domain/mail/cloud-setup/exchange-setup.ts';
import { exchangeUndoScript } from '#domain/mail/cloud-setup/exchange-undo.ts';
import { powerShellValue } from '#domain/mail/cloud-setup/powershell-value.ts';
import { exchangeTenant, type Tenant } from '#test/support/domain/mail/cloud-setup/exchange-tenant.ts';
import { evaluateExpression, runPowerShell } from '#test/support/domain/mail/cloud-setup/powershell.ts';

const TENANT = 'a32d39e2-3702-4ff5-9628-31358774c091';
const SETUP: ExchangeSetup = {
  name: 'contoso',
  tenantId: TENANT,
  domains: ['contoso.example'],
  gatewayHosts: ['gateway.contoso.example', 'second.contoso.example'],
  tlsName: '*.contoso.example',
  certificateName: 'contoso.gateway.example',
  arcDomains: ['contoso.example', 'contoso.test'],
  tokens: { outgoing: 'k3j4h5', incoming: 'p9o8i7' },
  mx: 'cloud',
  choices: { meetingsPass: true, noTnef: true, onlyFromGateway: false },
};

/** A tenant that already has its own rules, a connector and a trusted ARC sealer. */
function usedTenant(options = {}): Tenant {
  const tenant = exchangeTenant(TENANT, options);
  tenant.acceptedDomains.push('contoso.example', SETUP.certificateName);
  tenant.sealers = ['scanner.example'];
  tenant.remoteDomain.TNEFEnabled = true;
  const stoppingRule = { Name: 'Archive', State: 'Enabled', StopRuleProcessing: true };
  tenant.rules.push({ Name: 'Disclaimer', State: 'Enabled', StopRuleProcessing: false }, stoppingRule);
  tenant.outbound.push({ Name: 'To the scanner', IsTransportRuleScoped: false });
  return tenant;
}

const snapshot = ({ outbound, inbound, rules, remoteDomain, sealers }: Tenant): unknown =>
  structuredClone({ outbound, inbound, rules, remoteDomain, sealers });

const run = (script: string, tenant: Tenant, ...switches: string[]) =>
  runPowerShell(script, { switches, call: tenant.call });

const enabledRuleNames = ({ rules }: Tenant): unknown[] =>
  rules.filter(({ State }) => State === 'Enabled').map(({ Name }) => Name);

describe('the Exchange Online setup script', () => {
  it('turns on Enhanced Filtering only while the MX record names the gateway', () => {
    const tenant = usedTenant();
    const enhancedFilteringByConnector = (): unknown[] =>
      tenant.inbound.map(({ EFSkipLastIP }) => EFSkipLastIP);
    run(
      exchangeScript({ ...SETUP, mx: 'gateway', choices: { ...SETUP.choices, onlyFromGateway: true } }),
      tenant,
    );
    assert.deepEqual(enhancedFilteringByConnector(), [true, true]);
    run(exchangeScript(SETUP), tenant);
    assert.deepEqual(enhancedFilteringByConnector(), [false]);
  });

  it('has no condition on the spam level, which is not known when rules run', () => {
    assert.doesNotMatch(exchangeScript(SETUP), /SCLOver/);
  });

  it('routes only test messages until it is activated', () => {
    const tenant = usedTenant();
    assert.equal(run(exchangeScript(SETUP), tenant).error, null);
    const routing = tenant.rules.filter((rule) => rule.RouteMessageOutboundConnector);
    const active = routing.filter(({ State }) => State === 'Enabled');
    assert.deepEqual(
      active.map(({ SubjectContainsWords }) => SubjectContainsWords),
      [['sealgatetestcontoso'], ['sealgatetestcontoso']],
    );
    assert.equal(routing.length, 4);
    run(exchangeScript(SETUP), tenant, 'SwitchOn');
    assert.deepEqual(enabledRuleNames(tenant), [
      'Sealgate contoso: returned out',
      'Sealgate contoso: test in',
      'Sealgate contoso: in',
      'Sealgate contoso: returned in',
      'Disclaimer',
      'Archive',
      'Sealgate contoso: test out',
      'Sealgate contoso: meetings',
      'Sealgate contoso: out',
    ]);
    run(exchangeScript(SETUP), tenant, 'SwitchOff');
    assert.deepEqual(
      tenant.rules.filter(({ State }) => State === 'Disabled').map(({ Name }) => Name),
      ['Sealgate contoso: in', 'Sealgate contoso: meetings', 'Sealgate contoso: out'],
    );
  });

  it('is idempotent, and updates the secrets in enabled rules', () => {
    const tenant = usedTenant();
    run(exchangeScript(SETUP), tenant, 'SwitchOn');
    const before = snapshot(tenant);
    assert.equal(run(exchangeScript(SETUP), tenant).error, null);
    assert.deepEqual(snapshot(tenant), before);
    run(exchangeScript({ ...SETUP, tokens: { ...SETUP.tokens, outgoing: 'new1' } }), tenant);
    const outgoingRule = tenant.rules.find(({ Name }) => Name === 'Sealgate contoso: out');
    assert.equal(outgoingRule?.State, 'Enabled');
    assert.deepEqual(outgoingRule?.ExceptIfHeaderContainsWords, ['new1']);
  });

  it('keeps its rules after newer ones, which may change a message before it is signed', () => {
    const tenant = usedTenant();
    run(exchangeScript(SETUP), tenant);
    tenant.rules.push({ Name: 'Newer', State: 'Enabled' });
    run(exchangeScript(SETUP), tenant);
    assert.deepEqual(
      tenant.rules.slice(-4).map(({ Name }) => Name),
      ['Newer', 'Sealgate contoso: test out', 'Sealgate contoso: meetings', 'Sealgate contoso: out'],
    );
  });

  it('shows what it would do with -WhatIf, and changes nothing', () => {
    const tenant = usedTenant();
    const { acts, error } = runPowerShell(exchangeScript(SETUP), {
      switches: [],
      whatIf: true,
      call: tenant.call,
    });
    assert.equal(error, null);
    assert.deepEqual(tenant.changes, []);
    assert.ok(acts.includes('Sealgate contoso: out: New-TransportRule'));
  });

  it("does not change another tenant, or one without the certificate's domain", () => {
    const otherTenant = exchangeTenant('00000000-0000-0000-0000-000000000001');
    assert.match(run(exchangeScript(SETUP), otherTenant).error!, /is for the tenant a32d39e2/);
    assert.match(run(exchangeUndoScript(SETUP), otherTenant, 'Finish').error!, /is for the tenant a32d39e2/);
    const tenantWithoutDomain = exchangeTenant(TENANT);
    assert.match(
      run(exchangeScript(SETUP), tenantWithoutDomain).error!,
      /Add the domain contoso.gateway.example/,
    );
    assert.deepEqual(otherTenant.changes, []);
    assert.deepEqual(tenantWithoutDomain.changes, []);
  });

  it('reports that Microsoft must enable the connector, and cannot be activated before that', () => {
    const tenant = usedTenant({ newConnectorsAreOff: true });
    assert.match(run(exchangeScript(SETUP), tenant).warnings.join(), /Ask Microsoft Support/);
    assert.match(run(exchangeScript(SETUP), tenant, 'SwitchOn').error!, /Routing was not enabled/);
    assert.ok(!enabledRuleNames(tenant).includes('Sealgate contoso: out'));
  });

  it('warns of a rule that stops processing before mail reaches the gateway', () => {
    const { warnings } = run(exchangeScript(SETUP), usedTenant());
    assert.equal(warnings.length, 1);
    assert.match(warnings[0]!, /the rule Archive does not reach the gateway/);
  });

  it('trusts only the domains that currently add ARC seals', () => {
    const tenant = usedTenant();
    run(exchangeScript(SETUP), tenant);
    assert.deepEqual(tenant.sealers, ['scanner.example', 'contoso.example', 'contoso.test']);
    run(exchangeScript({ ...SETUP, arcDomains: ['contoso.test'] }), tenant);
    assert.deepEqual(tenant.sealers, ['scanner.example', 'contoso.test']);
  });

  it('rejects mail that bypasses the gateway only once activated, and removes deselected options', () => {
    const tenant = usedTenant();
    const guarded: ExchangeSetup = {
      ...SETUP,
      mx: 'gateway',
      choices: { meetingsPass: false, noTnef: false, onlyFromGateway: true },
    };
    run(exchangeScript(SETUP), tenant);
    run(exchangeScript(guarded), tenant);
    const isPartnerConnectorEnabled = (): unknown =>
      tenant.inbound.find(({ ConnectorType }) => ConnectorType === 'Partner')?.Enabled;
    assert.equal(isPartnerConnectorEnabled(), false);
    assert.equal(tenant.remoteDomain.TNEFEnabled, true);
    run(exchangeScript(guarded), tenant, 'SwitchOn');
    assert.equal(isPartnerConnectorEnabled(), true);
    assert.deepEqual(
      tenant.rules.filter(({ Name }) => /: (in|test in|meetings)$/.test(String(Name))),
      [],
    );
    run(exchangeScript(SETUP), tenant);
    assert.equal(isPartnerConnectorEnabled(), undefined);
  });
});

describe('the undo script', () => {
  const choice = fc.boolean();
  it('restores the tenant whichever options were chosen, and is idempotent', async () => {
    await fc.assert(
      fc.property(
        choice,
        choice,
        choice,
        choice,
        choice,
        (isCloudMx, meetingsPass, noTnef, isOn, isTrusted) => {
          const setup: ExchangeSetup = {
            ...SETUP,
            mx: isCloudMx ? 'cloud' : 'gateway',
            choices: { meetingsPass, noTnef, onlyFromGateway: !meetingsPass },
          };
          const tenant = usedTenant();
          if (isTrusted) tenant.sealers.push('contoso.example'); // Added by someone else, so it must stay.
          const before = snapshot(tenant);
          run(exchangeScript(setup), tenant, ...(isOn ? ['SwitchOn'] : []));
          assert.notDeepEqual(snapshot(tenant), before);
          assert.equal(run(exchangeUndoScript(setup), tenant).error, null);
          assert.ok(!tenant.rules.some((rule) => rule.RouteMessageOutboundConnector));
          assert.ok(tenant.inbound.some(({ Name }) => Name === 'Sealgate contoso: from gateway'));
          for (let round = 0; round < 2; round++) {
            assert.equal(run(exchangeUndoScript(setup), tenant, 'Finish').error, null);
            assert.deepEqual(snapshot(tenant), before);
          }
        },
      ),
      { seed: 1, numRuns: 16 },
    );
  });
});

describe('a string in a script', () => {
  it('stays a literal whatever it contains, and is written in ASCII', async () => {
    const specialText = fc.constantFrom(
      "'",
      '"',
      '`',
      '$(x)',
      '’',
      '‘',
      '‚',
      '‛',
      '\n',
      '#>',
      ';',
      '\0',
      '@',
      '“',
      'ü',
      '😀',
    );
    const texts = fc
      .array(fc.oneof(specialText, fc.string({ unit: 'binary' })))
      .map((parts) => parts.join(''));
    await fc.assert(
      fc.property(texts, (text) => {
        const literal = powerShellValue(text);
        assert.match(literal, /^[\x20-\x7e]*$/);
        assert.equal(evaluateExpression(literal), text);
      }),
      { seed: 1, numRuns: 200 },
    );
  });
});
