/** Signs in at somebody else's HTTP server, with a password that only `keys` opens (RFC 7617). */
import type { KeysPort } from './port.ts';

interface ServerUser {
  readonly name: string;
  /** A token. */
  readonly password: string;
}

/** The header field; none without a user. */
export async function basicAuthHeader(
  keys: Pick<KeysPort, 'openToken'>,
  user: ServerUser | null,
): Promise<Record<string, string>> {
  if (user === null) return {};
  const password = await keys.openToken({ purpose: 'server-password', token: user.password });
  const pair = Buffer.concat([Buffer.from(`${user.name}:`, 'utf8'), password]);
  return { authorization: `Basic ${pair.toString('base64')}` };
}
