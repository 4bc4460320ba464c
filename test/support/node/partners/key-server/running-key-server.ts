/** The key server on a free loopback port, serving the given keys. */
import { pino } from 'pino';
import type { PublicKeysPort } from '#node/partners/key-server/lookup/port.ts';
import { createRateLimitedLookup } from '#node/partners/key-server/lookup/rate-limit.ts';
import { startServer } from '#node/partners/key-server/server.ts';
import type { ServerCertificate } from '#node/pki/tls/certificate-folder.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';

export interface RunningKeyServer {
  /** `127.0.0.1:1234` */
  readonly host: string;
  readonly url: string;
  stop(): Promise<void>;
}

export async function runningKeyServer(
  keys: PublicKeysPort,
  { port = 0, certificate = null }: { port?: number; certificate?: ServerCertificate | null } = {},
): Promise<RunningKeyServer> {
  const { publish: settings } = settingsSchema.parse({ publish: { port } });
  const lookUp = createRateLimitedLookup(() => {});
  const { url, stop } = await startServer(
    {
      settings: settings!,
      keys,
      lookUp,
      log: pino({ level: 'silent' }),
      handleOcsp: () => Promise.reject(new Error('no responder in this test')),
      lookUpStatus: lookUp,
      findChallenge: async () => ({ kind: 'not-found' }),
    },
    { initial: certificate, SNICallback: (_name, done) => done(null) },
  );
  return { host: new URL(url).host, url, stop };
}
