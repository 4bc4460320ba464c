/**
 * A listener's certificates, all reloaded when they are renewed or the settings change. In order of precedence: this gateway's PEM files, the
 * certificate that all gateways share, and one from our own CA.
 *
 * A client gets the first that covers the requested name (SNI), otherwise the first. On the portal, a certificate for a
 * domain's own host name takes precedence.
 */

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContext } from 'node:tls';
import type { Layout } from '#node/platform/config/layout.ts';
import { readPemFile } from '#node/platform/config/read-text-file.ts';
import type { IgnoredSetting, Settings } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { formatSettingLocation } from '#node/platform/config/start-problem.ts';
import { readIfExists, readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { poll } from '#node/platform/runtime/poll.ts';
import { beginWait } from '#node/platform/runtime/start-status.ts';
import { type ServerCertificate, watchCertificate } from './certificate-folder.ts';
import { certificatesByHost, hostCertificatesPath, parseHostCertificates } from './host-certificates.ts';
import { sharedCertificatePath } from './shared-certificate-file.ts';
import { STRICT_TLS } from './strict-tls.ts';

/** Returns null for a name that gets the default certificate. */
export type CertificateForName = (name: string) => ServerCertificate | null;
export type SniCallback = (
  name: string,
  callback: (error: Error | null, context?: SecureContext) => void,
) => void;

export interface ListenerCertificate {
  /** The default certificate at the start. Null for a listener without TLS. */
  readonly initial: ServerCertificate | null;
  readonly selectForName: CertificateForName;
  readonly SNICallback: SniCallback;
  /** Reports each new default certificate, or null if TLS is turned off. The listener throws if it cannot use it. */
  onChange(listener: CertificateListener): void;
  /** Resolves once the server presents the certificate that these settings name. Rejects like `loadListenerCertificate`. */
  reload(settings: Settings): Promise<void>;
  stop(): void;
}

type CertificateListener = (certificate: ServerCertificate | null) => unknown;

/** In order of precedence. */
type Sources = Readonly<Record<'files' | 'shared' | 'ownCa', ServerCertificate | null>>;

type TlsSection = Parameters<typeof loadConfiguredCertificate>[1];

const POLL_MS = 3000; // An operator who uploads a certificate checks at once whether it is served.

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
  let currentSettings = { ...settings, [section]: { ...settings[section] } }; // A reload changes `settings` in place.
  let sources: Sources = { files: loadConfiguredCertificate(settings, section), shared: null, ownCa: null };
  let inUse = sources.files;
  let listener: CertificateListener = () => {};
  /** The listener's result for the certificate in use. */
  let switched: unknown;
  let stopWatchingOwnCa: (() => void) | null = null;
  const availableCertificates = (from = sources): ServerCertificate[] =>
    Object.values(from).filter((item) => item !== null);

  /** Throws, and changes nothing, if the server cannot use the new default certificate. */
  function update(found: Partial<Sources>, nextSettings = currentSettings): void {
    const nextSources = { ...sources, ...found };
    // TLS stays on, with the previous certificate, until the built-in CA has issued one.
    const [next = findOwnCaFolder(nextSettings, layout, section) ? inUse : null] =
      availableCertificates(nextSources);
    if (next !== inUse) {
      switched = listener(next);
      log.info({}, next ? 'a new certificate is in use' : 'there is no certificate; TLS is off');
    }
    inUse = next;
    sources = nextSources;
    currentSettings = nextSettings;
  }

  function followOwnCa(): void {
    const folder = findOwnCaFolder(currentSettings, layout, section);
    if (folder !== null) {
      stopWatchingOwnCa ??= watchCertificate(folder, log, (ownCa) => update({ ownCa }));
      return;
    }
    stopWatchingOwnCa?.();
    stopWatchingOwnCa = null;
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

  const loadFiles = (from: Settings): ServerCertificate | null =>
    loadConfiguredCertificate(from, section, sources.files ?? undefined);
  function reloadFiles(next: Settings): ServerCertificate | null {
    try {
      return loadFiles(next);
    } catch (error) {
      // A bad renewal of unchanged files must not fail a change of other settings.
      if (isSameFiles(next, currentSettings, section)) return sources.files;
      throw error;
    }
  }
  const loadShared = (): ServerCertificate | null =>
    readSharedCertificate(sharedCertificatePath(layout, section), sources.shared);
  watch(() => update({ files: loadFiles(currentSettings) }));
  watch(() => update({ shared: loadShared() }));
  let hosts = { text: null as string | null, byName: certificatesByHost([]) };
  if (section === 'portal')
    watch(() => {
      const text = readTextIfExists(hostCertificatesPath(layout, section));
      if (text !== hosts.text) hosts = { text, byName: certificatesByHost(parseHostCertificates(text)) };
    });
  const initialFolder = findOwnCaFolder(settings, layout, section);
  // `receive` does not wait, and accepts mail without STARTTLS meanwhile.
  if (initialFolder !== null && section !== 'receive' && availableCertificates().length === 0)
    update({ ownCa: await awaitOwnCaCertificate(initialFolder, log) });
  followOwnCa();

  const selectForName: CertificateForName = (name) => {
    const hostCertificate = hosts.byName.get(name.toLowerCase());
    if (hostCertificate) return hostCertificate;
    const certificates = availableCertificates();
    const found = certificates.length > 1 ? certificates.find((item) => coversHost(item, name)) : undefined;
    return found && found !== certificates[0] ? found : null;
  };
  const initial = inUse;
  const options = section === 'web' ? STRICT_TLS : ({ minVersion: 'TLSv1.2' } as const);
  const SNICallback = createSniCallback(selectForName, (item) =>
    createSecureContext({ ...item, ...options }),
  );
  return {
    initial,
    selectForName,
    SNICallback,
    onChange(newListener) {
      listener = newListener;
      if (inUse !== initial) listener(inUse); // It changed while the server was starting.
    },
    async reload(next) {
      const folder = findOwnCaFolder(next, layout, section);
      let ownCa = folder === null ? null : sources.ownCa;
      if (folder !== null && stopWatchingOwnCa === null) ownCa = await awaitOwnCaCertificate(folder, log);
      const files = reloadFiles(next);
      switched = undefined;
      update({ files, ownCa }, next);
      followOwnCa();
      await switched;
    },
    stop() {
      for (const stop of stopFunctions) stop();
      stopWatchingOwnCa?.();
    },
  };
}

/** Has no time limit. The supervisor notices if the CA makes no progress. */
async function awaitOwnCaCertificate(folder: string, log: Log): Promise<ServerCertificate> {
  const endWait = beginWait('a certificate from the built-in CA');
  const { promise, resolve } = Promise.withResolvers<ServerCertificate>();
  const stopWatching = watchCertificate(folder, log, resolve);
  const certificate = await promise;
  stopWatching();
  endWait();
  return certificate;
}

const isSameFiles = (a: Settings, b: Settings, section: TlsSection): boolean =>
  a[section]?.tlsCertificate === b[section]?.tlsCertificate && a[section]?.tlsKey === b[section]?.tlsKey;

/** Null unless the server is to get its certificate from the built-in CA. */
function findOwnCaFolder(settings: Settings, layout: Layout, section: TlsSection): string | null {
  if (section === 'portal' || section === 'webmail') return null;
  const { tls, tlsCertificate } = settings[section] ?? {};
  return tls === 'own-ca' && !tlsCertificate ? layout[`${section}Tls`] : null;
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
