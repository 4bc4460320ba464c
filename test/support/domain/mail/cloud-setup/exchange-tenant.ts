/**
 * A simulated Exchange Online tenant for scripts: the parameters of its cmdlets, and what they return for an unknown
 * name. Based on the cmdlet reference (learn.microsoft.com/powershell/module/exchangepowershell, as of August 2026).
 */
import assert from 'node:assert/strict';
import type { Value } from './powershell.ts';

type TenantObject = { [name: string]: Value };

const splitWords = (text: string): string[] => text.trim().split(/\s+/);

const OUTBOUND =
  splitWords(`ConnectorType IsTransportRuleScoped UseMXRecord SmartHosts TlsSettings TlsDomain CloudServicesMailEnabled
  Comment Enabled`);
const INBOUND =
  splitWords(`ConnectorType SenderDomains RequireTls RestrictDomainsToCertificate TlsSenderCertificateName
  CloudServicesMailEnabled EFSkipLastIP Comment Enabled`);
const RULE =
  splitWords(`Comments Priority FromScope SentToScope SenderDomainIs RecipientDomainIs SubjectContainsWords MessageTypeMatches
  HeaderContainsMessageHeader HeaderContainsWords ExceptIfHeaderContainsMessageHeader ExceptIfHeaderContainsWords
  ExceptIfMessageTypeMatches ExceptIfFromScope RouteMessageOutboundConnector RemoveHeader StopRuleProcessing`);

/** In addition to -ErrorAction, which all have. -WhatIf and -Confirm are listed only where a script passes them. */
const PARAMETERS: Readonly<Record<string, readonly string[]>> = {
  'Get-ConnectionInformation': [],
  'Get-AcceptedDomain': ['ResultSize'],
  'Get-OutboundConnector': ['Identity', 'IsTransportRuleScoped', 'ResultSize'],
  'New-OutboundConnector': ['Name', ...OUTBOUND],
  'Set-OutboundConnector': ['Identity', ...OUTBOUND],
  'Remove-OutboundConnector': ['Identity', 'Confirm'],
  'Get-InboundConnector': ['Identity', 'ResultSize'],
  'New-InboundConnector': ['Name', ...INBOUND],
  'Set-InboundConnector': ['Identity', ...INBOUND],
  'Remove-InboundConnector': ['Identity', 'Confirm'],
  'Get-TransportRule': ['Identity', 'ResultSize'],
  'New-TransportRule': ['Name', 'Enabled', ...RULE],
  'Set-TransportRule': ['Identity', ...RULE],
  'Remove-TransportRule': ['Identity', 'Confirm'],
  'Enable-TransportRule': ['Identity', 'Confirm'],
  'Disable-TransportRule': ['Identity', 'Confirm'],
  'Get-ArcConfig': [],
  'Set-ArcConfig': ['Identity', 'ArcTrustedSealers'],
  'Get-RemoteDomain': ['Identity'],
  'Set-RemoteDomain': ['Identity', 'TNEFEnabled'],
};

const VALUES: Readonly<Record<string, readonly Value[]>> = {
  ConnectorType: ['OnPremises', 'Partner'],
  TlsSettings: ['EncryptionOnly', 'CertificateValidation', 'DomainValidation'],
  FromScope: ['InOrganization', 'NotInOrganization'],
  SentToScope: ['InOrganization', 'NotInOrganization'],
  ExceptIfFromScope: ['InOrganization', 'NotInOrganization'],
  MessageTypeMatches: ['OOF', 'AutoForward', 'Encrypted', 'Calendaring'],
  ExceptIfMessageTypeMatches: ['OOF', 'AutoForward', 'Encrypted', 'Calendaring'],
};

const NAME_CHARS_MAX = 64;

export interface Tenant {
  readonly outbound: TenantObject[];
  readonly inbound: TenantObject[];
  /** In processing order. */
  readonly rules: TenantObject[];
  readonly remoteDomain: TenantObject;
  sealers: string[];
  readonly acceptedDomains: string[];
  readonly changes: string[];
  call(command: string, parameters: Readonly<Record<string, Value>>): Value[];
}

export function exchangeTenant(
  tenantId: string,
  { newConnectorsAreOff = false }: { newConnectorsAreOff?: boolean } = {},
): Tenant {
  const tenant: Tenant = {
    outbound: [],
    inbound: [],
    rules: [],
    remoteDomain: { Name: 'Default', TNEFEnabled: null },
    sealers: [],
    acceptedDomains: [],
    changes: [],
    call,
  };
  const listByKind = (kind: string): TenantObject[] =>
    kind === 'OutboundConnector'
      ? tenant.outbound
      : kind === 'InboundConnector'
        ? tenant.inbound
        : tenant.rules;

  function call(command: string, input: Readonly<Record<string, Value>>): Value[] {
    const known = PARAMETERS[command];
    assert.ok(known, `unknown command ${command}`);
    const { ErrorAction, ...parameters } = input;
    assert.equal(ErrorAction, 'Stop', `${command} would go on after an error`);
    for (const [name, value] of Object.entries(parameters)) {
      assert.ok(known.includes(name), `${command} has no -${name}`);
      if (VALUES[name]) assert.ok(VALUES[name].includes(value), `${command} -${name} ${value}`);
    }
    const [verb = '', kind = ''] = command.split('-');
    if (verb !== 'Get') tenant.changes.push(`${command} ${parameters.Name ?? parameters.Identity}`);
    if (kind === 'ConnectionInformation')
      return [{ State: 'Connected', TenantID: tenantId, IsEopSession: false }];
    if (kind === 'AcceptedDomain') return tenant.acceptedDomains.map((DomainName) => ({ DomainName }));
    if (kind === 'ArcConfig') return arc(verb, parameters);
    if (kind === 'RemoteDomain') {
      if (verb === 'Set') tenant.remoteDomain.TNEFEnabled = parameters.TNEFEnabled ?? null;
      return [{ ...tenant.remoteDomain }];
    }
    return verb === 'Get' ? getObjects(kind, parameters) : changeObject(verb, kind, parameters);
  }

  function arc(verb: string, { ArcTrustedSealers: sealers }: Readonly<Record<string, Value>>): Value[] {
    if (verb === 'Get') return [{ ArcTrustedSealers: tenant.sealers.join(',') }];
    assert.ok(!Array.isArray(sealers) || sealers.length > 0, 'an empty list cannot be bound');
    tenant.sealers = [sealers ?? []]
      .flat()
      .map(String)
      .filter((sealer) => sealer !== ' ');
    return [];
  }

  function getObjects(
    kind: string,
    { Identity, IsTransportRuleScoped = false }: Readonly<Record<string, Value>>,
  ) {
    const all = listByKind(kind);
    const visible =
      kind === 'OutboundConnector'
        ? all.filter((item) => item.IsTransportRuleScoped === IsTransportRuleScoped)
        : all;
    const matching = visible.filter(({ Name }) => Name === Identity);
    return (matching.length > 0 ? matching : visible).map((item) => ({ ...item }));
  }

  function changeObject(verb: string, kind: string, parameters: Readonly<Record<string, Value>>): Value[] {
    const list = listByKind(kind);
    const { Name, Identity, Enabled, Priority, Confirm: _, ...settings } = parameters;
    if (verb === 'New') {
      assert.ok(String(Name).length <= NAME_CHARS_MAX, `too long: ${Name}`);
      assert.ok(!list.some((item) => item.Name === Name), `${Name} is there already`);
      const isOn = Enabled !== false && !(newConnectorsAreOff && kind === 'InboundConnector');
      const created: TenantObject = { Name: Name!, ...settings };
      if (kind === 'TransportRule') created.State = isOn ? 'Enabled' : 'Disabled';
      else created.Enabled = isOn;
      const place = Priority === undefined ? list.length : Number(Priority);
      assert.ok(place <= list.length, `no place ${place}`);
      assertConnectorExists(settings);
      list.splice(place, 0, created);
      return [created];
    }
    const at = list.findIndex((item) => item.Name === Identity);
    assert.notEqual(at, -1, `${verb}-${kind}: there is no ${Identity}`);
    const item = list[at]!;
    if (verb === 'Remove') {
      const isUsed = tenant.rules.some((rule) => rule.RouteMessageOutboundConnector === Identity);
      assert.ok(!isUsed, `a rule still sends mail to ${Identity}`);
      list.splice(at, 1);
    } else if (verb === 'Set') {
      assertConnectorExists(settings);
      Object.assign(item, settings, Enabled === undefined ? {} : { Enabled });
      if (Priority !== undefined) {
        assert.ok(Number(Priority) < list.length, `no place ${Priority}`);
        list.splice(at, 1);
        list.splice(Number(Priority), 0, item);
      }
    } else item.State = `${verb}d`;
    return [];
  }

  const assertConnectorExists = ({
    RouteMessageOutboundConnector: name,
  }: Readonly<Record<string, Value>>): void => {
    if (name !== undefined)
      assert.ok(
        tenant.outbound.some((item) => item.Name === name),
        `no connector ${name}`,
      );
  };

  return tenant;
}
