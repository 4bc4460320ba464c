/**
 * A webmail server's address, its certificate fingerprint and the gateways' credentials for it. Stream
 * `webmail-server/<name>`.
 *
 * A server is added with its one-time token, which the first gateway to connect redeems. All gateways present the same
 * client certificate.
 */
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';

export const webmailServerStream = (name: string): string => `webmail-server/${name}`;

export interface WebmailServerFacts {
  readonly host: string;
  readonly port: number;
  /** SHA-256 of its certificate, hex. */
  readonly fingerprint: string;
  /** The one-time secret, as a token that only `keys` can decrypt. */
  readonly secret: string;
  /** PEM. */
  readonly certificate: string;
  /** The private key (PEM), as a token that only `keys` can decrypt. */
  readonly key: string;
}

export type WebmailServerCommand =
  | {
      readonly type: 'AddWebmailServer';
      readonly name: string;
      readonly server: WebmailServerFacts;
      readonly at: Instant;
    }
  | { readonly type: 'RemoveWebmailServer'; readonly at: Instant };

export type WebmailServerEvent =
  | { readonly type: 'WebmailServerAdded'; readonly server: WebmailServerFacts; readonly at: Instant }
  | { readonly type: 'WebmailServerRemoved'; readonly at: Instant };

export type WebmailServerRefusal = 'already-there' | 'unknown' | 'malformed-name';

export type WebmailServer =
  | { readonly status: 'absent' | 'removed' }
  | { readonly status: 'here'; readonly server: WebmailServerFacts; readonly since: Instant };

const NAME = /^[a-z0-9][a-z0-9-]{0,39}$/;

export const webmailServerDecider: Decider<
  WebmailServerCommand,
  WebmailServerEvent,
  WebmailServer,
  WebmailServerRefusal
> = {
  zero: { status: 'absent' },
  decide,
  evolve: (_before, event) =>
    event.type === 'WebmailServerAdded'
      ? { status: 'here', server: event.server, since: event.at }
      : { status: 'removed' },
  schemas: { WebmailServerAdded: 1, WebmailServerRemoved: 1 },
};

function decide(
  command: WebmailServerCommand,
  state: WebmailServer,
): Decision<WebmailServerEvent, WebmailServerRefusal> {
  const { at } = command;
  if (command.type === 'RemoveWebmailServer')
    return state.status === 'here' ? accept({ type: 'WebmailServerRemoved', at }) : refuse('unknown');
  if (state.status === 'here') return refuse('already-there');
  if (!NAME.test(command.name)) return refuse('malformed-name');
  const { host, port, fingerprint, secret, certificate, key } = command.server;
  return accept({
    type: 'WebmailServerAdded',
    server: { host, port, fingerprint, secret, certificate, key },
    at,
  });
}
