/**
 * The connectors and mail flow rules that Exchange Online needs for a gateway, as cmdlet parameters.
 *
 * docs/reference/cloud-mail.md explains each rule. Cmdlet reference:
 * learn.microsoft.com/powershell/module/exchangepowershell (as of August 2026).
 *
 * Sources, under learn.microsoft.com:
 * - exchange/mail-flow-best-practices/use-connectors-to-configure-mail-flow/integrate-office-365-with-an-email-add-on-service
 *   (connectors and rules), and manage-mail-flow-using-third-party-cloud (rejecting mail that bypasses the gateway)
 * - exchange/security-and-compliance/mail-flow-rules/mail-flow-rules (scope and propagation time)
 * - exchange/mail-flow-best-practices/updated-requirements-smtp-relay (tenant attribution), and
 *   message-size-limits-exchange-online
 * - defender-office-365/mdo-integrate-security-service (round trips), and email-authentication-arc-configure
 */
import { CLOUD_HEADERS } from '#domain/mail/cloud/cloud-routes.ts';
import type { PowerShellValue } from './powershell-value.ts';

export interface ExchangeSetup {
  /** The administrator's name for the cloud mail server. It is part of the name of every object created. */
  readonly name: string;
  /** The customer's GUID: the scripts refuse to change any other tenant. */
  readonly tenantId: string;
  readonly domains: readonly string[];
  /** The gateways' names in DNS. Exchange Online connects to them on port 25. */
  readonly gatewayHosts: readonly string[];
  /** The name, or a wildcard, that each gateway's server certificate must match. */
  readonly tlsName: string;
  /** The name in the certificate that the gateway presents to this tenant. */
  readonly certificateName: string;
  /** The `d=` domains of the gateway's ARC seals; empty if it does not seal. */
  readonly arcDomains: readonly string[];
  /** The secret tokens that the gateway adds to the messages it returns to the tenant. */
  readonly tokens: Readonly<Record<'outgoing' | 'incoming', string>>;
  /** Which system receives mail from the Internet first. */
  readonly mx: 'gateway' | 'cloud';
  readonly choices: ExchangeOptions;
}

export interface ExchangeOptions {
  /** Meeting invitations and replies to them bypass the gateway. */
  readonly meetingsPass: boolean;
  /** Never send `winmail.dat` to any recipient. */
  readonly noTnef: boolean;
  /** If `mx` is `gateway`: the tenant rejects mail that did not come from the gateway. */
  readonly onlyFromGateway: boolean;
}

export type Settings = Readonly<Record<string, PowerShellValue>>;

/** An object managed with `New-<kind>`, `Set-<kind>` and `Remove-<kind>`. */
export interface ExchangeObject {
  readonly kind: 'OutboundConnector' | 'InboundConnector' | 'TransportRule';
  readonly name: string;
  readonly settings: Settings;
  /** The object diverts or rejects mail, so it is created disabled and enabled once the tests have passed. */
  readonly startsDisabled: boolean;
  /** If false, the object is removed in case an earlier run created it. */
  readonly isDesired: boolean;
}

/** The subject keyword that routes a test message through the gateway before the setup is switched on. */
export const testKeyword = ({ name }: Pick<ExchangeSetup, 'name'>): string =>
  `sealgatetest${name.replaceAll(/[^a-z0-9]/g, '')}`;

const objectName = (setup: Pick<ExchangeSetup, 'name'>, purpose: string): string =>
  `Sealgate ${setup.name}: ${purpose}`; // At most 64 characters: up to 40 for the name and 14 for `purpose`.

const createObject = (kind: ExchangeObject['kind'], name: string, settings: Settings): ExchangeObject => ({
  kind,
  name,
  settings,
  startsDisabled: false,
  isDesired: true,
});

export interface Connectors {
  readonly toGateway: ExchangeObject;
  readonly fromGateway: ExchangeObject;
  readonly rejectBypass: ExchangeObject;
}

export function buildConnectors(setup: ExchangeSetup): Connectors {
  const { gatewayHosts, tlsName, certificateName, mx, choices } = setup;
  const byCertificate: Settings = {
    SenderDomains: ['*'],
    RequireTls: true,
    RestrictDomainsToCertificate: true,
    TlsSenderCertificateName: certificateName,
    // Enhanced Filtering checks SPF and reputation for the hop before the gateway. On a round trip, that hop is
    // Microsoft itself.
    EFSkipLastIP: mx === 'gateway',
  };
  return {
    toGateway: createObject('OutboundConnector', objectName(setup, 'to gateway'), {
      ConnectorType: 'OnPremises',
      IsTransportRuleScoped: true,
      UseMXRecord: false,
      SmartHosts: gatewayHosts,
      TlsSettings: 'DomainValidation',
      TlsDomain: tlsName,
      CloudServicesMailEnabled: false,
    }),
    // Identified by certificate, not by IP address: Microsoft treats addresses shared between tenants as a
    // misconfiguration. This also attributes bounces, which have no sender.
    fromGateway: createObject('InboundConnector', objectName(setup, 'from gateway'), {
      ConnectorType: 'OnPremises',
      ...byCertificate,
      CloudServicesMailEnabled: false,
    }),
    rejectBypass: {
      ...createObject('InboundConnector', objectName(setup, 'nobody else'), {
        ConnectorType: 'Partner',
        ...byCertificate,
      }),
      startsDisabled: true,
      isDesired: mx === 'gateway' && choices.onlyFromGateway,
    },
  };
}

export interface TransportRules {
  /** Rules that run before all of the tenant's own, in this order. */
  readonly first: readonly ExchangeObject[];
  /** Rules that run after the tenant's own, because anything those add must be in the message before it is signed. */
  readonly last: readonly ExchangeObject[];
}

/** The conditions for mail from inside, and the conditions and actions that route each direction to the gateway. */
function buildRoutingSettings(
  setup: ExchangeSetup,
): Record<'fromInside' | 'outgoing' | 'incoming', Settings> {
  const { tokens } = setup;
  const toGateway: Settings = {
    RouteMessageOutboundConnector: objectName(setup, 'to gateway'),
    StopRuleProcessing: true,
  };
  const fromInside: Settings = {
    FromScope: 'InOrganization',
    SentToScope: 'NotInOrganization',
    SenderDomainIs: setup.domains,
  };
  const outgoing: Settings = {
    ...fromInside,
    ExceptIfHeaderContainsMessageHeader: CLOUD_HEADERS.outgoing,
    ExceptIfHeaderContainsWords: [tokens.outgoing],
    ExceptIfMessageTypeMatches: 'OOF',
    ...toGateway,
  };
  const incoming: Settings = {
    RecipientDomainIs: setup.domains,
    ExceptIfFromScope: 'InOrganization',
    ExceptIfHeaderContainsMessageHeader: CLOUD_HEADERS.incoming,
    ExceptIfHeaderContainsWords: [tokens.incoming],
    ...toGateway,
  };
  return { fromInside, outgoing, incoming };
}

export function buildTransportRules(setup: ExchangeSetup): TransportRules {
  const { tokens, mx, choices } = setup;
  const rule = (
    purpose: string,
    comment: string,
    settings: Settings,
    overrides: Partial<ExchangeObject> = {},
  ): ExchangeObject => ({
    ...createObject('TransportRule', objectName(setup, purpose), { Comments: comment, ...settings }),
    ...overrides,
  });
  const { fromInside, outgoing, incoming } = buildRoutingSettings(setup);
  const returnedCondition = (direction: 'outgoing' | 'incoming'): Settings => ({
    HeaderContainsMessageHeader: CLOUD_HEADERS[direction],
    HeaderContainsWords: [tokens[direction]],
  });
  const testCondition: Settings = { SubjectContainsWords: [testKeyword(setup)] };
  const initiallyDisabled = { startsDisabled: true };
  const onlyIfCloudIsMx = { isDesired: mx === 'cloud' };
  return {
    first: [
      rule('returned out', 'Sends mail that the gateway has signed or encrypted without further changes.', {
        ...returnedCondition('outgoing'),
        RemoveHeader: CLOUD_HEADERS.outgoing,
        StopRuleProcessing: true,
      }),
      rule(
        'test in',
        'Routes incoming test messages to the gateway.',
        { ...incoming, ...testCondition },
        onlyIfCloudIsMx,
      ),
      rule('in', 'Routes incoming mail to the gateway.', incoming, {
        ...initiallyDisabled,
        ...onlyIfCloudIsMx,
      }),
      rule('returned in', 'Removes the marker header of the gateway from mail for your mailboxes.', {
        ...returnedCondition('incoming'),
        RemoveHeader: CLOUD_HEADERS.incoming,
      }),
    ],
    last: [
      rule('test out', 'Routes outgoing test messages to the gateway.', { ...outgoing, ...testCondition }),
      // A rule can exclude only one message type, so meetings get a separate rule that stops processing.
      rule(
        'meetings',
        'Meeting requests and responses bypass the gateway.',
        {
          ...fromInside,
          MessageTypeMatches: 'Calendaring',
          RemoveHeader: CLOUD_HEADERS.outgoing,
          StopRuleProcessing: true,
        },
        { ...initiallyDisabled, isDesired: choices.meetingsPass },
      ),
      rule('out', 'Routes outgoing mail to the gateway.', outgoing, initiallyDisabled),
    ],
  };
}

/**
 * The support request that asks Microsoft to enable the inbound connector, which newer tenants create disabled.
 *
 * See:
 * learn.microsoft.com/exchange/mail-flow-best-practices/use-connectors-to-configure-mail-flow/inbound-connector-faq.
 */
export function formatSupportRequest(setup: ExchangeSetup): string {
  const { fromGateway } = buildConnectors(setup);
  return `Subject: Please enable an inbound connector of type OnPremises

Our tenant: ${setup.tenantId}
The connector: ${fromGateway.name}

We run an email encryption gateway as an add-on service for Exchange Online, as described in "Integrate Microsoft 365 or Office 365 with an email add-on service". A mail flow rule routes our users' mail to the gateway, which signs and encrypts it and returns it to Exchange Online. This requires the inbound connector, which was created in a disabled state.

- The gateway authenticates with a TLS certificate from a public CA for the name ${setup.certificateName}. This name is an accepted domain of our tenant, and no other tenant uses it. SenderIPAddresses is empty.
- The gateway relays only our own users' mail. It sends no bulk mail.
- Our mail domains: ${setup.domains.join(', ')}

Please enable the connector, or tell us what is missing.
`;
}
