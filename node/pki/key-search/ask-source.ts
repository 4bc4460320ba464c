/** One question to one source, by its protocol. Never rejects for the network's sake. */
import type { KeySource } from '#domain/pki/partners/key-search.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { Asking, SourceAnswer } from './answer.ts';
import { askDirectory } from './ask-directory.ts';
import { askDnsKeys } from './ask-dns.ts';
import { askHkp, askVerifyingServer } from './ask-key-server.ts';
import { askWebDirectory } from './ask-web-directory.ts';

/** Whether it can be asked for an OpenPGP key by fingerprint. */
export const isKeyServer = ({ kind }: KeySource): boolean => kind === 'hkp' || kind === 'vks';

export async function askSource(
  source: KeySource,
  keys: Pick<KeysPort, 'openToken'>,
  asking: Asking,
): Promise<SourceAnswer> {
  switch (source.kind) {
    case 'wkd':
      return askWebDirectory(asking);
    case 'dane':
      return askDnsKeys(asking);
    case 'hkp':
      return askHkp(source, asking);
    case 'vks':
      return askVerifyingServer(source, asking);
    case 'ldap': {
      const token = source.user?.password ?? null;
      const password = token && (await keys.openToken({ purpose: 'server-password', token }));
      return askDirectory(source, password && Buffer.from(password).toString('utf8'), asking);
    }
  }
}
