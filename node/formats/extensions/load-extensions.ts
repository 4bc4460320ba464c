/**
 * Loads the extensions listed in `sealgate.yaml` into this process or thread.
 *
 * The bytes that were hashed are imported as a `data:` module, so a later change to the file has no effect. Such a
 * module can import only Node built-ins, not packages or other files.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { z } from 'zod';
import { algorithm, readAlgorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { BerCursor } from '#node/formats/crypto/asn1/ber-reader.ts';
import { encodeDer } from '#node/formats/crypto/asn1/der-writer.ts';
import { addCipher, addProfile, findExtensionCipher } from '#node/formats/crypto/cms/extension-registry.ts';
import { findKnownCapability } from '#node/formats/crypto/cms/sending-profiles.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { selfTestCipher } from './cipher-self-test.ts';
import type { Extension, ExtensionProfile } from './extension.ts';
import { ExtensionError } from './extension-error.ts';

const OID = /^[0-2](?:\.(?:0|[1-9]\d{0,15})){2,20}$/;
const functionSchema = z.custom((value) => typeof value === 'function', 'a function');

const schema = z.strictObject({
  version: z.literal(1),
  contentCiphers: z
    .array(
      z.strictObject({
        name: z.string().regex(/^[\w. -]{1,40}$/, 'at most 40 letters and digits'),
        oid: z.string().regex(OID, 'an object identifier with dots'),
        keyBytes: z.union([z.literal(16), z.literal(24), z.literal(32)]),
        nonceBytes: z.int().min(8).max(32),
        authenticated: z.boolean(),
        encrypt: functionSchema,
        decrypt: functionSchema,
      }),
    )
    .max(20)
    .optional(),
  profiles: z
    .array(
      z.strictObject({
        name: z.string().regex(/^own-[a-z0-9-]{1,40}$/, "'own-' with lower-case letters, digits and hyphens"),
        algorithms: z.array(z.string().min(1)).min(1).max(20),
      }),
    )
    .max(20)
    .optional(),
});

/**
 * Validates the default export and tests each cipher, so that faults appear at startup rather than in a message. Throws
 * ExtensionError.
 */
function readExtension(exported: unknown): Extension {
  const parsed = schema.safeParse(exported);
  if (!parsed.success) {
    const [issue] = parsed.error.issues;
    throw new ExtensionError(`its default export is wrong at '${issue?.path.join('.')}': ${issue?.message}`);
  }
  const extension = exported as Extension;
  for (const cipher of extension.contentCiphers ?? []) {
    const problem = selfTestCipher(cipher);
    if (problem !== null) throw new ExtensionError(`the cipher ${cipher.name} ${problem}`);
  }
  return extension;
}

export type ExtensionSettings = Settings['extensions'];

/** Throws ExtensionError, which names the file. */
export async function loadExtensions(extensions: ExtensionSettings): Promise<void> {
  for (const { file, sha256 } of extensions) {
    try {
      const extension = readExtension(await importVerified(file, sha256));
      for (const cipher of extension.contentCiphers ?? []) {
        if (findKnownCapability(cipher.oid)) throw new ExtensionError(`${cipher.oid} is already built in`);
        addCipher(cipher);
      }
      for (const profile of extension.profiles ?? []) registerProfile(profile);
    } catch (error) {
      throw new ExtensionError(`${file}: ${(error as Error).message}`);
    }
  }
}

async function importVerified(file: string, sha256: string): Promise<unknown> {
  const source = readFileSync(file);
  const digest = createHash('sha256').update(source).digest('hex');
  if (digest !== sha256.toLowerCase())
    throw new ExtensionError(
      `its SHA-256 is ${digest}, which does not match sealgate.yaml: review the file before you trust it`,
    );
  const loaded: { default?: unknown } = await import(
    `data:text/javascript;base64,${source.toString('base64')}`
  );
  return loaded.default;
}

function registerProfile({ name, algorithms }: ExtensionProfile): void {
  const capabilities = algorithms.map((nameOrOid) => {
    const builtIn = findKnownCapability(nameOrOid);
    if (builtIn) return builtIn;
    if (findExtensionCipher(nameOrOid) === null)
      throw new ExtensionError(`the profile ${name} names ${nameOrOid}, which is unknown`);
    return readAlgorithm(new BerCursor(encodeDer(algorithm(nameOrOid, 'absent'))));
  });
  addProfile(name, capabilities);
}
