/** Reads and checks the certificate and key files that `sealgate.yaml` names for a TLS server. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readPemFile } from '#node/platform/config/read-text-file.ts';
import type { IgnoredSetting, Settings } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { formatSettingLocation } from '#node/platform/config/start-problem.ts';
import type { ServerCertificate } from './certificate-folder.ts';

/** The TLS servers for which `sealgate.yaml` can name PEM files. */
export const TLS_SECTIONS = ['receive', 'web', 'portal', 'publish', 'webmail'] as const;

class CertificateFileError extends SettingsError {
  readonly entry: IgnoredSetting;

  constructor(entry: IgnoredSetting) {
    super(`${entry.place}: ${entry.problem}`);
    this.entry = entry;
  }
}

/**
 * The settings whose files are invalid. After a bad renewal, a running server keeps its previous certificate until that
 * expires.
 */
export function findInvalidCertificateFiles(settings: Settings): IgnoredSetting[] {
  return TLS_SECTIONS.flatMap((section) => {
    try {
      loadConfiguredCertificate(settings, section);
      return [];
    } catch (error) {
      if (error instanceof CertificateFileError) return [error.entry];
      throw error;
    }
  });
}

/**
 * Returns null if no files are configured, and `current` without validating it again if the files are unchanged. Throws
 * SettingsError.
 */
export function loadConfiguredCertificate(
  settings: Settings,
  section: (typeof TLS_SECTIONS)[number],
  current?: ServerCertificate,
): ServerCertificate | null {
  const { tlsCertificate, tlsKey } = settings[section] ?? {};
  if (!tlsCertificate || !tlsKey) return null;
  const fail = (name: string, path: string, problem: string): never => {
    throw new CertificateFileError({
      place: formatSettingLocation(settings, [section, name]),
      problem: `${path} ${problem}`,
    });
  };
  const read = (name: string, path: string): string => {
    let text: string;
    try {
      text = readPemFile(path);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      return fail(name, path, code === 'ENOENT' ? 'does not exist' : `cannot be read (${code})`);
    }
    return text.includes('-----BEGIN ') ? text : fail(name, path, 'is not PEM: convert it with openssl');
  };
  const cert = read('tlsCertificate', tlsCertificate);
  const key = read('tlsKey', tlsKey);
  if (current?.cert.toString() === cert && current.key.toString() === key) return current;
  if (!/-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----/.test(cert)) {
    const found = /PRIVATE KEY-----/.test(cert) ? 'a key and ' : '';
    fail('tlsCertificate', tlsCertificate, `holds ${found}no certificate`);
  }
  if (!/-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(key)) {
    const found = /CERTIFICATE-----/.test(key) ? 'a certificate and ' : '';
    fail('tlsKey', tlsKey, `holds ${found}no private key`);
  }
  if (/-----BEGIN ENCRYPTED|Proc-Type: 4,ENCRYPTED/.test(key))
    fail('tlsKey', tlsKey, 'is password-protected: remove the password with openssl pkey');
  if (!keyMatches(cert, key)) fail('tlsKey', tlsKey, `is not the key of ${tlsCertificate}`);
  return { cert: Buffer.from(cert), key: Buffer.from(key) };
}

/** If OpenSSL cannot parse them here, the server fails later with OpenSSL's own message. */
function keyMatches(cert: string, key: string): boolean {
  try {
    return new X509Certificate(cert).checkPrivateKey(createPrivateKey(key));
  } catch {
    return true;
  }
}
