/**
 * The shared passwords and CA files in the vault, each sealed like any other server's password. Unlike an event, an
 * entry needs no log format, and a replaced password is erased.
 *
 * A bundle of CAs can exceed the size of an entry. Its further parts are written first, under the digest of the version.
 */
import { hash } from 'node:crypto';
import { z } from 'zod';
import { sealPassword, unsealPassword } from '#node/admin/server/api/server-passwords.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { VaultPort } from '#node/storage/ledger/port.ts';

const PREFIX = 'shared-secret/';
const PART_PREFIX = 'shared-secret-part/';
const PART_CHARS = 16_000; // `keys` seals at most 20,000 bytes.

const sealedSchema = z.object({
  changedAtMs: z.number(),
  gateway: z.string(),
  /** Covers the name, so that an entry cannot be moved to another server's name. */
  digest: z.string(),
  /** The content in base64 is split into parts. */
  firstPart: z.string(),
  furtherParts: z.int(),
});

export interface SecretVersion {
  readonly content: Buffer;
  readonly changedAtMs: number;
}

export interface VaultSecret extends SecretVersion {
  /** The gateway that shared this version. */
  readonly gateway: string;
  readonly token: Buffer;
  readonly partNames: readonly string[];
}

const hashVersion = (name: string, { content, changedAtMs }: SecretVersion): string =>
  hash('sha256', JSON.stringify([name, changedAtMs, content.toString('base64')]));

const listPartNames = (digest: string, length: number): string[] =>
  Array.from({ length }, (_, i) => `${PART_PREFIX}${digest}/${i + 1}`);

/** `ownName` is this gateway's name. */
export function createSecretVault(
  vault: VaultPort,
  keys: Pick<KeysPort, 'sealToken' | 'openToken'>,
  ownName: string,
) {
  const opened = new Map<string, VaultSecret>();
  const seal = async (text: string): Promise<Buffer> => Buffer.from(await sealPassword(keys, text));
  const unseal = (token: Uint8Array): Promise<string> => unsealPassword(keys, Buffer.from(token).toString());

  async function open(name: string, token: Buffer): Promise<VaultSecret> {
    const { changedAtMs, gateway, digest, firstPart, furtherParts } = sealedSchema.parse(
      JSON.parse(await unseal(token)),
    );
    const partNames = listPartNames(digest, furtherParts);
    let base64 = firstPart;
    for (const partName of partNames) {
      const part = await vault.get(partName);
      if (part === null) throw new Error('the entry in the vault is incomplete');
      base64 += await unseal(part);
    }
    const version = { content: Buffer.from(base64, 'base64'), changedAtMs };
    if (hashVersion(name, version) !== digest)
      throw new Error('the entry in the vault belongs to another name');
    return { ...version, gateway, token, partNames };
  }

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
      const secret = await open(name, Buffer.from(stored));
      opened.set(name, secret);
      return secret;
    },
    /** Has no effect if another gateway has changed the entry since it was `current`. */
    async replace(name: string, current: VaultSecret | null, next: SecretVersion): Promise<void> {
      const digest = hashVersion(name, next);
      const [firstPart = '', ...parts] =
        next.content.toString('base64').match(new RegExp(`.{1,${PART_CHARS}}`, 'g')) ?? [];
      for (const [i, partName] of listPartNames(digest, parts.length).entries())
        await vault.put(partName, await seal(parts[i]!), { onlyIfAbsent: true });
      const { changedAtMs } = next;
      const token = await seal(
        JSON.stringify({ changedAtMs, gateway: ownName, digest, firstPart, furtherParts: parts.length }),
      );
      if (!current) await vault.put(PREFIX + name, token, { onlyIfAbsent: true });
      else if (await vault.replace(PREFIX + name, current.token, token))
        for (const partName of current.partNames) await vault.delete(partName);
    },
  };
}
