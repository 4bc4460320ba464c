/**
 * A listener's certificates, all reloaded when they are renewed. In order of precedence: this gateway's PEM files, the
 * certificate that all gateways share, and one from our own CA.
 *
 * A client gets the first that covers the requested name (SNI), otherwise the first. On the portal, a certificate for a
 * domain's own host name takes precedence.
 */

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { createSecureContext, type SecureContext } from 'node:tls';
import type { Layout } from '#node/platform/config/layout.ts';
import { readPemFile } from '#node/platform/config/read-text-file.ts';
import type { IgnoredSetting, Settings } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { formatSettingLocation } from '#node/platform/config/start-problem.ts';
import { readIfExists, readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { poll } from '#node/platform/runtime/poll.ts';
import { type ServerCertificate, watchCertificate } from './certificate-folder.ts';
import { certificatesByHost, hostCertificatesPath, parseHostCertificates } from './host-certificates.ts';
import { isSharedCertificateServer, sharedCertificatePath } from './shared-certificate-file.ts';
import { STRICT_TLS } from './strict-tls.ts';

/** Returns null for a name that gets the default certificate. */
export type CertificateForName = (name: string) => ServerCertificate | null;
export type SniCallback = (
  name: string,
  callback: (error: Error | null, context?: SecureContext) => void,
) => void;

export interface ListenerCertificate {
  /** The options of a TLS server. Null for a listener without TLS. */
  readonly initial: (ServerCertificate & { readonly SNICallback: SniCallback }) | null;
  readonly selectForName: CertificateForName;
  /** Reports each new default certificate. */
  onChange(listener: (certificate: ServerCertificate) => void): void;
  stop(): void;
}

type TlsSection = Parameters<typeof loadConfiguredCertificate>[1];

const POLL_MS = 3000; // An operator who uploads a certificate checks at once whether it is served.
const FIRST_POLL_MS = 100;
const NOTICE_AFTER_MS = 30_000; // The first start has created the CA by then.

/** `createTlsContext` must apply the server's other TLS options too. */
export function createSniCallback(
  selectForName: CertificateForName,
  createTlsContext: (certificate: ServerCertificate) => SecureContext,
): SniCallback {
  const contexts = new WeakMap<ServerCertificate, SecureContext>();
  return (name, callback) => {
    const certificate = selectForName(name);
    if (!certificate) return callback(null);
    try {
      if (!contexts.has(certificate)) contexts.set(certificate, createTlsContext(certificate));
    } catch (error) {
      return callback(error as Error);
    }
    callback(null, contexts.get(certificate));
  };
}

/** Rejects with the name of the setting whose file is invalid. Waits if the only certificate is to come from our CA. */
export async function loadListenerCertificate(
  { settings, layout, log }: { settings: Settings; layout: Layout; log: Log },
  section: TlsSection,
  pollMs: number = POLL_MS,
): Promise<ListenerCertificate> {
  const sources: Record<'files' | 'shared' | 'ownCa', ServerCertificate | null> = {
    files: loadConfiguredCertificate(settings, section),
    shared: null,
    ownCa: null,
  };
  const availableCertificates = (): ServerCertificate[] =>
    Object.values(sources).filter((item) => item !== null);
  let listener: (certificate: ServerCertificate) => void = () => {};

  function update(source: keyof typeof sources, found: ServerCertificate | null): void {
    if (found === sources[source]) return;
    const next = Object.values({ ...sources, [source]: found }).find((item) => item !== null);
    if (next && next !== availableCertificates()[0]) listener(next);
    sources[source] = found;
    if (found) log.info({ source }, 'a new certificate is in use');
  }

  const stopFunctions: (() => void)[] = [];
  function watch(load: () => void): void {
    let lastError = '';
    // The files may be half written. Keep the old certificate and retry.
    const onError = ({ message }: Error): void => {
      if (message !== lastError) log.warn({ error: message }, 'could not load the renewed certificate');
      lastError = message;
    };
    stopFunctions.push(poll(pollMs, async () => load(), onError));
  }

  if (sources.files)
    watch(() => update('files', loadConfiguredCertificate(settings, section, sources.files ?? undefined)));
  if (isSharedCertificateServer(section))
    watch(() =>
      update('shared', readSharedCertificate(sharedCertificatePath(layout, section), sources.shared)),
    );
  let hosts = { text: null as string | null, byName: certificatesByHost([]) };
  if (section === 'portal')
    watch(() => {
      const text = readTextIfExists(hostCertificatesPath(layout, section));
      if (text !== hosts.text) hosts = { text, byName: certificatesByHost(parseHostCertificates(text)) };
    });
  if (
    !sources.files &&
    section !== 'portal' &&
    section !== 'webmail' &&
    settings[section]?.tls === 'own-ca'
  ) {
    stopFunctions.push(watchCertificate(layout[`${section}Tls`], log, (own) => update('ownCa', own)));
    const notice = setTimeout(
      () => log.warn({}, 'waiting for a certificate from the built-in CA'),
      NOTICE_AFTER_MS,
    );
    // `receive` does not wait. It accepts mail without STARTTLS meanwhile.
    while (section !== 'receive' && availableCertificates().length === 0) await sleep(FIRST_POLL_MS);
    clearTimeout(notice);
  }

  const selectForName: CertificateForName = (name) => {
    const hostCertificate = hosts.byName.get(name.toLowerCase());
    if (hostCertificate) return hostCertificate;
    const certificates = availableCertificates();
    const found = certificates.length > 1 ? certificates.find((item) => coversHost(item, name)) : undefined;
    return found && found !== certificates[0] ? found : null;
  };
  const [first] = availableCertificates();
  const options = section === 'web' ? STRICT_TLS : ({ minVersion: 'TLSv1.2' } as const);
  const SNICallback = createSniCallback(selectForName, (item) =>
    createSecureContext({ ...item, ...options }),
  );
  return {
    initial: first ? { ...first, SNICallback } : null,
    selectForName,
    onChange(newListener) {
      listener = newListener;
      const [current] = availableCertificates();
      if (current && current !== first) listener(current); // It arrived while the server was starting.
    },
    stop() {
      for (const stop of stopFunctions) stop();
    },
  };
}

const parsedCertificates = new WeakMap<ServerCertificate, X509Certificate>();

function coversHost(certificate: ServerCertificate, name: string): boolean {
  try {
    if (!parsedCertificates.has(certificate))
      parsedCertificates.set(certificate, new X509Certificate(certificate.cert));
    return parsedCertificates.get(certificate)?.checkHost(name) !== undefined;
  } catch {
    return false; // The client chooses the name, which may be malformed.
  }
}

/** Returns `current` if the file is unchanged. Throws if TLS cannot use it. */
function readSharedCertificate(path: string, current: ServerCertificate | null): ServerCertificate | null {
  const pem = readIfExists(path);
  if (pem === null) return null;
  if (current?.cert.equals(pem)) return current;
  const certificate = { cert: pem, key: pem };
  createSecureContext(certificate);
  return certificate;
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
