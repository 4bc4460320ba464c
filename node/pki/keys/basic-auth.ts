/** HTTP Basic authentication (RFC 7617) with a password that only the `keys` process can decrypt. */
import type { KeysPort } from './port.ts';

interface ServerUser {
  readonly name: string;
  /** A sealed token. */
  readonly password: string;
}

/** The Authorization header, or no headers if there is no user. */
export async function basicAuthHeader(
  keys: Pick<KeysPort, 'openToken'>,
  user: ServerUser | null,
): Promise<Record<string, string>> {
  if (user === null) return {};
  const password = await keys.openToken({ purpose: 'server-password', token: user.password });
  const pair = Buffer.concat([Buffer.from(`${user.name}:`, 'utf8'), password]);
  return { authorization: `Basic ${pair.toString('base64')}` };
}
