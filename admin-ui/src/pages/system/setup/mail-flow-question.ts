/** The second step of the setup wizard: the servers upstream and downstream of the gateway. */

import { splitList } from '#ui/components/use-form.ts';
import { type Question, radioField, type StepValues, textField } from './question.ts';
import type { Answers, SetupState } from './use-setup.ts';

type FieldName =
  | 'server'
  | 'serverHost'
  | 'peers'
  | 'serverTls'
  | 'inbound'
  | 'filterPeers'
  | 'hop'
  | 'relayHost'
  | 'relayTls'
  | 'address'
  | 'insidePort'
  | 'outsidePort'
  | 'partner';
type Values = StepValues<FieldName>;
type Server = Extract<NonNullable<Answers['mailServer']>, { host: string }>;

const SMTP_PORT = 25;
const TLS_MODES = ['opportunistic', 'mandatory', 'verified', 'none'];
const ADVANCED = { isAdvanced: true };

const isCloud = ({ server }: Values): boolean => server === 'exchange-online' || server === 'google';

/** Accepts `host`, `host:port`, an IPv6 address and `[address]:port`. */
function parseServer(text: string): { host: string; port: number } {
  const [, bracketed, plain, port] = /^(?:\[(.+)\]|([^:]+))(?::(\d+))?$/.exec(text.trim()) ?? [];
  return { host: bracketed ?? plain ?? text.trim(), port: Number(port ?? SMTP_PORT) };
}

function formatServer({ host, port }: Pick<Server, 'host' | 'port'>): string {
  if (port === SMTP_PORT) return host;
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Empty unless the text is a single IP address. */
const ipAddressOrEmpty = (text = ''): string =>
  /^(?:\d+(?:\.\d+){3}|[\da-f]*:[\da-f:]+)$/i.test(text) ? text : '';

/** A mail server usually sends from the address that it receives on. */
const defaultPeers = ({ serverHost }: Values): string => ipAddressOrEmpty(parseServer(serverHost).host);

/** A spam filter usually handles both directions. */
const defaultRelay = ({ inbound, filterPeers }: Values): string =>
  inbound === 'filter' ? ipAddressOrEmpty(splitList(filterPeers)[0]) : '';

function toMailServerAnswer(values: Values): Answers['mailServer'] {
  if (isCloud(values)) return { kind: values.server as 'exchange-online' | 'google' };
  return {
    kind: values.server as Server['kind'],
    ...parseServer(values.serverHost),
    tls: values.serverTls as Server['tls'],
    peers: splitList(values.peers.trim() || defaultPeers(values)),
  };
}

function toInboundAnswer(values: Values): Answers['inbound'] {
  if (isCloud(values)) return null;
  return values.inbound === 'filter'
    ? { kind: 'filter', peers: splitList(values.filterPeers) }
    : { kind: 'internet' };
}

/** Null leaves the choice to the gateway, which then keeps the listeners of a production gateway as they are. */
function toListenAnswer(values: Values, { listen, tryOut: isDemo }: SetupState): Answers['listen'] {
  const address = values.address.trim();
  const isSpecified = [address, values.insidePort, values.outsidePort].some((value) => value !== '');
  if (!isSpecified && !(isDemo && isCloud(values))) return null;
  return {
    address: address || listen.address,
    insidePort: Number(values.insidePort || listen.insidePort),
    outsidePort: Number(values.outsidePort || listen.outsidePort),
  };
}

export const mailFlowQuestion: Question<FieldName> = {
  isTestable: true,
  isAnswered: ({ mailServer }) => Boolean(mailServer),

  initialValues({ answers: { mailServer, inbound, nextHop, listen } }) {
    const server = mailServer && 'host' in mailServer ? mailServer : null;
    const relay = nextHop?.kind === 'relay' ? nextHop : null;
    return {
      server: mailServer?.kind ?? 'postfix',
      serverHost: server ? formatServer(server) : '',
      peers: server?.peers.join(', ') ?? '',
      serverTls: server?.tls ?? 'opportunistic',
      inbound: inbound?.kind ?? 'filter',
      filterPeers: inbound?.kind === 'filter' ? inbound.peers.join(', ') : '',
      hop: nextHop?.kind ?? 'mx',
      relayHost: relay ? formatServer(relay) : '',
      relayTls: relay?.tls ?? 'opportunistic',
      address: listen?.address ?? '',
      insidePort: String(listen?.insidePort ?? ''),
      outsidePort: String(listen?.outsidePort ?? ''),
      partner: '',
    };
  },

  fields(values, { listen }) {
    const isOwnServer = !isCloud(values);
    const hasRelay = values.hop === 'relay';
    return [
      radioField('server', ['postfix', 'exchange', 'other', 'exchange-online', 'google']),
      isOwnServer && textField('serverHost', ['mailServer.host', 'mailServer.port']),
      isOwnServer && textField('peers', ['mailServer.peers'], { placeholder: defaultPeers(values) }),
      isOwnServer && radioField('inbound', ['filter', 'internet']),
      isOwnServer &&
        (values.inbound === 'filter'
          ? textField('filterPeers', ['inbound.peers'])
          : { name: 'finding.no-spam-filter', type: 'notice', tone: 'warn' }),
      radioField('hop', ['mx', 'relay']),
      hasRelay &&
        textField('relayHost', ['nextHop.host', 'nextHop.port'], { placeholder: defaultRelay(values) }),
      isOwnServer && radioField('serverTls', TLS_MODES, ADVANCED),
      hasRelay && radioField('relayTls', TLS_MODES, ADVANCED),
      textField('address', ['listen.address'], { ...ADVANCED, placeholder: listen.address }),
      textField('insidePort', ['listen.insidePort'], { ...ADVANCED, placeholder: String(listen.insidePort) }),
      // `listen` itself is invalid if both ports are the same.
      textField('outsidePort', ['listen.outsidePort', 'listen'], {
        ...ADVANCED,
        placeholder: String(listen.outsidePort),
      }),
      textField('partner', ['partner'], ADVANCED),
    ];
  },

  toAnswers: (values, state) => ({
    mailServer: toMailServerAnswer(values),
    inbound: toInboundAnswer(values),
    nextHop:
      values.hop === 'mx'
        ? { kind: 'mx' }
        : {
            kind: 'relay',
            ...parseServer(values.relayHost.trim() || defaultRelay(values)),
            tls: values.relayTls as Server['tls'],
          },
    listen: toListenAnswer(values, state),
  }),
};
