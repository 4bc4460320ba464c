/**
 * What Exchange Online needs beside a gateway: connectors and mail flow rules, as the settings of its commands.
 *
 * Each rule has a reason in docs/guides/cloud-mail.md. Commands and their parameters: learn.microsoft.com/powershell/module/exchangepowershell.
 */
import { MARKS } from '#domain/mail/cloud/cloud-routes.ts';
import type { PowerShellValue } from './powershell-value.ts';

export interface ExchangeSetup {
  /** Of the mail server in the cloud, as the operator calls it; stands in the name of everything that is made. */
  readonly name: string;
  /** The customer's GUID: the scripts refuse to change any other tenant. */
  readonly tenantId: string;
  readonly domains: readonly string[];
  /** Name in DNS and in the server certificate of the gateway. Exchange Online connects to its port 25. */
  readonly gatewayHost: string;
  /** Name in the certificate that the gateway shows this tenant. */
  readonly certificateName: string;
  /** `d=` of the gateway's ARC seals; none: it makes none. */
  readonly arcDomains: readonly string[];
  /** Secret words that the gateway writes into what it gives back. */
  readonly words: Readonly<Record<'outgoing' | 'incoming', string>>;
  /** Who takes mail from the Internet first. */
  readonly mx: 'gateway' | 'cloud';
  readonly choices: ExchangeChoices;
}

export interface ExchangeChoices {
  /** Invitations and answers to them leave without the gateway. */
  readonly meetingsPass: boolean;
  /** No `winmail.dat`, whoever the recipient is. */
  readonly noTnef: boolean;
  /** With `mx` gateway: the tenant refuses mail that did not come from the gateway. */
  readonly onlyFromGateway: boolean;
}

export type Settings = Readonly<Record<string, PowerShellValue>>;

/** Made by `New-<kind>`, brought up to date by `Set-<kind>`, taken away by `Remove-<kind>`. */
export interface ExchangeObject {
  readonly kind: 'OutboundConnector' | 'InboundConnector' | 'TransportRule';
  readonly name: string;
  readonly settings: Settings;
  /** Diverts or refuses mail: made disabled, enabled when the tests have passed. */
  readonly waits: boolean;
  /** Not chosen: taken away where an earlier choice has left it. */
  readonly wanted: boolean;
}

/** In the subject of a mail that is to take the new way before all others do. */
export const testWord = ({ name }: Pick<ExchangeSetup, 'name'>): string =>
  `sealgatetest${name.replaceAll(/[^a-z0-9]/g, '')}`;

const objectName = (setup: Pick<ExchangeSetup, 'name'>, what: string): string =>
  `Sealgate ${setup.name}: ${what}`; // At most 64 characters: a name has 40, `what` 14.

const connector = (kind: ExchangeObject['kind'], name: string, settings: Settings): ExchangeObject => ({
  kind,
  name,
  settings,
  waits: false,
  wanted: true,
});

export interface Connectors {
  readonly toGateway: ExchangeObject;
  readonly fromGateway: ExchangeObject;
  readonly nobodyElse: ExchangeObject;
}

export function connectorsOf(setup: ExchangeSetup): Connectors {
  const { gatewayHost, certificateName, mx, choices } = setup;
  const byCertificate: Settings = {
    SenderDomains: ['*'],
    RequireTls: true,
    RestrictDomainsToCertificate: true,
    TlsSenderCertificateName: certificateName,
    // Enhanced Filtering: SPF and reputation are checked for the host before the gateway. On a round trip that is Microsoft itself.
    EFSkipLastIP: mx === 'gateway',
  };
  return {
    toGateway: connector('OutboundConnector', objectName(setup, 'to gateway'), {
      ConnectorType: 'OnPremises',
      IsTransportRuleScoped: true,
      UseMXRecord: false,
      SmartHosts: [gatewayHost],
      TlsSettings: 'DomainValidation',
      TlsDomain: gatewayHost,
      CloudServicesMailEnabled: false,
    }),
    fromGateway: connector('InboundConnector', objectName(setup, 'from gateway'), {
      ConnectorType: 'OnPremises',
      ...byCertificate,
      CloudServicesMailEnabled: false,
    }),
    nobodyElse: {
      ...connector('InboundConnector', objectName(setup, 'nobody else'), {
        ConnectorType: 'Partner',
        ...byCertificate,
      }),
      waits: true,
      wanted: mx === 'gateway' && choices.onlyFromGateway,
    },
  };
}

export interface Rules {
  /** Before all other rules of the tenant, in this order. */
  readonly first: readonly ExchangeObject[];
  /** Behind them, since what they add to a mail must be there before it is signed. */
  readonly last: readonly ExchangeObject[];
}

export function rulesOf(setup: ExchangeSetup): Rules {
  const { words, mx, choices } = setup;
  const rule = (what: string, comment: string, settings: Settings, more = {}): ExchangeObject => ({
    ...connector('TransportRule', objectName(setup, what), { Comments: comment, ...settings }),
    ...more,
  });
  const toGateway: Settings = {
    RouteMessageOutboundConnector: objectName(setup, 'to gateway'),
    StopRuleProcessing: true,
  };
  const fromInside: Settings = {
    FromScope: 'InOrganization',
    SentToScope: 'NotInOrganization',
    SenderDomainIs: setup.domains,
  };
  const out: Settings = {
    ...fromInside,
    ExceptIfHeaderContainsMessageHeader: MARKS.outgoing,
    ExceptIfHeaderContainsWords: [words.outgoing],
    ExceptIfMessageTypeMatches: 'OOF',
    ...toGateway,
  };
  const into: Settings = {
    RecipientDomainIs: setup.domains,
    ExceptIfFromScope: 'InOrganization',
    ExceptIfHeaderContainsMessageHeader: MARKS.incoming,
    ExceptIfHeaderContainsWords: [words.incoming],
    ...toGateway,
  };
  const returned = (way: 'outgoing' | 'incoming'): Settings => ({
    HeaderContainsMessageHeader: MARKS[way],
    HeaderContainsWords: [words[way]],
  });
  const tested: Settings = { SubjectContainsWords: [testWord(setup)] };
  const waits = { waits: true };
  const throughCloud = { wanted: mx === 'cloud' };
  return {
    first: [
      rule('returned out', 'Mail that the gateway has signed or encrypted leaves as it is.', {
        ...returned('outgoing'),
        RemoveHeader: MARKS.outgoing,
        StopRuleProcessing: true,
      }),
      rule('test in', 'Brings incoming test mails to the gateway.', { ...into, ...tested }, throughCloud),
      rule('in', 'Brings incoming mail to the gateway.', into, { ...waits, ...throughCloud }),
      rule('returned in', 'Takes the marks of the gateway out of mail for your mailboxes.', {
        ...returned('incoming'),
        RemoveHeader: MARKS.incoming,
      }),
    ],
    last: [
      rule('test out', 'Brings outgoing test mails to the gateway.', { ...out, ...tested }),
      // A rule can except one type of message only, so that this one ends the processing.
      rule(
        'meetings',
        'Invitations and answers to them leave without the gateway.',
        {
          ...fromInside,
          MessageTypeMatches: 'Calendaring',
          RemoveHeader: MARKS.outgoing,
          StopRuleProcessing: true,
        },
        { ...waits, wanted: choices.meetingsPass },
      ),
      rule('out', 'Brings outgoing mail to the gateway.', out, waits),
    ],
  };
}

/**
 * The text with which a customer asks Microsoft Support to enable the connector, which is made disabled in newer tenants.
 *
 * See: learn.microsoft.com/exchange/mail-flow-best-practices/use-connectors-to-configure-mail-flow/inbound-connector-faq.
 */
export function supportRequest(setup: ExchangeSetup): string {
  const { fromGateway } = connectorsOf(setup);
  return `Subject: Please enable an inbound connector of type OnPremises

Our tenant: ${setup.tenantId}
The connector: ${fromGateway.name}

We run an e-mail encryption gateway as an add-on service for Exchange Online, as described in "Integrate Microsoft 365 or Office 365 with an email add-on service". Mail that our people write is sent to the gateway by a mail flow rule, signed and encrypted there, and given back to Exchange Online. For this we need the inbound connector. It was created in a disabled state.

- The gateway proves itself by a TLS certificate of a public authority for the name ${setup.certificateName}. This name is an accepted domain of our tenant, and no other tenant uses it. SenderIPAddresses is empty.
- The gateway relays only mail of our own people. It sends no bulk mail.
- Our mail domains: ${setup.domains.join(', ')}

Please enable the connector, or tell us what is missing.
`;
}
