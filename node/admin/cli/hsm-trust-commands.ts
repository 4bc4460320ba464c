/** `sealgate hsm key`, `hsm trust`, `hsm trusted`, `hsm distrust`: which other tokens this one gives its sealing keys to. */
import { createPublicKey } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import type { MasterKeyStatus } from '#node/admin/features/pki/master-key/master-key-service.ts';
import { AddonError, ensureAddon } from '#node/pki/hsm/addon.ts';
import { keyFingerprint, typedFingerprint } from '#node/pki/hsm/key-fingerprint.ts';
import { HsmError } from '#node/pki/hsm/port.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { CommandFailed } from './admin-client.ts';
import { askSecret } from './ask-secret.ts';
import { type Command, outFile, table, UsageError } from './command.ts';
import { refuseForeignProgram } from './guard-root.ts';
import { askHsm, hsmSettingsOf } from './hsm-commands.ts';

export const hsmKey: Command = {
  usage: 'hsm key --out FILE',
  does: 'writes the public key by which other tokens send sealing keys to this one; for their `hsm trust`',
  options: ['out'],
  async run(context) {
    const out = outFile(context);
    const der = await askHsm(context, (port) => port.wrappingKey({}));
    const key = createPublicKey({ key: Buffer.from(der), type: 'spki', format: 'der' });
    writeFileSync(out, key.export({ type: 'spki', format: 'pem' }));
    const sha256 = keyFingerprint(der);
    context.print({ out, sha256 }, [`written: ${out}`, `SHA-256: ${sha256}`]);
    return true;
  },
};

/** A file, or the key itself as Base64 of its SubjectPublicKeyInfo; gives that. */
function givenKey(word: string): Buffer {
  const content = existsSync(word) ? readFileSync(word) : Buffer.from(word, 'base64');
  try {
    const key = content.includes('-----BEGIN')
      ? createPublicKey(content)
      : createPublicKey({ key: content, type: 'spki', format: 'der' });
    return key.export({ type: 'spki', format: 'der' });
  } catch {
    throw new UsageError(`${word}: neither a file with a public key nor a key`);
  }
}

type Officer = typeof import('#node/pki/hsm/thread/trust-key.ts');

/** Shows which key it is about, then asks for the PIN. */
async function asOfficer<T>(sha256: string, act: (officer: Officer, soPin: string) => T): Promise<T> {
  try {
    ensureAddon();
    const officer = await import('#node/pki/hsm/thread/trust-key.ts'); // The package may not be there.
    process.stderr.write(`SHA-256 of the key: ${sha256}\n`);
    return act(officer, await askSecret('PIN of the security officer'));
  } catch (error) {
    if (error instanceof HsmError || error instanceof AddonError) throw new CommandFailed(error.message);
    throw error;
  }
}

function tokenOf(settings: Settings): { module: string; token: string } {
  const { module, token } = hsmSettingsOf(settings);
  refuseForeignProgram(settings, module);
  return { module, token };
}

export const hsmTrust: Command = {
  usage: 'hsm trust FILE|KEY',
  does: 'lets this token give its sealing keys to the token with this key; asks for the PIN of the security officer',
  async run({ settings, words: [word], print }) {
    if (word === undefined) throw new UsageError('a file or a key is needed');
    const token = tokenOf(settings);
    const key = givenKey(word);
    const isNew = await asOfficer(keyFingerprint(key), ({ trustKey }, soPin) => trustKey(token, soPin, key));
    print({ trusted: true, isNew }, [
      isNew ? 'The token trusts this key.' : 'The token trusts this key already.',
    ]);
    return true;
  },
};

export const hsmTrusted: Command = {
  usage: 'hsm trusted',
  does: 'the keys that this token gives its sealing keys to, and whose they are',
  async run(context) {
    const trusted = await askHsm(context, (port) => port.trustedKeys({}));
    const home = await context.admin.query<MasterKeyStatus>('keyHome.status').catch((error: unknown) => {
      if (error instanceof CommandFailed) return null;
      throw error;
    });
    const rows = trusted.map(keyFingerprint).map((sha256) => ({
      sha256,
      gateways: home?.gateways.filter((one) => one.sha256 === sha256).map(({ name }) => name) ?? null,
    }));
    const cells = rows.map(({ sha256, gateways }) => [
      sha256,
      gateways === null ? 'not known now' : gateways.join(', ') || 'no gateway of this cluster',
    ]);
    context.print(
      rows,
      rows.length > 0 ? table(['SHA-256', 'token of'], cells) : ['The token trusts no key.'],
    );
    return true;
  },
};

export const hsmDistrust: Command = {
  usage: 'hsm distrust FINGERPRINT…',
  does: 'withdraws `hsm trust`, by the SHA-256 that `hsm trusted` shows, or by file or key; asks for the PIN of the security officer',
  async run({ settings, words, print }) {
    const [word] = words;
    if (word === undefined) throw new UsageError('a SHA-256 of `hsm trusted`, a file or a key is needed');
    const token = tokenOf(settings);
    const sha256 = typedFingerprint(words.join('')) ?? keyFingerprint(givenKey(words.join(' ')));
    const wasTrusted = await asOfficer(sha256, ({ distrustKey }, soPin) => distrustKey(token, soPin, sha256));
    if (!wasTrusted)
      throw new CommandFailed('The token does not trust this key: see `sealgate hsm trusted`.');
    print({ trusted: false }, [
      'The token no longer trusts this key. The other token keeps the keys that it has got.',
    ]);
    return true;
  },
};
