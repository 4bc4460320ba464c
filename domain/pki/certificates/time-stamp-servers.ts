/**
 * The time-stamping authorities (RFC 3161) for our signatures, tried in the order in which they were added.
 *
 * Stream `policy/time-stamps`. The rules decide which signatures are stamped (`timeStamp` in the `sign` action).
 */
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import { accept, type Decider, refuse, type Timed } from '#domain/kernel/decider.ts';

export const TIME_STAMP_STREAM = 'policy/time-stamps';

export interface TimeStampServer {
  /** An HTTP or HTTPS URL, which also identifies the server. */
  readonly url: string;
  /** HTTP Basic credentials, if any. `password` is a sealed token that only the `keys` process can decrypt. */
  readonly user: { readonly name: string; readonly password: string } | null;
  /** The time-stamp policy as a dotted OID, or null for the server's default. */
  readonly policy: string | null;
  /** CA certificates (DER) trusted, in addition to the trust anchors, for this server's time stamps and its TLS. */
  readonly trusted: readonly Base64Url[];
}

export type TimeStampCommand = Timed<
  ({ type: 'SetTimeStampServer' } & TimeStampServer) | { type: 'RemoveTimeStampServer'; url: string }
>;

export type TimeStampEvent = Timed<
  ({ type: 'TimeStampServerSet' } & TimeStampServer) | { type: 'TimeStampServerRemoved'; url: string }
>;

type Refusal = 'unknown' | 'malformed' | 'too-many';

export interface TimeStampServers {
  readonly servers: readonly TimeStampServer[];
  /** Version of the stream. */
  readonly version: number;
}

/** A primary server and some fallbacks. */
const SERVERS_MAX = 5;
const TRUSTED_MAX = 10;
const URL_WITHOUT_CREDENTIALS = /^https?:\/\/[^\s/?#@]+(?:[/?#]\S*)?$/;
const DOTTED_OID = /^[0-2](\.\d{1,20}){1,20}$/;

export const timeStampDecider: Decider<TimeStampCommand, TimeStampEvent, TimeStampServers, Refusal> = {
  initialState: { servers: [], version: 0 },
  schemas: { TimeStampServerSet: 1, TimeStampServerRemoved: 1 },

  decide(command, { servers }) {
    const existing = servers.find((server) => server.url === command.url);
    if (command.type === 'RemoveTimeStampServer') {
      if (!existing) return refuse('unknown');
      return accept({ type: 'TimeStampServerRemoved', url: command.url, at: command.at });
    }
    const { url, user, policy, trusted, at } = command;
    if (!URL_WITHOUT_CREDENTIALS.test(url) || trusted.length > TRUSTED_MAX) {
      return refuse('malformed');
    }
    if (policy !== null && !DOTTED_OID.test(policy)) return refuse('malformed');
    if (!existing && servers.length >= SERVERS_MAX) return refuse('too-many');
    const server: TimeStampServer = { url, user, policy, trusted };
    if (JSON.stringify(existing) === JSON.stringify(server)) return accept();
    return accept({ type: 'TimeStampServerSet', ...server, at });
  },

  evolve(state, event) {
    const version = state.version + 1;
    const { servers } = state;
    if (event.type === 'TimeStampServerRemoved') {
      return { version, servers: servers.filter(({ url }) => url !== event.url) };
    }
    const { url, user, policy, trusted } = event;
    const server: TimeStampServer = { url, user, policy, trusted };
    const index = servers.findIndex((other) => other.url === url);
    return { version, servers: index < 0 ? [...servers, server] : servers.with(index, server) };
  },
};
