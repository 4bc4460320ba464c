/**
 * A listener's certificates, all reloaded when they are renewed or the settings change. In order of precedence: this
 * gateway's PEM files, the certificate that all gateways share, and one from our own CA.
 *
 * A client gets the first that covers the requested name (SNI), otherwise the first. On the portal, a certificate for a
 * domain's own host name takes precedence.
 */

import { X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContext } from 'node:tls';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { readIfExists, readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { poll } from '#node/platform/runtime/poll.ts';
import { beginWait } from '#node/platform/runtime/start-status.ts';
import { type ServerCertificate, watchCertificate } from './certificate-folder.ts';
import { loadConfiguredCertificate } from './configured-certificate.ts';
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
  const watcher = new CertificateWatcher({ settings, layout, log }, section, pollMs);
  await watcher.start(settings);
  const initial = watcher.inUse;
  const selectForName: CertificateForName = (name) => watcher.selectForName(name);
  const options = section === 'web' ? STRICT_TLS : ({ minVersion: 'TLSv1.2' } as const);
  const SNICallback = createSniCallback(selectForName, (certificate) =>
    createSecureContext({ ...certificate, ...options }),
  );
  return {
    initial,
    selectForName,
    SNICallback,
    onChange: (listener) => watcher.onChange(listener, initial),
    reload: (next) => watcher.reload(next),
    stop: () => watcher.stop(),
  };
}

/** Follows the sources of one listener's certificates. */
class CertificateWatcher {
  readonly #layout: Layout;
  readonly #log: Log;
  readonly #section: TlsSection;
  readonly #pollMs: number;
  readonly #stopFunctions: (() => void)[] = [];
  #currentSettings: Settings;
  #sources: Sources;
  #inUse: ServerCertificate | null;
  #listener: CertificateListener = () => {};
  /** What the listener returned for the certificate in use. If it is a promise, a reload waits for it. */
  #switchResult: unknown;
  #stopWatchingOwnCa: (() => void) | null = null;
  /** The portal's certificates for domains' own host names, and the file that they were parsed from. */
  #hosts = { text: null as string | null, byName: certificatesByHost([]) };

  constructor(
    { settings, layout, log }: { settings: Settings; layout: Layout; log: Log },
    section: TlsSection,
    pollMs: number,
  ) {
    this.#layout = layout;
    this.#log = log;
    this.#section = section;
    this.#pollMs = pollMs;
    this.#currentSettings = { ...settings, [section]: { ...settings[section] } }; // A reload changes `settings` in place.
    this.#sources = { files: loadConfiguredCertificate(settings, section), shared: null, ownCa: null };
    this.#inUse = this.#sources.files;
  }

  get inUse(): ServerCertificate | null {
    return this.#inUse;
  }

  /** Starts polling. Waits if the only certificate is to come from our CA. */
  async start(settings: Settings): Promise<void> {
    this.#watch(() => this.#update({ files: this.#loadFiles(this.#currentSettings) }));
    this.#watch(() => this.#update({ shared: this.#loadShared() }));
    if (this.#section === 'portal') this.#watch(() => this.#loadHostCertificates());
    const initialFolder = findOwnCaFolder(settings, this.#layout, this.#section);
    // `receive` does not wait, and accepts mail without STARTTLS meanwhile.
    if (
      initialFolder !== null &&
      this.#section !== 'receive' &&
      availableCertificates(this.#sources).length === 0
    )
      this.#update({ ownCa: await awaitOwnCaCertificate(initialFolder, this.#log) });
    this.#followOwnCa();
  }

  selectForName(name: string): ServerCertificate | null {
    const hostCertificate = this.#hosts.byName.get(name.toLowerCase());
    if (hostCertificate) return hostCertificate;
    const certificates = availableCertificates(this.#sources);
    const found =
      certificates.length > 1 ? certificates.find((certificate) => coversHost(certificate, name)) : undefined;
    return found && found !== certificates[0] ? found : null;
  }

  /** `initial` is the certificate that the server was created with. */
  onChange(newListener: CertificateListener, initial: ServerCertificate | null): void {
    this.#listener = newListener;
    if (this.#inUse !== initial) this.#listener(this.#inUse); // It changed while the server was starting.
  }

  async reload(next: Settings): Promise<void> {
    const folder = findOwnCaFolder(next, this.#layout, this.#section);
    let ownCa = folder === null ? null : this.#sources.ownCa;
    if (folder !== null && this.#stopWatchingOwnCa === null)
      ownCa = await awaitOwnCaCertificate(folder, this.#log);
    const files = this.#reloadFiles(next);
    this.#switchResult = undefined;
    this.#update({ files, ownCa }, next);
    this.#followOwnCa();
    await this.#switchResult;
  }

  stop(): void {
    for (const stop of this.#stopFunctions) stop();
    this.#stopWatchingOwnCa?.();
  }

  /** Throws, and changes nothing, if the server cannot use the new default certificate. */
  #update(found: Partial<Sources>, nextSettings = this.#currentSettings): void {
    const nextSources = { ...this.#sources, ...found };
    // TLS stays on, with the previous certificate, until the built-in CA has issued one.
    const fallback = findOwnCaFolder(nextSettings, this.#layout, this.#section) ? this.#inUse : null;
    const next = availableCertificates(nextSources)[0] ?? fallback;
    if (next !== this.#inUse) {
      this.#switchResult = this.#listener(next);
      this.#log.info({}, next ? 'a new certificate is in use' : 'there is no certificate; TLS is off');
    }
    this.#inUse = next;
    this.#sources = nextSources;
    this.#currentSettings = nextSettings;
  }

  #followOwnCa(): void {
    const folder = findOwnCaFolder(this.#currentSettings, this.#layout, this.#section);
    if (folder !== null) {
      this.#stopWatchingOwnCa ??= watchCertificate(folder, this.#log, (ownCa) => this.#update({ ownCa }));
      return;
    }
    this.#stopWatchingOwnCa?.();
    this.#stopWatchingOwnCa = null;
  }

  #watch(load: () => void): void {
    let lastError = '';
    // The files may be half written. Keep the old certificate and retry.
    const onError = ({ message }: Error): void => {
      if (message !== lastError) this.#log.warn({ error: message }, 'could not load the renewed certificate');
      lastError = message;
    };
    this.#stopFunctions.push(poll(this.#pollMs, async () => load(), onError));
  }

  #loadFiles(from: Settings): ServerCertificate | null {
    return loadConfiguredCertificate(from, this.#section, this.#sources.files ?? undefined);
  }

  #reloadFiles(next: Settings): ServerCertificate | null {
    try {
      return this.#loadFiles(next);
    } catch (error) {
      // A bad renewal of unchanged files must not fail a change of other settings.
      if (isSameFiles(next, this.#currentSettings, this.#section)) return this.#sources.files;
      throw error;
    }
  }

  #loadHostCertificates(): void {
    const text = readTextIfExists(hostCertificatesPath(this.#layout, 'portal'));
    if (text !== this.#hosts.text)
      this.#hosts = { text, byName: certificatesByHost(parseHostCertificates(text)) };
  }

  #loadShared(): ServerCertificate | null {
    return readSharedCertificate(sharedCertificatePath(this.#layout, this.#section), this.#sources.shared);
  }
}

const availableCertificates = (sources: Sources): ServerCertificate[] =>
  Object.values(sources).filter((certificate) => certificate !== null);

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
