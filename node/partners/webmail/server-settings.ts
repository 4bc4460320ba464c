/** The settings that a webmail server runs with: those of a separate server, a built-in one, or demo mode's. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { type Settings, settingsSchema } from '#node/platform/config/settings.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { isSupervised } from '#node/platform/runtime/started-by.ts';
import { readPairingOffer } from './protocol/built-in-offer.ts';

type WebmailSettings = NonNullable<Settings['webmail']>;

const LOOPBACK = '127.0.0.1';
/** The container sets this, because a published port cannot reach its loopback address. */
const DEMO_ADDRESS = process.env.SEALGATE_DEMO_WEBMAIL_ADDRESS ?? LOOPBACK;
const ANY_PORT = 0;

/** For `sealgate webmail` without a section in demo mode: a server that is reachable only from this machine. */
export function separateServerSettings({ webmail, tryOut: isDemo }: Settings): WebmailSettings | undefined {
  if (webmail || !isDemo) return webmail;
  return settingsSchema.parse({ webmail: { linkHost: LOOPBACK } }).webmail;
}

/** A built-in server listens for gateways on the cluster's peer address, which is loopback without a cluster. */
export async function resolveServerSettings(context: ProcessContext): Promise<WebmailSettings | undefined> {
  const { settings } = context;
  const webmail = separateServerSettings(settings);
  const linkAddress = settings.cluster.peer.address;
  if (webmail && settings.hasDemoWebmail && isSupervised())
    return {
      ...webmail,
      ...(await chooseDemoPorts(context, webmail)),
      builtIn: true,
      address: DEMO_ADDRESS,
      linkAddress,
    };
  return webmail?.builtIn ? { ...webmail, linkAddress } : webmail;
}

/**
 * Keeps the ports of the previous run, so that links in messages stay valid. Otherwise, the default ports are preferred only
 * if the admin UI uses its default port too.
 */
async function chooseDemoPorts({ settings, layout }: ProcessContext, defaults: WebmailSettings) {
  const hasDefaultPorts = settings.web.port === settingsSchema.parse({}).web.port;
  const preferred = readPairingOffer(layout) ?? (hasDefaultPorts ? defaults : null);
  const [port, linkPort] = await Promise.all([
    findAvailablePort(DEMO_ADDRESS, preferred?.port ?? ANY_PORT),
    findAvailablePort(settings.cluster.peer.address, preferred?.linkPort ?? ANY_PORT),
  ]);
  return { port, linkPort };
}

async function findAvailablePort(host: string, preferred: number): Promise<number> {
  const server = createServer();
  try {
    await once(server.listen({ host, port: preferred }), 'listening');
  } catch (error) {
    if (preferred === ANY_PORT) throw error;
    return findAvailablePort(host, ANY_PORT);
  }
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}
