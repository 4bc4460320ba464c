/**
 * The shared passwords and CA files in the vault, each sealed like any other server's password. Unlike an event, an
 * entry needs no log format, and a replaced password is erased.
 */
import { z } from 'zod';
import { sealPassword, unsealPassword } from '#node/admin/server/api/server-passwords.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { VaultPort } from '#node/storage/ledger/port.ts';

const PREFIX = 'shared-secret/';

/** The name is sealed too, so that an entry cannot be moved to another server's name. */
const sealedSchema = z.object({ name: z.string(), content: z.base64(), changedAtMs: z.number() });

export interface SecretVersion {
  readonly content: Buffer;
  readonly changedAtMs: number;
}

export interface VaultSecret extends SecretVersion {
  readonly token: Buffer;
}

export function createSecretVault(vault: VaultPort, keys: Pick<KeysPort, 'sealToken' | 'openToken'>) {
  const opened = new Map<string, VaultSecret>();
  return {
    /** The names that have reached this gateway. */
    async names(): Promise<string[]> {
      return (await vault.names(PREFIX)).map((name) => name.slice(PREFIX.length));
    },
    async get(name: string): Promise<VaultSecret | null> {
      const stored = await vault.get(PREFIX + name);
      if (stored === null) return null;
      const cached = opened.get(name);
      if (cached?.token.equals(stored)) return cached;
      const token = Buffer.from(stored);
      const sealed = sealedSchema.parse(JSON.parse(await unsealPassword(keys, token.toString())));
      if (sealed.name !== name) throw new Error('the entry in the vault belongs to another name');
      const secret = {
        token,
        content: Buffer.from(sealed.content, 'base64'),
        changedAtMs: sealed.changedAtMs,
      };
      opened.set(name, secret);
      return secret;
    },
    /** Does nothing if another gateway has changed the entry since it was `current`. */
    async replace(name: string, current: VaultSecret | null, next: SecretVersion): Promise<void> {
      const sealed = { name, content: next.content.toString('base64'), changedAtMs: next.changedAtMs };
      const token = Buffer.from(await sealPassword(keys, JSON.stringify(sealed)));
      if (current) await vault.replace(PREFIX + name, current.token, token);
      else await vault.put(PREFIX + name, token, { onlyIfAbsent: true });
    },
  };
}
