/**
 * What Google Workspace needs beside a gateway: settings of its admin console, in the words of that console, with the values to copy.
 *
 * It has no command line for them, and no certificate names the customer, so that a secret word in a header does.
 * See: support.google.com/a/answer/2614757 (hosts), 1346934 (content compliance), 60730 (inbound gateway), 2956491 (SMTP relay).
 */
import { MARKS } from '#domain/mail/cloud/cloud-routes.ts';
import { type ExchangeSetup, testWord } from './exchange-setup.ts';

export interface GoogleSetup extends Pick<ExchangeSetup, 'name' | 'gatewayHost' | 'mx'> {
  readonly words: Readonly<Record<'proof' | 'outgoing' | 'incoming', string>>;
  /** Mail of its people goes on by way of Google. */
  readonly relays: boolean;
  /** Google refuses mail from the Internet that did not come through the gateway. */
  readonly onlyFromGateway: boolean;
}

/** A line of a form: what it is called there, and what to enter. */
export interface ConsoleField {
  readonly label: string;
  readonly value: string;
  /** Entered as it is; other values are choices. */
  readonly copies: boolean;
}

export const GOOGLE_STEPS = ['host', 'outgoing', 'incoming', 'gateway', 'relay'] as const;

export interface GoogleStep {
  readonly id: (typeof GOOGLE_STEPS)[number];
  /** The way through the menus. */
  readonly place: string;
  readonly fields: readonly ConsoleField[];
}

const GMAIL = 'Apps › Google Workspace › Gmail';

const choose = (label: string, value = 'on'): ConsoleField => ({ label, value, copies: false });
const enter = (label: string, value: string): ConsoleField => ({ label, value, copies: true });

export function googleSteps(setup: GoogleSetup): GoogleStep[] {
  const { name, gatewayHost, mx, words, relays, onlyFromGateway } = setup;
  const host = `Sealgate ${name}`;
  const rule = (id: 'outgoing' | 'incoming', messages: string, header: string): GoogleStep => ({
    id,
    place: `${GMAIL} › Compliance › Content compliance`,
    fields: [
      enter('Content compliance', `${host} ${id}`),
      choose('Email messages to affect', messages),
      choose('Expressions', 'If ALL of the following match the message'),
      choose('Advanced content match', 'Full headers, Not contains text'),
      enter('Content', words[id]),
      choose('Advanced content match', 'Subject, Contains text'),
      enter('Content', testWord(setup)),
      choose('If the above expressions match', 'Modify message'),
      enter('Add custom headers: header', header),
      enter('Add custom headers: value', words.proof),
      choose('Change route', host),
      choose('Show options: Account types to affect', 'Users, Groups and Unrecognized / Catch-all'),
    ],
  });
  const steps: GoogleStep[] = [
    {
      id: 'host',
      place: `${GMAIL} › Hosts › Add route`,
      fields: [
        enter('Name', host),
        choose('Specify email server', 'Single host'),
        enter('Host name', gatewayHost),
        enter('Port', '25'),
        choose('Require mail to be transmitted via a secure (TLS) connection'),
        choose('Require CA signed certificate'),
        choose('Validate certificate hostname'),
      ],
    },
    rule('outgoing', 'Outbound', MARKS.fromInside),
    rule('incoming', 'Inbound', MARKS.fromOutside),
    {
      id: 'gateway',
      place: `${GMAIL} › Spam, Phishing and Malware › Inbound gateway`,
      fields: [
        choose('Gateway IPs', `the public addresses of ${gatewayHost}`),
        choose('Automatically detect external IP'),
        choose(
          'Reject all mail not from gateway IPs',
          onlyFromGateway ? 'on, when the tests have passed' : 'off',
        ),
        choose('Require TLS for connections from the email gateways listed above'),
      ],
    },
    {
      id: 'relay',
      place: `${GMAIL} › Routing › SMTP relay service`,
      fields: [
        // Reports of mail systems have no sender, and forwarded mail has a foreign one.
        choose('Allowed senders', 'Any addresses'),
        choose('Only accept mail from the specified IP addresses', `the public addresses of ${gatewayHost}`),
        choose('Require SMTP Authentication'),
        choose('Require TLS encryption'),
      ],
    },
  ];
  const isNeeded = ({ id }: GoogleStep): boolean =>
    id === 'incoming' ? mx === 'cloud' : id === 'relay' ? relays : true;
  return steps.filter(isNeeded);
}
