/**
 * The Admin console settings that Google Workspace needs for a gateway, with the console's own labels and the values to
 * copy.
 *
 * These settings have no command line interface. No certificate identifies the customer, so a secret token in a header
 * does.
 * See: support.google.com/a/answer/2614757 (hosts), 1346934 (content compliance), 60730 (inbound gateway), 2956491
 * (SMTP relay).
 */
import { CLOUD_HEADERS } from '#domain/mail/cloud/cloud-routes.ts';
import { type ExchangeSetup, testKeyword } from './exchange-setup.ts';

export interface GoogleSetup extends Pick<ExchangeSetup, 'name' | 'gatewayHosts' | 'mx'> {
  /** The secret header tokens: `proof` identifies the tenant, and the others mark mail that the gateway has processed. */
  readonly tokens: Readonly<Record<'proof' | 'outgoing' | 'incoming', string>>;
  /** Outgoing mail is relayed through Google. */
  readonly usesRelay: boolean;
  /** Google rejects mail from the Internet that did not come through the gateway. */
  readonly onlyFromGateway: boolean;
}

/** A form field: its label in the console and the value to enter. */
export interface ConsoleField {
  readonly label: string;
  readonly value: string;
  /** True if the value is entered verbatim, false if it describes an option to select. */
  readonly copies: boolean;
}

export const GOOGLE_STEPS = ['host', 'outgoing', 'incoming', 'gateway', 'relay'] as const;

export interface GoogleStep {
  readonly id: (typeof GOOGLE_STEPS)[number];
  /** The menu path in the Admin console. */
  readonly place: string;
  readonly fields: readonly ConsoleField[];
}

const GMAIL = 'Apps › Google Workspace › Gmail';

const optionField = (label: string, value = 'on'): ConsoleField => ({ label, value, copies: false });
const valueField = (label: string, value: string): ConsoleField => ({ label, value, copies: true });

/** Google uses a secondary host when the primary fails. The loads of each kind must add up to 100. */
export function googleHostFields([primary = '', ...others]: readonly string[]): ConsoleField[] {
  if (others.length === 0)
    return [
      optionField('Specify email server', 'Single host'),
      valueField('Host name', primary),
      valueField('Port', '25'),
    ];
  const fields = (kind: string, host: string, load: number): ConsoleField[] => [
    valueField(`${kind} host name`, host),
    valueField(`${kind} port`, '25'),
    valueField(`${kind} load %`, String(load)),
  ];
  const loadShare = (i: number): number => Math.floor((100 + i) / others.length);
  return [
    optionField('Specify email server', 'Multiple hosts'),
    ...fields('Primary', primary, 100),
    ...others.flatMap((host, i) => fields('Secondary', host, loadShare(i))),
  ];
}

export function googleSteps(setup: GoogleSetup): GoogleStep[] {
  return [
    hostStep(setup),
    complianceStep(setup, 'outgoing'),
    ...(setup.mx === 'cloud' ? [complianceStep(setup, 'incoming')] : []),
    gatewayStep(setup),
    ...(setup.usesRelay ? [relayStep(setup)] : []),
  ];
}

const routeName = ({ name }: GoogleSetup): string => `Sealgate ${name}`;

const describeAddresses = ({ gatewayHosts }: GoogleSetup): string =>
  `the public addresses of ${gatewayHosts.join(', ')}`;

const hostStep = (setup: GoogleSetup): GoogleStep => ({
  id: 'host',
  place: `${GMAIL} › Hosts › Add route`,
  fields: [
    valueField('Name', routeName(setup)),
    ...googleHostFields(setup.gatewayHosts),
    optionField('Require mail to be transmitted via a secure (TLS) connection'),
    optionField('Require CA signed certificate'),
    optionField('Validate certificate hostname'),
  ],
});

const DIRECTIONS = {
  outgoing: { messages: 'Outbound', header: CLOUD_HEADERS.fromInside },
  incoming: { messages: 'Inbound', header: CLOUD_HEADERS.fromOutside },
} as const;

function complianceStep(setup: GoogleSetup, id: keyof typeof DIRECTIONS): GoogleStep {
  const { messages, header } = DIRECTIONS[id];
  const { tokens } = setup;
  return {
    id,
    place: `${GMAIL} › Compliance › Content compliance`,
    fields: [
      valueField('Content compliance', `${routeName(setup)} ${id}`),
      optionField('Email messages to affect', messages),
      optionField('Expressions', 'If ALL of the following match the message'),
      optionField('Advanced content match', 'Full headers, Not contains text'),
      valueField('Content', tokens[id]),
      optionField('Advanced content match', 'Subject, Contains text'),
      valueField('Content', testKeyword(setup)),
      optionField('If the above expressions match', 'Modify message'),
      valueField('Add custom headers: header', header),
      valueField('Add custom headers: value', tokens.proof),
      optionField('Change route', routeName(setup)),
      optionField('Show options: Account types to affect', 'Users, Groups and Unrecognized / Catch-all'),
    ],
  };
}

const gatewayStep = (setup: GoogleSetup): GoogleStep => ({
  id: 'gateway',
  place: `${GMAIL} › Spam, Phishing and Malware › Inbound gateway`,
  fields: [
    optionField('Gateway IPs', describeAddresses(setup)),
    optionField('Automatically detect external IP'),
    optionField(
      'Reject all mail not from gateway IPs',
      setup.onlyFromGateway ? 'on, when the tests have passed' : 'off',
    ),
    optionField('Require TLS for connections from the email gateways listed above'),
  ],
});

const relayStep = (setup: GoogleSetup): GoogleStep => ({
  id: 'relay',
  place: `${GMAIL} › Routing › SMTP relay service`,
  fields: [
    // Delivery reports have no sender, and forwarded messages have an external one.
    optionField('Allowed senders', 'Any addresses'),
    optionField('Only accept mail from the specified IP addresses', describeAddresses(setup)),
    optionField('Require SMTP Authentication'),
    optionField('Require TLS encryption'),
  ],
});
