/**
 * A webmail server's address, its certificate fingerprint and the gateways' credentials for it. Stream
 * `webmail-server/<name>`.
 *
 * A server is added with its one-time token, which the first gateway to connect redeems. All gateways present the same
 * client certificate.
 */
import { accept, type Decider, type Instant, refuse, type Timed } from '#domain/kernel/decider.ts';

export const webmailServerStream = (name: string): string => `webmail-server/${name}`;

export interface WebmailServerDetails {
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

export type WebmailServerCommand = Timed<
  | { type: 'AddWebmailServer'; name: string; server: WebmailServerDetails }
  /** Adds the server or replaces it atomically, so that one is always available. */
  | { type: 'ReplaceWebmailServer'; name: string; server: WebmailServerDetails }
  | { type: 'RemoveWebmailServer' }
>;

export type WebmailServerEvent = Timed<
  { type: 'WebmailServerAdded'; server: WebmailServerDetails } | { type: 'WebmailServerRemoved' }
>;

/** `active`: the server has been added and not removed. */
export type WebmailServer =
  | { readonly status: 'absent' | 'removed' }
  | { readonly status: 'active'; readonly server: WebmailServerDetails; readonly since: Instant };

const NAME = /^[a-z0-9][a-z0-9-]{0,39}$/;

export const webmailServerDecider: Decider<
  WebmailServerCommand,
  WebmailServerEvent,
  WebmailServer,
  'already-there' | 'unknown' | 'malformed-name'
> = {
  initialState: { status: 'absent' },
  schemas: { WebmailServerAdded: 1, WebmailServerRemoved: 1 },

  decide(command, state) {
    const { at } = command;
    if (command.type === 'RemoveWebmailServer')
      return state.status === 'active' ? accept({ type: 'WebmailServerRemoved', at }) : refuse('unknown');
    if (state.status === 'active' && command.type === 'AddWebmailServer') return refuse('already-there');
    if (!NAME.test(command.name)) return refuse('malformed-name');
    const { host, port, fingerprint, secret, certificate, key } = command.server;
    return accept({
      type: 'WebmailServerAdded',
      server: { host, port, fingerprint, secret, certificate, key },
      at,
    });
  },

  evolve: (_state, event) =>
    event.type === 'WebmailServerAdded'
      ? { status: 'active', server: event.server, since: event.at }
      : { status: 'removed' },
};
