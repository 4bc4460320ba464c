/** The PEM files that `sealgate.yaml` names for a TLS server, or the setting whose file is not what it should be. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readPemFile } from '#node/platform/config/read-text-file.ts';
import type { IgnoredSetting, Settings } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { settingPlace } from '#node/platform/config/start-problem.ts';
import type { ServerCertificate } from './certificate-folder.ts';

export const TLS_PARTS = ['receive', 'web', 'portal', 'publish', 'webmail'] as const;

class WrongFile extends SettingsError {
  readonly entry: IgnoredSetting;

  constructor(entry: IgnoredSetting) {
    super(`${entry.place}: ${entry.problem}`);
    this.entry = entry;
  }
}

/** A server that runs goes on with its former certificate when a renewal has left such a file, until that one ends. */
export function wrongCertificateFiles(settings: Settings): IgnoredSetting[] {
  return TLS_PARTS.flatMap((part) => {
    try {
      givenCertificate(settings, part);
      return [];
    } catch (error) {
      if (error instanceof WrongFile) return [error.entry];
      throw error;
    }
  });
}

/** Null when the part names no files. `known` is not examined again when the files still hold it. Throws SettingsError. */
export function givenCertificate(
  settings: Settings,
  part: (typeof TLS_PARTS)[number],
  known?: ServerCertificate,
): ServerCertificate | null {
  const { tlsCertificate, tlsKey } = settings[part] ?? {};
  if (!tlsCertificate || !tlsKey) return null;
  const refuse = (name: string, path: string, problem: string): never => {
    throw new WrongFile({ place: settingPlace(settings, [part, name]), problem: `${path} ${problem}` });
  };
  const read = (name: string, path: string): string => {
    let text: string;
    try {
      text = readPemFile(path);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      return refuse(name, path, code === 'ENOENT' ? 'is not there' : `cannot be read (${code})`);
    }
    return text.includes('-----BEGIN ') ? text : refuse(name, path, 'is not PEM: convert it with openssl');
  };
  const cert = read('tlsCertificate', tlsCertificate);
  const key = read('tlsKey', tlsKey);
  if (known?.cert.toString() === cert && known.key.toString() === key) return known;
  if (!/-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----/.test(cert))
    refuse(
      'tlsCertificate',
      tlsCertificate,
      `holds ${/PRIVATE KEY-----/.test(cert) ? 'a key and ' : ''}no certificate`,
    );
  if (!/-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(key))
    refuse(
      'tlsKey',
      tlsKey,
      `holds ${/CERTIFICATE-----/.test(key) ? 'a certificate and ' : ''}no private key`,
    );
  if (/-----BEGIN ENCRYPTED|Proc-Type: 4,ENCRYPTED/.test(key))
    refuse('tlsKey', tlsKey, 'has a password: take it off with openssl pkey');
  if (!belongs(cert, key)) refuse('tlsKey', tlsKey, `is not the key of ${tlsCertificate}`);
  return { cert: Buffer.from(cert), key: Buffer.from(key) };
}

/** What OpenSSL cannot read here fails in the server, with its own words. */
function belongs(cert: string, key: string): boolean {
  try {
    return new X509Certificate(cert).checkPrivateKey(createPrivateKey(key));
  } catch {
    return true;
  }
}
