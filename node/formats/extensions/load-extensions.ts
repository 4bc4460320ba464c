/**
 * Loads the extensions that `sealgate.yaml` names into this process or thread.
 *
 * What runs are the octets whose sum was compared, not whatever the file holds a moment later. As a `data:` module they
 * can import parts of Node only: no package and no file beside them.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { algorithm, readAlgorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { BerCursor } from '#node/formats/crypto/asn1/ber-reader.ts';
import { encodeDer } from '#node/formats/crypto/asn1/der-writer.ts';
import { addCipher, addedCipher } from '#node/formats/crypto/cms/added-ciphers.ts';
import { addProfile } from '#node/formats/crypto/cms/added-profiles.ts';
import { knownCapability } from '#node/formats/crypto/cms/sending-profiles.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { AddedProfile } from './extension.ts';
import { ExtensionError } from './extension-error.ts';
import { readExtension } from './read-extension.ts';

export type ExtensionSettings = Settings['extensions'];

/** Throws ExtensionError, which names the file. */
export async function loadExtensions(extensions: ExtensionSettings): Promise<void> {
  for (const { file, sha256 } of extensions) {
    try {
      const extension = readExtension(await moduleIn(file, sha256));
      for (const cipher of extension.contentCiphers ?? []) {
        if (knownCapability(cipher.oid)) throw new ExtensionError(`the gateway has ${cipher.oid} already`);
        addCipher(cipher);
      }
      for (const profile of extension.profiles ?? []) add(profile);
    } catch (error) {
      throw new ExtensionError(`${file}: ${(error as Error).message}`);
    }
  }
}

async function moduleIn(file: string, sha256: string): Promise<unknown> {
  const source = readFileSync(file);
  const sum = createHash('sha256').update(source).digest('hex');
  if (sum !== sha256.toLowerCase())
    throw new ExtensionError(
      `its SHA-256 is ${sum}, another one than sealgate.yaml says: look at the file before you trust it`,
    );
  const made: { default?: unknown } = await import(
    `data:text/javascript;base64,${source.toString('base64')}`
  );
  return made.default;
}

function add({ name, algorithms }: AddedProfile): void {
  const capabilities = algorithms.map((word) => {
    const known = knownCapability(word);
    if (known) return known;
    if (addedCipher(word) === null)
      throw new ExtensionError(`the profile ${name} names ${word}, which nobody knows here`);
    return readAlgorithm(new BerCursor(encodeDer(algorithm(word, 'absent'))));
  });
  addProfile(name, capabilities);
}
