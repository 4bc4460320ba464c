/** A listener's certificate: PEM files that are reloaded when renewed, an automatically renewed one from our own CA, or none. */

import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { Layout } from '#node/platform/config/layout.ts';
import { readPemFile } from '#node/platform/config/read-text-file.ts';
import type { IgnoredSetting, Settings } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { settingLocation } from '#node/platform/config/start-problem.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { followCertificate, type ServerCertificate } from './certificate-folder.ts';

export interface ListenerCertificate {
  /** Null for a listener without TLS. */
  readonly first: ServerCertificate | null;
  onNew(use: (certificate: ServerCertificate) => void): void;
  stop(): void;
}

type TlsSection = Parameters<typeof configuredCertificate>[1];

const CERTIFICATE_WAIT_MS = 30_000; // How long to wait for the CA at first start. The supervisor then retries.
const POLL_MS = 3000; // An operator who uploads a certificate checks at once whether it is served.

/** Rejects if our CA does not issue one in time, or with the name of the setting whose file is invalid. */
export async function listenerCertificate(
  { settings, layout, log }: { settings: Settings; layout: Layout; log: Log },
  section: TlsSection,
  pollMs: number = POLL_MS,
): Promise<ListenerCertificate> {
  const configured = configuredCertificate(settings, section);
  if (configured)
    return fromFiles(configured, (current) => configuredCertificate(settings, section, current), log, pollMs);
  // `receive` does not wait for our CA. It accepts mail without STARTTLS meanwhile.
  if ((section === 'web' || section === 'publish') && settings[section]?.tls === 'own-ca')
    return fromOwnCa({ web: layout.webTls, publish: layout.publishTls }[section], log);
  return { first: null, onNew: () => {}, stop: () => {} };
}

function fromFiles(
  first: ServerCertificate,
  read: (current: ServerCertificate) => ServerCertificate | null,
  log: Log,
  pollMs: number,
): ListenerCertificate {
  let current = first;
  let lastError = '';
  let use: (certificate: ServerCertificate) => void = () => {};
  const poll = (): void => {
    try {
      const found = read(current);
      if (found === null || (found.cert.equals(current.cert) && found.key.equals(current.key))) return;
      use(found);
      current = found;
      log.info({}, 'the renewed certificate is in use');
    } catch (error) {
      // The files may be half written. Keep the old certificate and retry.
      const { message } = error as Error;
      if (message !== lastError) log.warn({ error: message }, 'could not load the renewed certificate');
      lastError = message;
    }
  };
  const timer = setInterval(poll, pollMs);
  return {
    first,
    onNew: (renew) => {
      use = renew;
    },
    stop: () => clearInterval(timer),
  };
}

async function fromOwnCa(folder: string, log: Log): Promise<ListenerCertificate> {
  const found = Promise.withResolvers<ServerCertificate>();
  let use: (certificate: ServerCertificate) => void = found.resolve;
  const stop = followCertificate(folder, log, (certificate) => use(certificate));
  const timer = setTimeout(
    () => found.reject(new Error('the internal CA has not issued a certificate yet')),
    CERTIFICATE_WAIT_MS,
  );
  try {
    const first = await found.promise;
    return {
      first,
      onNew: (renew) => {
        use = renew;
      },
      stop,
    };
  } catch (error) {
    stop();
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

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
export function invalidCertificateFiles(settings: Settings): IgnoredSetting[] {
  return TLS_SECTIONS.flatMap((section) => {
    try {
      configuredCertificate(settings, section);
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
export function configuredCertificate(
  settings: Settings,
  section: (typeof TLS_SECTIONS)[number],
  current?: ServerCertificate,
): ServerCertificate | null {
  const { tlsCertificate, tlsKey } = settings[section] ?? {};
  if (!tlsCertificate || !tlsKey) return null;
  const refuse = (name: string, path: string, problem: string): never => {
    throw new CertificateFileError({
      place: settingLocation(settings, [section, name]),
      problem: `${path} ${problem}`,
    });
  };
  const read = (name: string, path: string): string => {
    let text: string;
    try {
      text = readPemFile(path);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      return refuse(name, path, code === 'ENOENT' ? 'does not exist' : `cannot be read (${code})`);
    }
    return text.includes('-----BEGIN ') ? text : refuse(name, path, 'is not PEM: convert it with openssl');
  };
  const cert = read('tlsCertificate', tlsCertificate);
  const key = read('tlsKey', tlsKey);
  if (current?.cert.toString() === cert && current.key.toString() === key) return current;
  if (!/-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----/.test(cert)) {
    const found = /PRIVATE KEY-----/.test(cert) ? 'a key and ' : '';
    refuse('tlsCertificate', tlsCertificate, `holds ${found}no certificate`);
  }
  if (!/-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(key)) {
    const found = /CERTIFICATE-----/.test(key) ? 'a certificate and ' : '';
    refuse('tlsKey', tlsKey, `holds ${found}no private key`);
  }
  if (/-----BEGIN ENCRYPTED|Proc-Type: 4,ENCRYPTED/.test(key))
    refuse('tlsKey', tlsKey, 'is password-protected: remove the password with openssl pkey');
  if (!keyMatches(cert, key)) refuse('tlsKey', tlsKey, `is not the key of ${tlsCertificate}`);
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
