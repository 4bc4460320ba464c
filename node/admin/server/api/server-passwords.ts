/** Passwords and keys for other servers, which are stored as tokens that only the `keys` process can decrypt. */
import type { KeysPort } from '#node/pki/keys/port.ts';

export const sealPassword = (keys: Pick<KeysPort, 'sealToken'>, secret: string): Promise<string> =>
  keys.sealToken({ purpose: 'server-password', data: Buffer.from(secret, 'utf8') });

export const unsealPassword = async (keys: Pick<KeysPort, 'openToken'>, token: string): Promise<string> =>
  Buffer.from(await keys.openToken({ purpose: 'server-password', token })).toString('utf8');
