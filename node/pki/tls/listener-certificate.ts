/**
 * The certificate of a listener: PEM files, taken up again when they are renewed, or one of our own authority that is replaced
 * in time, or none.
 */
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { followCertificate, type ServerCertificate } from './certificate-folder.ts';
import { givenCertificate } from './given-certificate.ts';

export interface ListenerCertificate {
  /** Null: without TLS. */
  readonly first: ServerCertificate | null;
  onNew(use: (certificate: ServerCertificate) => void): void;
  stop(): void;
}

type Part = Parameters<typeof givenCertificate>[1];

const CERTIFICATE_WAIT_MS = 30_000; // For the authority at the first start; then the supervisor tries again.
const POLL_MS = 3000; // Whoever has uploaded a certificate looks at once whether it is shown.

/** Rejects when the own authority gave none in time, or with the setting whose file is not what it should be. */
export async function listenerCertificate(
  { settings, layout, log }: { settings: Settings; layout: Layout; log: Log },
  part: Part,
  pollMs: number = POLL_MS,
): Promise<ListenerCertificate> {
  const given = givenCertificate(settings, part);
  if (given) return ofFiles(given, (known) => givenCertificate(settings, part, known), log, pollMs);
  // `receive` does not wait for the own authority: mail is accepted without STARTTLS meanwhile.
  if ((part === 'web' || part === 'publish') && settings[part]?.tls === 'own-ca')
    return ofOwnAuthority({ web: layout.webTls, publish: layout.publishTls }[part], log);
  return { first: null, onNew: () => {}, stop: () => {} };
}

function ofFiles(
  first: ServerCertificate,
  read: (known: ServerCertificate) => ServerCertificate | null,
  log: Log,
  pollMs: number,
): ListenerCertificate {
  let known = first;
  let told = '';
  let use: (certificate: ServerCertificate) => void = () => {};
  const look = (): void => {
    try {
      const found = read(known);
      if (found === null || (found.cert.equals(known.cert) && found.key.equals(known.key))) return;
      use(found);
      known = found;
      log.info({}, 'the renewed certificate is in use');
    } catch (error) {
      // Half of the two files may be written already: the old ones serve, and it is looked again.
      const { message } = error as Error;
      if (message !== told) log.warn({ error: message }, 'renewed certificate not taken');
      told = message;
    }
  };
  const timer = setInterval(look, pollMs);
  return {
    first,
    onNew: (renew) => {
      use = renew;
    },
    stop: () => clearInterval(timer),
  };
}

async function ofOwnAuthority(folder: string, log: Log): Promise<ListenerCertificate> {
  const found = Promise.withResolvers<ServerCertificate>();
  let use: (certificate: ServerCertificate) => void = found.resolve;
  const stop = followCertificate(folder, log, (certificate) => use(certificate));
  const timer = setTimeout(
    () => found.reject(new Error('no certificate of the own authority yet')),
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
